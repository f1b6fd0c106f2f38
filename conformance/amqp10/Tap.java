import java.util.Objects;
import java.util.UUID;

/** Runs the checks of a Java client, and prints TAP. */
final class Tap {
  static final int PATIENCE_SECONDS = 20;

  interface Body {
    void run() throws Exception;
  }

  private static int count;
  private static boolean hasFailed;

  private Tap() {}

  static void check(String about, Body body) {
    ++count;
    try {
      body.run();
      System.out.println("ok - " + about);
    } catch (Exception | AssertionError error) {
      hasFailed = true;
      error.printStackTrace(System.out);
      System.out.println(error + "\nnot ok - " + about);
    }
  }

  static void expect(Object got, Object wanted) {
    if (!Objects.equals(got, wanted)) {
      throw new AssertionError("got " + got + " instead of " + wanted);
    }
  }

  static String freshName() {
    return "tutorial-" + UUID.randomUUID();
  }

  static void exit() {
    System.out.println("1.." + count);
    System.exit(hasFailed ? 1 : 0);
  }
}
