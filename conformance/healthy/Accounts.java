import java.net.URI;
import java.time.Instant;
import org.springframework.amqp.core.MessageBuilder;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;

/** The same as accounts.py in Spring AMQP. Without arguments, it is the worker. */
public class Accounts {
  static void book(String job) {
    long began = System.currentTimeMillis();
    java.util.concurrent.locks.LockSupport.parkNanos(50_000_000);
    System.out.println("done " + job + " " + began / 1e3 + " " + System.currentTimeMillis() / 1e3);
  }

  public static void main(String[] jobs) {
    var connections = new CachingConnectionFactory(URI.create(System.getenv("AMQP_URL")));
    new RabbitAdmin(connections).declareQueue(new Queue("accounts"));
    for (String job : jobs) {
      String[] parts = job.split(":");
      new RabbitTemplate(connections).send("accounts", MessageBuilder.withBody(job.getBytes()).setHeader("account", parts[0])
          .setHeader("eta", Instant.now().plusSeconds(Long.parseLong(parts[2])).toString()).build());
    }
    if (jobs.length != 0) {
      connections.destroy();
      return;
    }
    var container = new SimpleMessageListenerContainer(connections);
    container.setQueueNames("accounts");
    container.setConcurrentConsumers(4);
    container.setPrefetchCount(1);
    container.setMessageListener(message -> book(new String(message.getBody())));
    container.start();
  }
}
