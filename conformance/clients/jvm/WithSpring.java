import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;

import com.rabbitmq.client.Channel;
import org.springframework.amqp.core.*;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.CorrelationData;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareMessageListener;
import org.springframework.amqp.rabbit.transaction.RabbitTransactionManager;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

class WithSpring extends Driver {
  private CachingConnectionFactory connections;
  private RabbitTemplate template;

  void open() throws Exception {
    connections = new CachingConnectionFactory(factory());
    template = new RabbitTemplate(connections);
    template.setRoutingKey(get("queue"));
    template.setReplyTimeout(60_000);
  }

  void close() {
    template.stop();
    connections.destroy();
  }

  // As beans, which the admin declares on each new connection.
  void declare() {
    var exchange = new CustomExchange(get("exchange"), get("type"));
    var queue = QueueBuilder.durable(get("queue")).quorum().build();
    var binding = BindingBuilder.bind(queue).to(exchange).with(get("routing")).noargs();
    var admin = new RabbitAdmin(connections);
    admin.setRetryTemplate(null);
    var context = new GenericApplicationContext();
    context.registerBean(Declarables.class, () -> new Declarables(exchange, queue, binding));
    context.registerBean(RabbitAdmin.class, () -> admin);
    context.refresh();
    connections.createConnection();
  }

  String publish() throws Exception {
    connections.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.CORRELATED);
    connections.setPublisherReturns(true);
    template.setMandatory(true);
    var sent = new CorrelationData();
    var message = MessageBuilder.withBody(body()).setCorrelationId("c-1").setHeader("trace", "t-1").build();
    template.send("", get("queue"), message, sent);
    return !sent.getFuture().get().ack() ? "nack" : sent.getReturned() != null ? "returned" : "ack";
  }

  private SimpleMessageListenerContainer container(AcknowledgeMode mode, ChannelAwareMessageListener listener) {
    var container = new SimpleMessageListenerContainer(connections);
    container.setQueueNames(get("queue"));
    container.setAcknowledgeMode(mode);
    container.setPrefetchCount(1);
    container.setReceiveTimeout(100);
    container.setRecoveryInterval(1000);
    container.setConsumerArguments(consumerArguments());
    container.setMessageListener(listener);
    container.start();
    return container;
  }

  String consume() throws Exception {
    var answer = new CompletableFuture<String>();
    var container = container(AcknowledgeMode.MANUAL, (message, channel) -> {
      if (answer.isDone()) return;
      var about = message.getMessageProperties();
      if (is("settle", "ack")) channel.basicAck(about.getDeliveryTag(), false);
      else channel.basicReject(about.getDeliveryTag(), is("settle", "requeue"));
      answer.complete(received(message.getBody(), about.getRedelivered(), about.getCorrelationId(), about.getHeaders()));
    });
    answer.get();
    container.stop();
    return answer.get();
  }

  void transact() {
    template.setChannelTransacted(true);
    var transactions = new TransactionTemplate(new RabbitTransactionManager(connections));
    transactions.executeWithoutResult(status -> {
      template.convertAndSend("no");
      status.setRollbackOnly();
    });
    transactions.executeWithoutResult(status -> template.convertAndSend("yes"));
  }

  String call() {
    return new String(template.sendAndReceive(new Message("{}".getBytes())).getBody());
  }

  void channels() throws Exception {
    var all = new ArrayList<Channel>();
    while (all.size() < number("count")) all.add(connections.createConnection().createChannel(false));
    for (Channel each : all) {
      each.basicPublish("", get("queue"), null, "x".getBytes());
      each.close();
    }
  }

  void listen() throws Exception {
    declare();
    container(AcknowledgeMode.AUTO, (message, channel) -> say(new String(message.getBody())));
    Thread.currentThread().join();
  }
}
