import com.rabbitmq.stream.Producer;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Publishes rising numbers from a thread of its own, and remembers which of them were confirmed. */
final class Load {
  final NavigableSet<Long> confirmed = new ConcurrentSkipListSet<>();
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong answered = new AtomicLong();
  private final Thread thread;
  private volatile boolean isStopping;

  Load(Producer producer) {
    thread = new Thread(() -> publish(producer));
    thread.setDaemon(true);
    thread.start();
  }

  private void publish(Producer producer) {
    while (!isStopping) {
      long number = sent.getAndIncrement();
      producer.send(Scene.message(producer, number), status -> {
        if (status.isConfirmed()) {
          confirmed.add(number);
        }
        answered.incrementAndGet();
      });
      if (number % 20 == 0) {
        LockSupport.parkNanos(1_000_000);
      }
    }
  }

  /** Waits for the confirm of a message that has not been sent yet. */
  void goesOn() throws Exception {
    long wanted = sent.get() + 5000;
    Scene.until("more confirms", () -> confirmed.ceiling(wanted) != null);
  }

  void stop() throws Exception {
    isStopping = true;
    Scene.until("an answer to every message", () -> !thread.isAlive() && answered.get() == sent.get());
  }
}
