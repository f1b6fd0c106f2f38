import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;

class WithClient extends Driver {
  private Connection connection;
  private Channel channel;
  private final CompletableFuture<Delivery> first = new CompletableFuture<>();

  void open() throws Exception {
    connection = factory().newConnection();
    channel = connection.createChannel();
  }

  void close() throws Exception {
    channel.abort();
    connection.close();
  }

  void declare() throws Exception {
    channel.exchangeDeclare(get("exchange"), get("type"), true);
    channel.queueDeclare(get("queue"), true, false, false, QUORUM);
    channel.queueBind(get("queue"), get("exchange"), get("routing"));
  }

  String publish() throws Exception {
    var outcome = new CompletableFuture<String>();
    channel.confirmSelect();
    channel.addReturnListener(_ -> outcome.complete("returned"));
    channel.basicPublish("", get("queue"), true, PROPERTIES, body());
    return channel.waitForConfirms() ? outcome.getNow("ack") : "nack";
  }

  String consume() throws Exception {
    channel.basicQos(1);
    channel.basicConsume(get("queue"), false, consumerArguments(), (_, got) -> first.complete(got), _ -> {});
    var envelope = first.get().getEnvelope();
    if (is("settle", "ack")) channel.basicAck(envelope.getDeliveryTag(), false);
    else channel.basicReject(envelope.getDeliveryTag(), is("settle", "requeue"));
    var properties = first.get().getProperties();
    return received(first.get().getBody(), envelope.isRedeliver(), properties.getCorrelationId(), properties.getHeaders());
  }

  void transact() throws Exception {
    channel.txSelect();
    channel.basicPublish("", get("queue"), null, "no".getBytes());
    channel.txRollback();
    channel.basicPublish("", get("queue"), null, "yes".getBytes());
    channel.txCommit();
  }

  String call() throws Exception {
    channel.basicConsume(REPLIES, true, (_, got) -> first.complete(got), _ -> {});
    channel.basicPublish("", get("queue"), REQUEST, "{}".getBytes());
    return new String(first.get().getBody());
  }

  void channels() throws Exception {
    var all = new ArrayList<Channel>();
    while (all.size() < number("count")) all.add(connection.createChannel());
    for (Channel each : all) {
      each.basicPublish("", get("queue"), null, "x".getBytes());
      each.close();
    }
  }

  void listen() throws Exception {
    declare();
    channel.basicConsume(get("queue"), true, (_, got) -> say(new String(got.getBody())), _ -> {});
    Thread.currentThread().join();
  }
}
