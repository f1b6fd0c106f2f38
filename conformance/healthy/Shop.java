import org.springframework.amqp.AmqpException;
import org.springframework.amqp.AmqpRejectAndDontRequeueException;
import org.springframework.amqp.core.AnonymousQueue;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.FanoutExchange;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;

/** A Spring AMQP application with retries, broadcasts and requests. It prints a line for each order. */
@EnableRabbit
public class Shop {
  @Bean
  CachingConnectionFactory connections() {
    var connections = new CachingConnectionFactory();
    connections.setAddresses(System.getenv("ADDRESSES"));
    return connections;
  }

  @Bean
  RabbitAdmin admin(CachingConnectionFactory connections) {
    return new RabbitAdmin(connections);
  }

  @Bean
  SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory(CachingConnectionFactory connections) {
    var containers = new SimpleRabbitListenerContainerFactory();
    containers.setConnectionFactory(connections);
    return containers;
  }

  @Bean
  AnonymousQueue own() {
    return new AnonymousQueue();
  }

  @Bean
  Declarables topology(AnonymousQueue own) {
    var prices = new FanoutExchange("prices");
    return new Declarables(prices, BindingBuilder.bind(own).to(prices),
        QueueBuilder.durable("orders").quorum().deadLetterExchange("").deadLetterRoutingKey("orders.later").build(),
        QueueBuilder.durable("orders.later").quorum().ttl(3000).deadLetterExchange("").deadLetterRoutingKey("orders").build(),
        QueueBuilder.durable("orders.error").quorum().build(), QueueBuilder.durable("quotes").quorum().build());
  }

  @RabbitListener(queues = "orders")
  void order(Message message) {
    if (new String(message.getBody()).endsWith("0") && message.getMessageProperties().getXDeathHeader() == null) {
      throw new AmqpRejectAndDontRequeueException("try again later");
    }
    System.out.println("handled");
  }

  @RabbitListener(queues = "quotes")
  String quote(String article) {
    return article;
  }

  @RabbitListener(queues = "#{own.name}")
  void price(String price) {}

  static void main() throws InterruptedException {
    var context = new AnnotationConfigApplicationContext(Shop.class);
    var template = new RabbitTemplate(context.getBean(CachingConnectionFactory.class));
    for (int n = 0; ; ++n) {
      try {
        template.convertAndSend("orders", "order " + n);
        template.convertAndSend("prices", "", "price");
        template.convertSendAndReceive("quotes", "article");
      } catch (AmqpException error) {
        System.out.println(error);
      }
      Thread.sleep(200);
    }
  }
}
