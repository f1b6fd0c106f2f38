import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ConnectionFactory;

/** Driver CLASS: answers each request (../README.md) with a method of a new object of that class. */
public abstract class Driver {
  static final String REPLIES = "amq.rabbitmq.reply-to";
  static final Map<String, Object> QUORUM = Map.of("x-queue-type", "quorum");
  static final AMQP.BasicProperties PROPERTIES =
      new AMQP.BasicProperties.Builder().deliveryMode(2).correlationId("c-1").headers(Map.of("trace", "t-1")).build();
  static final AMQP.BasicProperties REQUEST = new AMQP.BasicProperties.Builder().replyTo(REPLIES).build();

  private final Map<String, String> request = new HashMap<>();

  abstract void open() throws Exception;

  abstract void close() throws Exception;

  String get(String name) {
    return request.get(name);
  }

  int number(String name) {
    return Integer.parseInt(get(name));
  }

  boolean is(String name, String value) {
    return get(name).equals(value);
  }

  byte[] body() throws Exception {
    return Files.readAllBytes(Path.of(get("file")));
  }

  Map<String, Object> consumerArguments() {
    return is("offset", "") ? Map.of() : Map.of("x-stream-offset", number("offset"));
  }

  String received(byte[] body, boolean redelivered, String id, Map<String, Object> headers) throws Exception {
    Files.write(Path.of(get("file")), body);
    return (redelivered ? "1 " : "0 ") + id + " " + headers.get("trace");
  }

  static void say(Object answer) {
    System.out.println("=> " + (answer == null ? "done" : answer));
  }

  ConnectionFactory factory() throws Exception {
    var factory = new ConnectionFactory();
    if (!is("ca", "")) {
      factory.useSslProtocol(tls());
      factory.enableHostnameVerification();
    }
    factory.setUri(get("uri"));
    factory.setRequestedHeartbeat(number("heartbeat"));
    factory.setNetworkRecoveryInterval(1000);
    factory.setMaxInboundMessageBodySize(1 << 27);
    return factory;
  }

  private SSLContext tls() throws Exception {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null);
    store.setCertificateEntry("ca", certificate("ca"));
    if (!is("cert", "")) {
      var encoded = Base64.getMimeDecoder().decode(Files.readString(Path.of(get("key"))).replaceAll("-----.*", ""));
      var key = KeyFactory.getInstance("RSA").generatePrivate(new PKCS8EncodedKeySpec(encoded));
      store.setKeyEntry("own", key, new char[0], new Certificate[] {certificate("cert")});
    }
    var keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    var context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  private Certificate certificate(String name) throws Exception {
    try (var file = Files.newInputStream(Path.of(get(name)))) {
      return CertificateFactory.getInstance("X.509").generateCertificate(file);
    }
  }

  private Object run() throws Exception {
    open();
    try {
      return getClass().getDeclaredMethod(get("op")).invoke(this);
    } finally {
      close();
    }
  }

  public static void main(String[] arguments) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      var driver = (Driver) Class.forName(arguments[0]).getDeclaredConstructor().newInstance();
      for (String field : line.split("\t")) driver.request.put(field.split("=", 2)[0], field.split("=", 2)[1]);
      try {
        say(driver.run());
      } catch (Throwable error) {
        while (error.getCause() != null) error = error.getCause();
        say("error " + error);
      }
    }
    System.exit(0);
  }
}
