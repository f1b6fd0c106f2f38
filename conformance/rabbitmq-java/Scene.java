import com.rabbitmq.client.amqp.Connection;
import com.rabbitmq.client.amqp.ConnectionBuilder;
import com.rabbitmq.client.amqp.ConnectionSettings;
import com.rabbitmq.client.amqp.Consumer;
import com.rabbitmq.client.amqp.ConsumerBuilder;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Management;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The connections, queues and exchanges of one check. */
final class Scene implements AutoCloseable {
  record Delivery(Consumer.Context context, Message message) {
    String text() {
      return new String(message.body(), StandardCharsets.UTF_8);
    }
  }

  /** A consumer whose deliveries wait until the check takes them. */
  static final class Inbox {
    private final BlockingQueue<Delivery> arrived = new LinkedBlockingQueue<>();
    final Consumer consumer;

    Inbox(ConsumerBuilder builder) {
      consumer = builder.messageHandler((context, message) -> arrived.add(new Delivery(context, message))).build();
    }

    Delivery take() throws InterruptedException {
      Delivery delivery = arrived.poll(Tap.PATIENCE_SECONDS, TimeUnit.SECONDS);
      if (delivery == null) {
        throw new AssertionError("waited in vain for a message");
      }
      return delivery;
    }

    List<String> accept(int count) throws InterruptedException {
      List<String> texts = new ArrayList<>();
      while (texts.size() < count) {
        Delivery delivery = take();
        delivery.context().accept();
        texts.add(delivery.text());
      }
      return texts;
    }
  }

  private final Environment environment = new AmqpEnvironmentBuilder().build();
  private final List<Runnable> deletions = new ArrayList<>();
  final Connection connection = connect();
  final Management management = connection.management();

  Connection connect() {
    return builder().build();
  }

  ConnectionBuilder builder() {
    // The default vhost is left out, because a vhost in the URI would win over virtualHost().
    String uri = System.getenv("AMQP_URL").replaceFirst("/(%2F)?$", "");
    return environment.connectionBuilder().uri(uri).saslMechanism(ConnectionSettings.SASL_MECHANISM_PLAIN);
  }

  String declare(Management.QueueSpecification queue) {
    String name = queue.name(Tap.freshName()).declare().name();
    deletions.add(() -> management.queueDelete(name));
    return name;
  }

  String queue(Management.QueueType type) {
    return declare(management.queue().type(type));
  }

  String exchange(Management.ExchangeType type) {
    String name = Tap.freshName();
    management.exchange(name).type(type).declare();
    deletions.add(() -> management.exchangeDelete(name));
    return name;
  }

  /** Consumes from an exclusive queue of a new connection. */
  Inbox subscribe(String exchange, String... keys) {
    Connection own = connect();
    String queue = own.management().queue().exclusive(true).declare().name();
    for (String key : keys) {
      own.management().binding().sourceExchange(exchange).destinationQueue(queue).key(key).bind();
    }
    return new Inbox(own.consumerBuilder().queue(queue));
  }

  ConsumerBuilder from(String queue) {
    return connect().consumerBuilder().queue(queue);
  }

  Publisher to(String queue) {
    return connection.publisherBuilder().queue(queue).build();
  }

  static Message message(Publisher publisher, String text) {
    return publisher.message(text.getBytes(StandardCharsets.UTF_8));
  }

  static Publisher.Status publish(Publisher publisher, Message message) throws Exception {
    CompletableFuture<Publisher.Status> status = new CompletableFuture<>();
    publisher.publish(message, context -> status.complete(context.status()));
    return status.get(Tap.PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  static void publish(Publisher publisher, String... texts) throws Exception {
    for (String text : texts) {
      Tap.expect(publish(publisher, message(publisher, text)), Publisher.Status.ACCEPTED);
    }
  }

  @Override
  public void close() {
    try (environment) {
      deletions.forEach(Runnable::run);
    }
  }
}
