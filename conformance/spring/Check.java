import static org.springframework.messaging.simp.stomp.StompCommand.DISCONNECT;
import static org.springframework.messaging.simp.stomp.StompCommand.MESSAGE;
import static org.springframework.messaging.simp.stomp.StompCommand.RECEIPT;
import static org.springframework.messaging.simp.stomp.StompCommand.SEND;

import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Spring's STOMP relay; prints TAP. */
public final class Check {
  private interface Scenario {
    /** Nobody else uses `name`. */
    void play(Relay relay, String name) throws Exception;
  }

  private static int count;
  private static boolean hasFailed;

  private static void check(String about, Scenario scenario) {
    count++;
    try (var relay = new Relay()) {
      scenario.play(relay, UUID.randomUUID().toString());
      same(relay.wasUnavailable, false);
      System.out.println("ok - " + about);
    } catch (Exception | AssertionError error) {
      hasFailed = true;
      System.out.println(error + "\nnot ok - " + about);
    }
  }

  private static void same(Object got, Object wanted) {
    if (!got.equals(wanted)) throw new AssertionError("got " + got + " instead of " + wanted);
  }

  private static void broadcast(Relay relay, String topic) throws Exception {
    var browsers = List.of(relay.new Browser(), relay.new Browser());
    for (var browser : browsers) browser.subscribe(topic, "ack", "auto");
    relay.template.convertAndSend(topic, "Gr\u00fc\u00dfe");
    for (var browser : browsers) same(browser.expect(MESSAGE), "Gr\u00fc\u00dfe");
  }

  private static void workQueue(Relay relay, String name) throws Exception {
    var sender = relay.new Browser();
    sender.send(SEND, "job", "destination", "/queue/" + name, "x-expires", "60000", "receipt", "sent");
    sender.expect(RECEIPT);
    sender.send(DISCONNECT, "", "receipt", "left");
    sender.expect(RECEIPT);
    var worker = relay.new Browser();
    worker.subscribe("/queue/" + name, "x-expires", "60000");
    same(worker.expect(MESSAGE), "job");
  }

  // Spring turns /user/queue/replies into /queue/replies-userSESSION before the relay sees it.
  private static void userQueue(Relay relay, String name, Map<String, Object> headers) throws Exception {
    var browser = relay.new Browser();
    browser.subscribe("/queue/replies-user" + name, "auto-delete", "true");
    relay.template.convertAndSend("/queue/replies-user" + name, "yours", headers);
    same(browser.expect(MESSAGE), "yours");
  }

  static void main() {
    check("the application's message reaches every browser", (relay, name) -> broadcast(relay, "/topic/" + name));
    check("a topic may contain slashes", (relay, name) -> broadcast(relay, "/topic/rooms/" + name));
    check("a queue keeps a browser's message for another", Check::workQueue);
    check("a user's queue may be auto-delete", (relay, name) -> userQueue(relay, name, Map.of("auto-delete", "true")));
    check("the sender need not know that a user's queue is auto-delete", (relay, name) -> userQueue(relay, name, Map.of()));
    check("heartbeats keep the application's idle connection", (relay, name) -> {
      Thread.sleep(4000); // Each side gives up after three seconds of silence.
      broadcast(relay, "/topic/" + name);
    });
    System.out.println("1.." + count);
    System.exit(hasFailed ? 1 : 0);
  }
}
