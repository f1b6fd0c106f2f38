import jakarta.jms.Connection;
import jakarta.jms.Destination;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import jakarta.jms.MessageConsumer;
import jakarta.jms.MessageProducer;
import jakarta.jms.Queue;
import jakarta.jms.Session;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.apache.qpid.jms.JmsQueue;

/** The connections, queues and exchanges of one check. JMS declares nothing, so the HTTP API does. */
final class Scene {
  private static final URI BROKER = URI.create(System.getenv("AMQP_URL"));
  private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final List<Connection> connections = new ArrayList<>();
  private final List<String> declared = new ArrayList<>();

  /** `options` are further parameters of the client's URI, each after an ampersand. */
  Connection connect(String options) throws JMSException {
    String[] login = BROKER.getUserInfo().split(":", 2);
    String uri = "amqp://%s:%d?jms.requestTimeout=%d%s".formatted(
        BROKER.getHost(), BROKER.getPort() < 0 ? 5672 : BROKER.getPort(), Tap.PATIENCE_SECONDS * 1000, options);
    Connection connection = new JmsConnectionFactory(uri).createConnection(login[0], login[1]);
    connections.add(connection);
    connection.start();
    return connection;
  }

  Session session() throws JMSException {
    return connect("").createSession();
  }

  Queue queue(String type) throws Exception {
    return new JmsQueue(
        "/queues/" + declare("queues", "{\"durable\":true,\"arguments\":{\"x-queue-type\":\"" + type + "\"}}"));
  }

  String exchange(String type) throws Exception {
    return declare("exchanges", "{\"type\":\"" + type + "\"}");
  }

  MessageConsumer subscribe(String exchange, String... keys) throws Exception {
    Queue queue = queue("classic");
    for (String key : keys) {
      http("POST", "bindings/%2F/e/" + exchange + queue.getQueueName().replace("/queues/", "/q/"),
          "{\"routing_key\":\"" + key + "\"}");
    }
    return session().createConsumer(queue);
  }

  void send(Destination destination, String... texts) throws JMSException {
    Session session = session();
    MessageProducer producer = session.createProducer(destination);
    for (String text : texts) {
      producer.send(session.createTextMessage(text));
    }
  }

  static Message take(MessageConsumer consumer) throws JMSException {
    Message message = consumer.receive(Tap.PATIENCE_SECONDS * 1000L);
    if (message == null) {
      throw new AssertionError("waited in vain for a message");
    }
    return message;
  }

  static void expectTexts(MessageConsumer consumer, String... texts) throws JMSException {
    for (String text : texts) {
      Tap.expect(take(consumer).getBody(String.class), text);
    }
  }

  void close() throws Exception {
    for (Connection connection : connections) {
      connection.close();
    }
    for (String path : declared) {
      http("DELETE", path, "");
    }
  }

  private String declare(String kind, String json) throws Exception {
    String name = Tap.freshName();
    http("PUT", kind + "/%2F/" + name, json);
    declared.add(kind + "/%2F/" + name);
    return name;
  }

  private static void http(String method, String path, String json) throws IOException, InterruptedException {
    String login = Base64.getEncoder().encodeToString(BROKER.getUserInfo().getBytes(StandardCharsets.UTF_8));
    HttpRequest request = HttpRequest.newBuilder(URI.create(System.getenv("MANAGEMENT_URL") + "/api/" + path))
        .headers("authorization", "Basic " + login, "content-type", "application/json")
        .method(method, HttpRequest.BodyPublishers.ofString(json)).build();
    HttpResponse<String> answer = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    if (answer.statusCode() >= 300) {
      throw new IOException(method + " " + path + ": " + answer.statusCode() + " " + answer.body());
    }
  }
}
