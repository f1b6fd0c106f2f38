import org.apache.activemq.artemis.api.core.QueueConfiguration;
import org.apache.activemq.artemis.api.core.RoutingType;
import org.apache.activemq.artemis.core.config.Configuration;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.JournalType;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.apache.activemq.artemis.core.settings.impl.AddressSettings;

/** Runs Artemis until it is killed. The arguments are a port, a data folder, and the queues. */
public class Artemis {
  public static void main(String[] arguments) throws Exception {
    Configuration configuration = new ConfigurationImpl()
        .addAcceptorConfiguration("amqp", "tcp://127.0.0.1:" + arguments[0] + "?protocols=AMQP&amqpIdleTimeout=4000")
        .setSecurityEnabled(false)
        .setJMXManagementEnabled(false)
        .setJournalType(JournalType.NIO)
        .setMaxDiskUsage(-1)
        .addAddressSetting("#", new AddressSettings().setAutoCreateAddresses(false).setAutoCreateQueues(false));
    configuration.setBrokerInstance(new java.io.File(arguments[1]));
    for (int n = 2; n < arguments.length; n++) {
      configuration.addQueueConfiguration(QueueConfiguration.of(arguments[n]).setRoutingType(RoutingType.ANYCAST));
    }
    new EmbeddedActiveMQ().setConfiguration(configuration).start();
    System.out.println("Artemis serves");
    Thread.currentThread().join();
  }
}
