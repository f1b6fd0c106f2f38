import com.rabbitmq.stream.Address;
import com.rabbitmq.stream.BackOffDelayPolicy;
import com.rabbitmq.stream.Environment;
import com.rabbitmq.stream.EnvironmentBuilder;
import com.rabbitmq.stream.OffsetSpecification;
import com.rabbitmq.stream.Producer;
import com.rabbitmq.stream.impl.Client;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Kills the leader of a stream under load, and relies on the Java client's own recovery. The arguments are the
 * certificate of the authority, and each node as HOST:PORT:TLS_PORT. The checks build on each other.
 */
final class Failover {
  record Node(String host, int port, int tlsPort) {}

  private static final BufferedReader STARTER =
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
  private static final long STORED_OFFSET = 1234;

  private final List<Node> nodes;
  private final Scene scene;
  private final String stream;
  private final List<Scene.Inbox> members = new ArrayList<>();
  private final List<Long> stored = new ArrayList<>();
  private int leader;
  private Producer producer;
  private Load load;
  private Scene.Inbox onFollower;

  private Failover(List<Node> nodes) {
    this.nodes = nodes;
    scene = new Scene(recovering().uris(
        nodes.stream().map(node -> "rabbitmq-stream://%s:%d".formatted(node.host, node.port)).toList()));
    stream = scene.stream();
  }

  public static void main(String[] arguments) {
    Failover run = new Failover(Arrays.stream(arguments).skip(1).map(text -> text.split(":"))
        .map(parts -> new Node(parts[0], Integer.parseInt(parts[1]), Integer.parseInt(parts[2]))).toList());
    Tap.check("every node names the same leader and both replicas", run::metadata);
    Tap.check("over TLS, the client finds the leader and a replica at their TLS ports", () -> run.tls(arguments[0]));
    Tap.check("the producer recovers when the leader is killed under load", run::killLeader);
    Tap.check("every confirmed message is stored, once and in its order", run::nothingIsLost);
    Tap.check("the consumer on a follower has gone on without a gap", run::followerGoesOn);
    Tap.check("the stored offset has survived", run::offsetSurvives);
    Tap.check("the new leader knows the publishing ids", run::idsSurvive);
    Tap.check("the group has exactly one active consumer again", run::oneActiveConsumer);
    Tap.check("the restarted node has every message at the same offset", run::restartedNode);
    Tap.exit();
  }

  private static EnvironmentBuilder recovering() {
    BackOffDelayPolicy soon = BackOffDelayPolicy.fixed(Duration.ofMillis(200));
    return Environment.builder().recoveryBackOffDelayPolicy(soon).topologyUpdateBackOffDelayPolicy(soon);
  }

  /** All its connections go to this node. */
  private Scene at(int number) {
    Node node = nodes.get(number % nodes.size());
    return new Scene(recovering().host(node.host).port(node.port).locatorConnectionCount(1)
        .addressResolver(advertised -> new Address(node.host, node.port)));
  }

  private static void ask(String action, int node) throws Exception {
    System.out.println("# " + action + " " + node);
    Tap.expect(STARTER.readLine(), "");
  }

  private Client.StreamMetadata metadataAt(Node node) {
    try (Client client = new Client(new Client.ClientParameters().host(node.host).port(node.port))) {
      return client.metadata(stream).get(stream);
    }
  }

  private static String addressOf(Client.Broker broker) {
    return broker.getHost() + ":" + broker.getPort();
  }

  private void metadata() throws Exception {
    List<String> all = nodes.stream().map(node -> node.host + ":" + node.port).toList();
    for (Node node : nodes) {
      Scene.until("two replicas", () -> metadataAt(node).getReplicas().size() == 2);
    }
    leader = all.indexOf(addressOf(metadataAt(nodes.get(0)).getLeader()));
    for (Node node : nodes) {
      Client.StreamMetadata metadata = metadataAt(node);
      Tap.expect(addressOf(metadata.getLeader()), all.get(leader));
      Tap.expect(Stream.concat(Stream.of(metadata.getLeader()), metadata.getReplicas().stream())
          .map(Failover::addressOf).collect(Collectors.toSet()), Set.copyOf(all));
    }
  }

  private void tls(String authority) throws Exception {
    SslContext trusting = SslContextBuilder.forClient().trustManager(new File(authority)).build();
    Node node = nodes.get(1);
    try (Scene secure = new Scene(recovering().uri("rabbitmq-stream+tls://%s:%d".formatted(node.host, node.tlsPort))
        .forceReplicaForConsumers(true).tls().sslContext(trusting).environmentBuilder())) {
      String name = secure.stream();
      Scene.publish(secure.to(name).build(), Scene.range(0, 1000));
      Tap.expect(new Scene.Inbox(secure.from(name)).numbers(1000), Scene.range(0, 1000));
    }
  }

  private void killLeader() throws Exception {
    for (int n = 0; n < nodes.size(); ++n) { // The first member, which is on the leader's node, becomes active.
      members.add(new Scene.Inbox(at(leader + n).from(stream).name("group").singleActiveConsumer()
          .noTrackingStrategy().consumerUpdateListener(context -> OffsetSpecification.first())));
    }
    onFollower = new Scene.Inbox(at(leader + 1).from(stream));
    producer = scene.to(stream).name("writer").confirmTimeout(Duration.ZERO).build();
    load = new Load(producer);
    scene.environment.storeOffset("reader", stream, STORED_OFFSET);
    Scene.until("the offset to be stored", () -> scene.storedOffset(stream, "reader") == STORED_OFFSET);
    members.get(0).take(1);
    load.goesOn();
    ask("kill", leader);
    load.goesOn();
    load.stop();
  }

  private void nothingIsLost() throws Exception {
    Scene.Inbox inbox = new Scene.Inbox(scene.from(stream));
    for (long last = -1; last != load.confirmed.last(); last = stored.getLast()) {
      Scene.Delivery next = inbox.take(1).getFirst();
      Tap.expect(List.of(next.offset(), next.number() > last), List.of((long) stored.size(), true));
      stored.add(next.number());
    }
    inbox.consumer.close();
    Tap.expect(Set.copyOf(stored).containsAll(load.confirmed), true);
  }

  /** After it has subscribed again, the client repeats its last message. */
  private void readsEverything(Scene.Inbox inbox) throws Exception {
    for (long end = 0; end < stored.size(); ) {
      Scene.Delivery next = inbox.take(1).getFirst();
      Tap.expect(Math.max(next.offset(), end), end);
      Tap.expect(next.number(), stored.get((int) next.offset()));
      end = Math.max(end, next.offset() + 1);
    }
  }

  private void followerGoesOn() throws Exception {
    readsEverything(onFollower);
  }

  private void offsetSurvives() {
    Tap.expect(scene.storedOffset(stream, "reader"), STORED_OFFSET);
  }

  private void idsSurvive() throws Exception {
    long last = load.confirmed.last();
    Tap.expect(producer.getLastPublishingId(), last);
    Scene.publish(producer, List.copyOf(load.confirmed));
    Scene.publish(producer, List.of(Long.MAX_VALUE));
    Scene.Inbox inbox = new Scene.Inbox(scene.from(stream).offset(OffsetSpecification.offset(stored.size())));
    Tap.expect(inbox.numbers(1), List.of(Long.MAX_VALUE));
    stored.add(Long.MAX_VALUE);
  }

  private void oneActiveConsumer() throws Exception {
    List<Scene.Inbox> survivors = members.subList(1, members.size());
    Scene.until("an active consumer", () -> survivors.stream().anyMatch(inbox -> !inbox.arrived.isEmpty()));
    int active = survivors.get(0).arrived.isEmpty() ? 1 : 0;
    readsEverything(survivors.get(active));
    Tap.expect(survivors.get(1 - active).arrived.size(), 0);
  }

  private void restartedNode() throws Exception {
    ask("restart", leader);
    Node node = nodes.get(leader);
    Scene.until("the node to be a replica", () -> metadataAt(node).getReplicas().size() == 2);
    readsEverything(new Scene.Inbox(at(leader).from(stream)));
  }
}
