import jakarta.jms.Connection;
import jakarta.jms.JMSException;
import jakarta.jms.MapMessage;
import jakarta.jms.Message;
import jakarta.jms.MessageConsumer;
import jakarta.jms.MessageProducer;
import jakarta.jms.Queue;
import jakarta.jms.QueueBrowser;
import jakarta.jms.Session;
import jakarta.jms.TemporaryQueue;
import jakarta.jms.TemporaryTopic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.apache.qpid.jms.JmsQueue;
import org.apache.qpid.jms.JmsTopic;

/** A first tutorial with Qpid JMS, and the parts of JMS that a broker has to serve or to refuse. */
final class Check {
  interface Program {
    void run(Scene scene) throws Exception;
  }

  private static final String NO_PREFETCH = "&jms.prefetchPolicy.all=0";

  private Check() {}

  static void main() {
    check("hello", Check::hello);
    check("work queue: the task of a worker who leaves goes to the other worker", Check::workQueue);
    check("publish and subscribe", Check::publishAndSubscribe);
    check("routing", Check::routing);
    check("topics", Check::topics);
    check("topics by the addresses of 3.x", Check::oldTopics);
    check("RPC with a temporary queue", Check::rpc);
    check("a selector on a stream is its filter", Check::selectorOnStream);
    check("a temporary topic reaches each of its subscribers", Check::temporaryTopic);
    check("receive with a timeout gets what there is, and then returns", Check::timeout);
    check("a quorum queue holds a message for its delivery delay", Check::deliveryDelay);
    check("a queue browser removes nothing", Check::browser);
    check("a selector on a classic queue is refused", Check::selectorOnQueue);
    check("a transacted session is refused with the reason", Check::transaction);
    Tap.exit();
  }

  private static void check(String about, Program program) {
    Tap.check(about, () -> {
      Scene scene = new Scene();
      try {
        program.run(scene);
      } finally {
        scene.close();
      }
    });
  }

  private static void expectRefusal(String word, Tap.Body action) throws Exception {
    try {
      action.run();
    } catch (JMSException refusal) {
      if (refusal.getMessage().toLowerCase(Locale.ROOT).contains(word)) {
        return;
      }
      throw refusal;
    }
    throw new AssertionError("it was not refused");
  }

  private static void hello(Scene scene) throws Exception {
    Queue queue = scene.queue("classic");
    scene.send(queue, "Hello");
    Scene.expectTexts(scene.session().createConsumer(queue), "Hello");
  }

  private static void deliveryDelay(Scene scene) throws Exception {
    Queue queue = scene.queue("quorum");
    Session session = scene.session();
    MessageProducer producer = session.createProducer(queue);
    for (long delay : new long[] {3_600_000, 500}) {
      producer.setDeliveryDelay(delay);
      producer.send(session.createTextMessage("after " + delay));
    }
    Message got = Scene.take(session.createConsumer(queue));
    Tap.expect(List.of(got.getBody(String.class), System.currentTimeMillis() >= got.getJMSDeliveryTime()),
        List.of("after 500", true));
  }

  private static void workQueue(Scene scene) throws Exception {
    Queue queue = scene.queue("quorum");
    scene.send(queue, "first", "second");
    Connection quitter = scene.connect(NO_PREFETCH);
    Scene.expectTexts(quitter.createSession(Session.CLIENT_ACKNOWLEDGE).createConsumer(queue), "first");
    MessageConsumer steady = scene.session().createConsumer(queue);
    Scene.expectTexts(steady, "second");
    quitter.close();
    Message again = Scene.take(steady);
    Tap.expect(List.of(again.getBody(String.class), again.getJMSRedelivered()), List.of("first", true));
  }

  private static void publishAndSubscribe(Scene scene) throws Exception {
    String exchange = scene.exchange("fanout");
    List<MessageConsumer> readers = List.of(scene.subscribe(exchange, ""), scene.subscribe(exchange, ""));
    Session session = scene.session();
    MapMessage news = session.createMapMessage();
    news.setDouble("price", 1.5);
    news.setShortProperty("edition", (short) 2);
    session.createProducer(new JmsTopic("/exchanges/" + exchange)).send(news);
    for (MessageConsumer reader : readers) {
      MapMessage got = (MapMessage) Scene.take(reader);
      Tap.expect(List.of(got.getObject("price"), got.getObjectProperty("edition"), got.getJMSMessageID()),
          List.of(1.5, (short) 2, news.getJMSMessageID()));
    }
  }

  /** Sends each key as a text, from a producer without a destination. */
  private static void sendKeys(Scene scene, String prefix, String... keys) throws JMSException {
    Session session = scene.session();
    for (String key : keys) {
      session.createProducer(null).send(new JmsTopic(prefix + key), session.createTextMessage(key));
    }
  }

  private static void routing(Scene scene) throws Exception {
    String exchange = scene.exchange("direct");
    MessageConsumer errors = scene.subscribe(exchange, "error");
    MessageConsumer both = scene.subscribe(exchange, "error", "info");
    sendKeys(scene, "/exchanges/" + exchange + "/", "info", "error");
    Scene.expectTexts(errors, "error");
    Scene.expectTexts(both, "info", "error");
  }

  private static void topics(Scene scene) throws Exception {
    String exchange = scene.exchange("topic");
    MessageConsumer disks = scene.subscribe(exchange, "disk.*");
    MessageConsumer failures = scene.subscribe(exchange, "#.failed");
    sendKeys(scene, "/exchanges/" + exchange + "/", "disk.full", "fan.left.failed", "disk.failed");
    Scene.expectTexts(disks, "disk.full", "disk.failed");
    Scene.expectTexts(failures, "fan.left.failed", "disk.failed");
  }

  private static void oldTopics(Scene scene) throws Exception {
    String prefix = "/topic/" + Tap.freshName() + ".";
    MessageConsumer disks = scene.session().createConsumer(new JmsTopic(prefix + "disk.*"));
    MessageConsumer everything = scene.session().createConsumer(new JmsTopic(prefix + "#"));
    sendKeys(scene, prefix, "fan.failed", "disk.full");
    Scene.expectTexts(disks, "disk.full");
    Scene.expectTexts(everything, "fan.failed", "disk.full");
  }

  private static void rpc(Scene scene) throws Exception {
    Queue requests = scene.queue("classic");
    Session client = scene.session();
    TemporaryQueue replies = client.createTemporaryQueue();
    Message question = client.createTextMessage("question");
    question.setJMSReplyTo(replies);
    client.createProducer(requests).send(question);

    Session server = scene.session();
    Message request = Scene.take(server.createConsumer(requests));
    Message answer = server.createTextMessage("answer");
    answer.setJMSCorrelationID(request.getJMSMessageID());
    server.createProducer(null).send(request.getJMSReplyTo(), answer);

    try (MessageConsumer consumer = client.createConsumer(replies)) {
      Tap.expect(Scene.take(consumer).getJMSCorrelationID(), question.getJMSMessageID());
    }
    replies.delete();
    expectRefusal("not-found", () -> client.createProducer(new JmsQueue(replies.getQueueName())));
  }

  private static void selectorOnStream(Scene scene) throws Exception {
    Queue stream = scene.queue("stream");
    Session session = scene.session();
    MessageConsumer reader = session.createConsumer(stream, "weight BETWEEN 2 AND 4 AND JMSType = 'even'");
    for (int weight = 0; weight < 6; ++weight) {
      Message message = session.createTextMessage("" + weight);
      message.setIntProperty("weight", weight);
      message.setJMSType(weight % 2 == 0 ? "even" : "odd");
      session.createProducer(stream).send(message);
    }
    Scene.expectTexts(reader, "2", "4");
  }

  private static void temporaryTopic(Scene scene) throws Exception {
    Session session = scene.session();
    TemporaryTopic topic = session.createTemporaryTopic();
    List<MessageConsumer> readers = List.of(session.createConsumer(topic), session.createConsumer(topic));
    scene.send(topic, "one", "two");
    for (MessageConsumer reader : readers) {
      Scene.expectTexts(reader, "one", "two");
      reader.close();
    }
    topic.delete();
  }

  private static void timeout(Scene scene) throws Exception {
    for (String options : List.of("", NO_PREFETCH)) {
      Queue queue = scene.queue("quorum");
      MessageConsumer consumer = scene.connect(options).createSession().createConsumer(queue);
      Tap.expect(consumer.receive(50), null);
      scene.send(queue, "there");
      Tap.expect(consumer.receive(1).getBody(String.class), "there");
      Tap.expect(consumer.receiveNoWait(), null);
    }
  }

  private static List<String> browse(Session session, Queue queue) throws JMSException {
    List<String> texts = new ArrayList<>();
    try (QueueBrowser browser = session.createBrowser(queue)) {
      Enumeration<?> messages = browser.getEnumeration();
      for (Object message : Collections.list(messages)) {
        texts.add(((Message) message).getBody(String.class));
      }
    }
    return texts;
  }

  private static void browser(Scene scene) throws Exception {
    List<String> texts = IntStream.range(0, 25).mapToObj(Integer::toString).toList();
    for (String type : List.of("classic", "quorum")) {
      Queue queue = scene.queue(type);
      Session session = scene.connect("&jms.prefetchPolicy.all=10").createSession();
      Tap.expect(browse(session, queue), List.of());
      scene.send(queue, texts.toArray(String[]::new));
      Tap.expect(List.of(browse(session, queue), browse(session, queue)), List.of(texts, texts));
      Message first = Scene.take(session.createConsumer(queue));
      Tap.expect(List.of(first.getBody(String.class), first.getJMSRedelivered()), List.of("0", false));
    }
  }

  private static void selectorOnQueue(Scene scene) throws Exception {
    Queue queue = scene.queue("classic");
    scene.send(queue, "has no color");
    Session session = scene.session();
    expectRefusal("selector", () -> session.createConsumer(queue, "color = 'red'"));
    Scene.expectTexts(session.createConsumer(queue), "has no color");
  }

  private static void transaction(Scene scene) throws Exception {
    Connection connection = scene.connect("");
    expectRefusal("transaction", () -> connection.createSession(Session.SESSION_TRANSACTED));
    Queue queue = scene.queue("classic");
    scene.send(queue, "later");
    Scene.expectTexts(connection.createSession().createConsumer(queue), "later");
  }
}
