import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.stream.Environment;
import com.rabbitmq.stream.OffsetSpecification;
import com.rabbitmq.stream.Producer;
import com.rabbitmq.stream.StreamStats;
import com.rabbitmq.stream.compression.Compression;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;

/** RabbitMQ's Java client for the stream protocol. */
final class Check {
  interface Program {
    void run(Scene scene) throws Exception;
  }

  private static final URI BROKER = URI.create(System.getenv("AMQP_URL"));

  private Check() {}

  static void main() {
    check("50,000 messages are confirmed, and arrive in their order", Check::publishing);
    check("a named producer's repeated ids are stored once", Check::deduplication);
    check("a filter skips the messages with other values", Check::filter);
    check("consumers start at an offset, at a time, at the last chunk and at the end", Check::starts);
    check("a named consumer resumes after its stored offset", Check::storedOffset);
    check("single active consumers share the partitions of a super stream, and take over", Check::superStream);
    for (Compression codec : Compression.values()) {
      check("batches with the compression " + codec + " reach the stream client", scene -> batches(scene, codec));
      check("batches with the compression " + codec + " reach AMQP 0-9-1", scene -> batchesOverAmqp(scene, codec));
    }
    Tap.exit();
  }

  private static void check(String about, Program program) {
    String uri = "rabbitmq-stream://%s@%s:%s/%%2f".formatted(
        BROKER.getRawUserInfo(), BROKER.getHost(), System.getenv("STREAM_PORT"));
    Tap.check(about, () -> {
      try (Scene scene = new Scene(Environment.builder().uri(uri))) {
        program.run(scene);
      }
    });
  }

  private static void publishing(Scene scene) throws Exception {
    String stream = scene.stream();
    Scene.Inbox early = new Scene.Inbox(scene.from(stream));
    List<Long> numbers = Scene.range(0, 50_000);
    Scene.publish(scene.to(stream).build(), numbers);
    for (Scene.Inbox inbox : List.of(early, new Scene.Inbox(scene.from(stream)))) {
      List<Scene.Delivery> got = inbox.take(numbers.size());
      Tap.expect(got.stream().map(Scene.Delivery::number).toList().equals(numbers), true);
      Tap.expect(got.stream().map(Scene.Delivery::offset).toList().equals(numbers), true);
    }
    StreamStats stats = scene.environment.queryStreamStats(stream);
    Tap.expect(List.of(stats.firstOffset(), stats.committedOffset()), List.of(0L, 49_999L));
  }

  private static void deduplication(Scene scene) throws Exception {
    String stream = scene.stream();
    try (Producer first = scene.to(stream).name("writer").build()) {
      Scene.publish(first, Scene.range(0, 100));
    }
    Producer second = scene.to(stream).name("writer").build();
    Tap.expect(second.getLastPublishingId(), 99L);
    Scene.publish(second, Scene.range(50, 150));
    Tap.expect(new Scene.Inbox(scene.from(stream)).numbers(150), Scene.range(0, 150));
  }

  private static void filter(Scene scene) throws Exception {
    String stream = scene.stream();
    Producer producer = scene.to(stream).filterValue(message -> {
      long hundred = Scene.numberOf(message) / 100;
      return hundred == 0 ? null : "hundred " + hundred;
    }).build();
    for (long first = 0; first < 400; first += 100) {
      Scene.publish(producer, Scene.range(first, first + 100));
    }
    for (boolean withUnfiltered : List.of(false, true)) {
      List<Long> wanted = new ArrayList<>(Scene.range(0, withUnfiltered ? 100 : 0));
      wanted.addAll(Scene.range(300, 400));
      Scene.Inbox inbox = new Scene.Inbox(scene.from(stream).filter().values("hundred 3")
          .matchUnfiltered(withUnfiltered).postFilter(message -> true).builder());
      Tap.expect(inbox.numbers(wanted.size()), wanted);
    }
  }

  private static void starts(Scene scene) throws Exception {
    String stream = scene.stream();
    Producer producer = scene.to(stream).build();
    Scene.publish(producer, Scene.range(0, 100));
    long later = new Scene.Inbox(scene.from(stream)).take(100).get(99).time() + 1;
    Scene.until("the clock to advance", () -> System.currentTimeMillis() > later);
    Scene.publish(producer, List.of(100L));
    Scene.publish(producer, List.of(101L));
    List<Scene.Inbox> inboxes = List.of(OffsetSpecification.offset(42), OffsetSpecification.timestamp(later),
        OffsetSpecification.last(), OffsetSpecification.next()).stream()
        .map(start -> new Scene.Inbox(scene.from(stream).offset(start))).toList();
    Scene.publish(producer, List.of(102L));
    List<Long> firsts = new ArrayList<>();
    for (Scene.Inbox inbox : inboxes) {
      firsts.addAll(inbox.numbers(1));
    }
    Tap.expect(firsts, List.of(42L, 100L, 101L, 102L));
  }

  private static void storedOffset(Scene scene) throws Exception {
    String stream = scene.stream();
    Scene.publish(scene.to(stream).build(), Scene.range(0, 100));
    Tap.expect(scene.storedOffset(stream, "reader"), -1L);
    Scene.Inbox first = new Scene.Inbox(scene.from(stream).name("reader").manualTrackingStrategy().builder());
    first.consumer.store(first.take(60).get(59).offset());
    Scene.until("the offset to be stored", () -> scene.storedOffset(stream, "reader") == 59);
    first.consumer.close();
    Tap.expect(new Scene.Inbox(scene.from(stream).name("reader")).numbers(40), Scene.range(60, 100));
  }

  private static void superStream(Scene scene) throws Exception {
    String name = scene.superStream(2);
    Producer producer = scene.environment.producerBuilder().superStream(name)
        .routing(message -> Long.toString(Scene.numberOf(message) % 2)).key().producerBuilder().build();
    Scene.Inbox first = member(scene, name);
    Scene.publish(producer, Scene.range(0, 10));
    Tap.expect(Set.copyOf(first.numbers(10)), Set.copyOf(Scene.range(0, 10)));
    Scene.Inbox second = member(scene, name);
    Scene.until("the first consumer to hand over", () -> scene.storedOffset(name + "-1", "group") == 4);
    Scene.publish(producer, Scene.range(10, 14));
    Tap.expect(List.of(first.numbers(2), second.numbers(2)), List.of(List.of(10L, 12L), List.of(11L, 13L)));
    first.consumer.close();
    Scene.publish(producer, Scene.range(14, 16));
    Tap.expect(second.take(2).stream().collect(Collectors.toMap(Scene.Delivery::stream, Scene.Delivery::number)),
        Map.of(name + "-0", 14L, name + "-1", 15L));
  }

  private static Scene.Inbox member(Scene scene, String superStream) {
    return new Scene.Inbox(scene.environment.consumerBuilder().superStream(superStream).name("group")
        .singleActiveConsumer().offset(OffsetSpecification.first()).autoTrackingStrategy().builder());
  }

  private static String withBatches(Scene scene, Compression codec) throws Exception {
    String stream = scene.stream();
    Scene.publish(scene.to(stream).subEntrySize(50).dynamicBatch(false).compression(codec).build(),
        Scene.range(0, 1000));
    return stream;
  }

  private static void batches(Scene scene, Compression codec) throws Exception {
    Scene.Inbox inbox = new Scene.Inbox(scene.from(withBatches(scene, codec)).offset(OffsetSpecification.offset(7)));
    Tap.expect(inbox.numbers(993), Scene.range(7, 1000));
  }

  private static void batchesOverAmqp(Scene scene, Compression codec) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri("amqp://" + BROKER.getRawAuthority());
    try (Connection connection = factory.newConnection()) {
      Channel channel = connection.createChannel();
      BlockingQueue<String> arrived = new LinkedBlockingQueue<>();
      channel.basicQos(1000);
      channel.basicConsume(withBatches(scene, codec), false, Map.of("x-stream-offset", 7),
          (tag, delivery) -> arrived.add(new String(delivery.getBody(), StandardCharsets.UTF_8) + " at "
              + delivery.getProperties().getHeaders().get("x-stream-offset")), _ -> {});
      for (long number : Scene.range(7, 1000)) {
        Tap.expect(Scene.next(arrived), number + " at " + number);
      }
    }
  }
}
