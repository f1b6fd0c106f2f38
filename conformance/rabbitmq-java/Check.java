import com.rabbitmq.client.amqp.AmqpException;
import com.rabbitmq.client.amqp.Connection;
import com.rabbitmq.client.amqp.ConsumerBuilder.StreamOffsetSpecification;
import com.rabbitmq.client.amqp.ConsumerBuilder.StreamOptions;
import com.rabbitmq.client.amqp.Management.ExchangeType;
import com.rabbitmq.client.amqp.Management.OverflowStrategy;
import com.rabbitmq.client.amqp.Management.QueueType;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import com.rabbitmq.client.amqp.Publisher.Status;
import com.rabbitmq.client.amqp.Requester;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** A first tutorial with RabbitMQ's Java client for AMQP 1.0. */
final class Check {
  interface Program {
    void run(Scene scene) throws Exception;
  }

  private Check() {}

  static void main() {
    check("hello", Check::hello);
    check("work queue: the task of a worker who leaves goes to the other worker", Check::workQueue);
    check("work queue: a paused worker gets nothing until it goes on", Check::pause);
    check("work queue: a failed task keeps the worker's notes, also as a dead letter", Check::notes);
    check("work queue: a full queue rejects a task", Check::fullQueue);
    check("publish and subscribe", Check::publishAndSubscribe);
    check("routing: a key without a binding is released", Check::routing);
    check("topics, from a publisher without an address", Check::topics);
    check("RPC with direct reply-to", Check::rpc);
    check("a stream with a filter", Check::stream);
    check("a missing vhost is a connection error, after which the client would recover", Check::missingVhost);
    Tap.exit();
  }

  private static void check(String about, Program program) {
    Tap.check(about, () -> {
      try (Scene scene = new Scene()) {
        program.run(scene);
      }
    });
  }

  private static void hello(Scene scene) throws Exception {
    String queue = scene.queue(QueueType.CLASSIC);
    Scene.publish(scene.to(queue), "Hello");
    Tap.expect(scene.management.queueInfo(queue).messageCount(), 1L);
    Tap.expect(new Scene.Inbox(scene.from(queue)).accept(1), List.of("Hello"));
  }

  private static void workQueue(Scene scene) throws Exception {
    String queue = scene.queue(QueueType.QUORUM);
    Scene.publish(scene.to(queue), "first", "second");
    Connection quitter = scene.connect();
    Tap.expect(new Scene.Inbox(quitter.consumerBuilder().queue(queue).initialCredits(1)).take().text(), "first");
    Scene.Inbox steady = new Scene.Inbox(scene.from(queue).initialCredits(1));
    Tap.expect(steady.accept(1), List.of("second"));
    quitter.close();
    Tap.expect(steady.accept(1), List.of("first"));
  }

  private static void pause(Scene scene) throws Exception {
    String queue = scene.queue(QueueType.CLASSIC);
    Scene.Inbox worker = new Scene.Inbox(scene.from(queue));
    worker.consumer.pause();
    Scene.publish(scene.to(queue), "one", "two");
    Tap.expect(scene.management.queueInfo(queue).messageCount(), 2L);
    worker.consumer.unpause();
    Tap.expect(worker.accept(2), List.of("one", "two"));
  }

  private static void notes(Scene scene) throws Exception {
    String exchange = scene.exchange(ExchangeType.FANOUT);
    Scene.Inbox failed = scene.subscribe(exchange, "");
    String queue = scene.declare(scene.management.queue().type(QueueType.QUORUM).deadLetterExchange(exchange));
    Scene.publish(scene.to(queue), "hard");
    Scene.Inbox worker = new Scene.Inbox(scene.from(queue));
    worker.take().context().requeue(Map.of("x-tried", List.of("once")), true);
    Scene.Delivery again = worker.take();
    Tap.expect(List.of(again.message().annotation("x-tried"), again.message().deliveryCount()),
        List.of(List.of("once"), 1L));
    again.context().discard(Map.of("x-verdict", "hopeless"));
    Message dead = failed.take().message();
    Tap.expect(List.of(dead.annotation("x-tried"), dead.annotation("x-verdict")), List.of(List.of("once"), "hopeless"));
  }

  private static void fullQueue(Scene scene) throws Exception {
    Publisher publisher = scene.to(
        scene.declare(scene.management.queue().maxLength(1).overflowStrategy(OverflowStrategy.REJECT_PUBLISH)));
    Scene.publish(publisher, "fits");
    Tap.expect(Scene.publish(publisher, publisher.message()), Status.REJECTED);
  }

  private static void publishAndSubscribe(Scene scene) throws Exception {
    String exchange = scene.exchange(ExchangeType.FANOUT);
    List<Scene.Inbox> readers = List.of(scene.subscribe(exchange, ""), scene.subscribe(exchange, ""));
    List<String> news = List.of("short", "long".repeat(100_000));
    Scene.publish(scene.connection.publisherBuilder().exchange(exchange).build(), news.toArray(String[]::new));
    for (Scene.Inbox reader : readers) {
      Tap.expect(reader.accept(2).equals(news), true);
    }
  }

  private static void routing(Scene scene) throws Exception {
    String exchange = scene.exchange(ExchangeType.DIRECT);
    Scene.Inbox errors = scene.subscribe(exchange, "error");
    Scene.Inbox both = scene.subscribe(exchange, "error", "info");
    for (String key : List.of("info", "debug", "error")) {
      Publisher publisher = scene.connection.publisherBuilder().exchange(exchange).key(key).build();
      Tap.expect(Scene.publish(publisher, Scene.message(publisher, key)),
          key.equals("debug") ? Status.RELEASED : Status.ACCEPTED);
    }
    Tap.expect(errors.accept(1), List.of("error"));
    Tap.expect(both.accept(2), List.of("info", "error"));
  }

  private static void topics(Scene scene) throws Exception {
    String exchange = scene.exchange(ExchangeType.TOPIC);
    Scene.Inbox disks = scene.subscribe(exchange, "disk.*");
    Scene.Inbox failures = scene.subscribe(exchange, "#.failed");
    Publisher publisher = scene.connection.publisherBuilder().build();
    for (String key : List.of("disk.full", "fan.left.failed", "disk.failed")) {
      Scene.publish(publisher, Scene.message(publisher, key).toAddress().exchange(exchange).key(key).message());
    }
    Tap.expect(disks.accept(2), List.of("disk.full", "disk.failed"));
    Tap.expect(failures.accept(2), List.of("fan.left.failed", "disk.failed"));
  }

  private static void rpc(Scene scene) throws Exception {
    String queue = scene.queue(QueueType.CLASSIC);
    scene.connect().responderBuilder().requestQueue(queue)
        .handler((context, request) -> context.message()
            .property("square", (int) request.property("n") * (int) request.property("n"))
            .property("is-awaited", context.isRequesterAlive(request)))
        .build();
    Requester requester = scene.connect().requesterBuilder().requestAddress().queue(queue).requester().build();
    for (int n = 0; n < 10; ++n) {
      Message reply =
          requester.publish(requester.message().property("n", n)).get(Tap.PATIENCE_SECONDS, TimeUnit.SECONDS);
      Tap.expect(List.of(reply.property("square"), reply.property("is-awaited")), List.of(n * n, true));
    }
  }

  private static void stream(Scene scene) throws Exception {
    String stream = scene.queue(QueueType.STREAM);
    Publisher publisher = scene.to(stream);
    for (int weight = 0; weight < 6; ++weight) {
      String color = weight % 2 == 0 ? "red" : "blue";
      Scene.publish(publisher, Scene.message(publisher, "" + weight).subject(color).property("weight", weight)
          .annotation("x-stream-filter-value", color));
    }
    Tap.expect(read(scene.from(stream).stream().filterValues("red"), 3), "024");
    Tap.expect(read(scene.from(stream).stream().filter().subject("&s:ue").stream(), 3), "135");
    Tap.expect(read(scene.from(stream).stream().filter().sql("weight > 3").stream(), 2), "45");
  }

  private static void missingVhost(Scene scene) {
    try {
      scene.builder().virtualHost(Tap.freshName()).build();
    } catch (AmqpException.AmqpConnectionException _) {
      return;
    }
    throw new AssertionError("the connection is open");
  }

  private static String read(StreamOptions options, int count) throws Exception {
    return String.join("", new Scene.Inbox(options.offset(StreamOffsetSpecification.FIRST).builder()).accept(count));
  }
}
