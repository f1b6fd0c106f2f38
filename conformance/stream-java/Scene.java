import com.rabbitmq.stream.ConfirmationStatus;
import com.rabbitmq.stream.Consumer;
import com.rabbitmq.stream.ConsumerBuilder;
import com.rabbitmq.stream.Environment;
import com.rabbitmq.stream.EnvironmentBuilder;
import com.rabbitmq.stream.Message;
import com.rabbitmq.stream.NoOffsetException;
import com.rabbitmq.stream.OffsetSpecification;
import com.rabbitmq.stream.Producer;
import com.rabbitmq.stream.ProducerBuilder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** The connections and streams of one check. Each message has a number as its body and as its publishing id. */
final class Scene implements AutoCloseable {
  record Delivery(String stream, long offset, long time, long number) {}

  /** A consumer whose deliveries wait until the check takes them. */
  static final class Inbox {
    final BlockingQueue<Delivery> arrived = new LinkedBlockingQueue<>();
    final Consumer consumer;

    Inbox(ConsumerBuilder builder) {
      consumer = builder.messageHandler((context, message) -> arrived.add(
          new Delivery(context.stream(), context.offset(), context.timestamp(), numberOf(message)))).build();
    }

    List<Delivery> take(int count) throws InterruptedException {
      List<Delivery> taken = new ArrayList<>();
      while (taken.size() < count) {
        taken.add(next(arrived));
      }
      return taken;
    }

    List<Long> numbers(int count) throws InterruptedException {
      return take(count).stream().map(Delivery::number).toList();
    }
  }

  final Environment environment;
  private final List<Runnable> deletions = new ArrayList<>();

  Scene(EnvironmentBuilder builder) {
    environment = builder.build();
  }

  String stream() {
    String name = Tap.freshName();
    environment.streamCreator().stream(name).create();
    deletions.add(() -> environment.deleteStream(name));
    return name;
  }

  String superStream(int partitions) {
    String name = Tap.freshName();
    environment.streamCreator().name(name).superStream().partitions(partitions).creator().create();
    deletions.add(() -> environment.deleteSuperStream(name));
    return name;
  }

  ProducerBuilder to(String stream) {
    return environment.producerBuilder().stream(stream);
  }

  ConsumerBuilder from(String stream) {
    return environment.consumerBuilder().stream(stream).offset(OffsetSpecification.first());
  }

  /** Returns -1 if the name has no offset. */
  long storedOffset(String stream, String name) {
    try (Consumer consumer = from(stream).offset(OffsetSpecification.next()).name(name).manualTrackingStrategy()
        .builder().messageHandler((_, _) -> {}).build()) {
      return consumer.storedOffset();
    } catch (NoOffsetException _) {
      return -1;
    }
  }

  static Message message(Producer producer, long number) {
    return producer.messageBuilder().publishingId(number)
        .addData(Long.toString(number).getBytes(StandardCharsets.UTF_8)).build();
  }

  static long numberOf(Message message) {
    return Long.parseLong(new String(message.getBodyAsBinary(), StandardCharsets.UTF_8));
  }

  static List<Long> range(long first, long end) {
    return LongStream.range(first, end).boxed().toList();
  }

  /** Expects a confirm for each number. */
  static void publish(Producer producer, List<Long> numbers) throws InterruptedException {
    BlockingQueue<ConfirmationStatus> answers = new LinkedBlockingQueue<>();
    numbers.forEach(number -> producer.send(message(producer, number), answers::add));
    for (int n = 0; n < numbers.size(); ++n) {
      Tap.expect(next(answers).isConfirmed(), true);
    }
  }

  static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    T next = queue.poll(Tap.PATIENCE_SECONDS, TimeUnit.SECONDS);
    if (next == null) {
      throw new AssertionError("waited in vain for the broker");
    }
    return next;
  }

  static void until(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(Tap.PATIENCE_SECONDS);
    while (!condition.call()) {
      if (System.nanoTime() > deadline) {
        throw new AssertionError("waited in vain for " + what);
      }
      Thread.sleep(20);
    }
  }

  @Override
  public void close() {
    try (environment) {
      deletions.forEach(Runnable::run);
    }
  }
}
