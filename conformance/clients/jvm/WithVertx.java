import java.util.concurrent.CompletableFuture;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.rabbitmq.QueueOptions;
import io.vertx.rabbitmq.RabbitMQClient;
import io.vertx.rabbitmq.RabbitMQMessage;
import io.vertx.rabbitmq.RabbitMQOptions;

class WithVertx extends Driver {
  private static final Vertx VERTX = Vertx.vertx();
  private RabbitMQClient client;
  private final CompletableFuture<RabbitMQMessage> first = new CompletableFuture<>();

  void open() {
    var options = new RabbitMQOptions().setHost(get("host")).setPort(number("port")).setVirtualHost(get("vhost"))
        .setUser(get("user")).setPassword(get("password")).setRequestedHeartbeat(number("heartbeat"));
    options.setAutomaticRecoveryEnabled(true).setNetworkRecoveryInterval(1000);
    options.setHostnameVerificationAlgorithm("HTTPS");
    if (!is("ca", "")) options.setSsl(true).setTrustOptions(new PemTrustOptions().addCertPath(get("ca")));
    if (!is("cert", "")) options.setKeyCertOptions(new PemKeyCertOptions().setCertPath(get("cert")).setKeyPath(get("key")));
    client = RabbitMQClient.create(VERTX, options);
    client.start().await();
  }

  void close() {
    client.stop().otherwiseEmpty().await();
  }

  void declare() {
    client.exchangeDeclare(get("exchange"), get("type"), true, false).await();
    client.queueDeclare(get("queue"), true, false, false, new JsonObject(QUORUM)).await();
    client.queueBind(get("queue"), get("exchange"), get("routing")).await();
  }

  String publish() throws Exception {
    client.confirmSelect().await();
    client.basicPublish("", get("queue"), PROPERTIES, Buffer.buffer(body())).await();
    return client.waitForConfirms().map("ack").otherwise("nack").await();
  }

  // On the event loop, so that the handler is there before the first message.
  private void subscribe(String queue, QueueOptions options) {
    Future.future(done -> VERTX.runOnContext(_ ->
        client.basicConsumer(queue, options).map(consumer -> consumer.handler(first::complete)).onComplete(done))).await();
  }

  String consume() throws Exception {
    client.basicQos(1).await();
    var options = new QueueOptions().setAutoAck(false);
    options.setConsumerArguments(consumerArguments());
    subscribe(get("queue"), options);
    var got = first.get();
    long tag = got.envelope().getDeliveryTag();
    (is("settle", "ack") ? client.basicAck(tag, false) : client.basicNack(tag, false, is("settle", "requeue"))).await();
    return received(got.body().getBytes(), got.envelope().isRedeliver(), got.properties().getCorrelationId(),
        got.properties().getHeaders());
  }

  String call() throws Exception {
    subscribe(REPLIES, new QueueOptions());
    client.basicPublish("", get("queue"), REQUEST, Buffer.buffer("{}")).await();
    return first.get().body().toString();
  }

  void listen() throws Exception {
    declare();
    client.basicConsumer(get("queue")).await().handler(got -> say(got.body()));
    Thread.currentThread().join();
  }
}
