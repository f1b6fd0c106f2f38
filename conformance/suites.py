"""The table of client suites. A suite is a folder; its programs speak TAP (see README.md).

install: commands that put the client's library into the cache folder, run in the suite's folder once per change of
the files in `pins`. check: commands that print TAP, run in the suite's folder. {cache} is the suite's cache folder,
{here} its own; both run with CONFORMANCE_CACHE, AMQP_URL and MANAGEMENT_URL in their environment.
The checks also get the port of each of the suite's `listeners`, in variables such as MQTT_PORT and WEB_STOMP_PORT.
"""

import dataclasses
import os
import shutil

from .unpacked import MOSQUITTO_SOURCES, PROMETHEUS, RABBITMQ, RUBY_STOMP_SOURCES, SLAPD


@dataclasses.dataclass(frozen=True)
class Suite:
    name: str
    about: str
    check: tuple                 # commands, each a tuple of words
    install: tuple = ()
    pins: tuple = ()             # files whose change asks for a new install
    needs: tuple = ()            # programs or paths, with their Debian package or toolchain: "mvn:maven"
    environment: tuple = ()      # (name, value) pairs
    patience: int = 400          # seconds for one check command
    own_brokers: bool = False    # its checks start brokers themselves, with no AMQP_URL
    is_quick: bool = True        # to install
    servers: tuple = ()          # what it needs of unpacked.py
    side_by_side: tuple = ()     # more commands, which start their own brokers, mostly wait, and run several at once
    listeners: tuple = ()        # what it needs of listeners.py
    settings: tuple = ()         # of a Coney that is started for it
    is_isolated: bool = False    # its checks reach only the broker; see isolation.py
    has_fixed_ports: bool = False    # its isolated checks insist on the usual ports
    advanced_config: str = ""        # the path of that file, for a Coney that is started for it
    needs_rabbitmq_4: bool = False   # or Coney; it is not run against an older RabbitMQ

    def with_only(self, scripts):
        """Keeps the commands that name one of the scripts."""
        def kept(commands):
            return tuple(words for words in commands if set(words) & set(scripts))

        return dataclasses.replace(self, check=kept(self.check), side_by_side=kept(self.side_by_side))

    def missing_packages(self):
        needs = (*self.needs, *(need for server in self.servers for need in server.needs))
        return [package for need, package in (each.split(":") for each in needs)
                if not (os.path.exists(need) if os.path.isabs(need) else shutil.which(need))]


PYTHON = ("{cache}/venv/bin/python",)
NODE = (("NODE_PATH", "{cache}/node_modules"),)
_GO = (("GOMODCACHE", "{cache}/mod"), ("GOCACHE", "{cache}/build"), ("GOTOOLCHAIN", "local"),
       ("GOFLAGS", "-mod=readonly"))
INSTALL_PYTHON = (("python3", "-m", "venv", "--clear", "{cache}/venv"),
                  (*PYTHON, "-m", "pip", "install", "--quiet", "--disable-pip-version-check",
                   "-r", "requirements.txt"))

INSTALL_NODE = (("cp", "package.json", "package-lock.json", "{cache}/"),
                ("npm", "ci", "--silent", "--no-audit", "--no-fund", "--prefix", "{cache}"))
INSTALL_MAVEN = (("rm", "-rf", "{cache}/lib"),  # Maven would leave the older versions on the class path.
                 ("mvn", "--quiet", "--batch-mode", "-Dmaven.repo.local={cache}/m2", "enforcer:enforce",
                  "dependency:copy-dependencies", "-DoutputDirectory={cache}/lib"))
_JAVA_PINS = ("../pom.xml", "../java/compile")  # Every Java suite is installed with these files.
NEEDS_ISOLATION = ("ip:iproute2", "unshare:util-linux")
NEEDS_JAVA = ("java:openjdk", "javac:openjdk", "mvn:maven")
NEEDS_TO_BUILD_PROTON = ("gcc:build-essential", "pkg-config:pkgconf", "/usr/include/openssl/ssl.h:libssl-dev")
_GO_OF_TESTS = (("GOMODCACHE", "{cache}/../go/mod"), ("GOCACHE", "{cache}/../go/build"), *_GO[2:])
_JAVA_TUTORIAL = ((("java", "-XX:TieredStopAtLevel=1", "-cp", "{cache}/classes:{cache}/lib/*", "Check"),),
                  (*INSTALL_MAVEN, ("../java/compile", "{cache}", "../amqp10/Tap.java")),
                  (".", "../amqp10/Tap.java", *_JAVA_PINS), NEEDS_JAVA)
_CI = "{cache}/sources/.ci"  # RabbitMQ's Go client keeps the certificates and the users of its tests here.
_OF_RABBITMQ_GO = (f"ssl_options.cacertfile = {_CI}/certs/ca_certificate.pem",
                   f"ssl_options.certfile = {_CI}/certs/server_localhost_certificate.pem",
                   f"ssl_options.keyfile = {_CI}/certs/server_localhost_key.pem",
                   "ssl_options.verify = verify_peer", "ssl_options.fail_if_no_peer_cert = false",
                   "auth_mechanisms.1 = PLAIN", "auth_mechanisms.2 = ANONYMOUS", "auth_mechanisms.3 = EXTERNAL",
                   "auth_backends.1 = internal", "auth_backends.2 = oauth2",
                   f"load_definitions = {_CI}/ubuntu/definitions.json")


def _scripts(names):
    return tuple((*PYTHON, f"{name}.py") for name in names.split())


SUITES = (
    Suite("specification", "the rules that the wire suite cites, against the specification's XML",
          (("python3", "check.py"),), INSTALL_NODE, ("package.json", "package-lock.json"), ("npm:nodejs",),
          own_brokers=True),
    Suite("coneyctl", "the command line tool over the local socket", (("python3", "check.py"),),
          own_brokers=True),
    Suite("access", "every route of the HTTP API as users of every tag", (("python3", "check.py"),), own_brokers=True),
    Suite("http_details", "details of the HTTP API that client suites rely on", (("python3", "check.py"),),
          own_brokers=True),
    Suite("production", "revocation lists, the trust store, rules for passwords, log rotation and syslog",
          (("python3", "check.py"),), own_brokers=True),
    Suite("transports", "the listeners of MQTT and STOMP: TLS, WebSockets and the PROXY protocol",
          ((*PYTHON, "check.py"),), INSTALL_PYTHON, ("requirements.txt",), own_brokers=True),
    Suite("rabbitmqadmin", "RabbitMQ's rabbitmqadmin against the HTTP API", (("python3", "check.py"),),
          servers=(RABBITMQ,), own_brokers=True),
    Suite("ansible", "Ansible's modules for RabbitMQ, each run twice", ((*PYTHON, "check.py"),),
          (INSTALL_PYTHON[0], (*INSTALL_PYTHON[1], "--no-compile")), ("requirements.txt",),
          own_brokers=True),
    Suite("rabbitmq", "definitions from a RabbitMQ to us and back", (("python3", "check.py"),),
          needs=("ps:procps",), servers=(RABBITMQ,), own_brokers=True),
    Suite("moving", "the move from a RabbitMQ into three nodes, and a start on its volume",
          ((*PYTHON, "check.py"),), INSTALL_PYTHON, ("requirements.txt",), (*NEEDS_TO_BUILD_PROTON, "ps:procps"),
          servers=(RABBITMQ,), own_brokers=True),
    Suite("prometheus", "a Prometheus server that scrapes us", (("python3", "check.py"),),
          servers=(PROMETHEUS,), own_brokers=True),
    Suite("pika", "Python: pika", ((*PYTHON, "check.py"),), INSTALL_PYTHON,
          ("requirements.txt",)),
    Suite("nodes", "several nodes that are one broker, while some are killed or cut off, come and go",
          _scripts("replicated seen upgrade kills"),  # These measure times or rates, or load both processors.
          INSTALL_PYTHON, ("requirements.txt",),
          (*NEEDS_TO_BUILD_PROTON, "ip:iproute2", "faketime:faketime", "gdb:gdb"),
          patience=600, own_brokers=True,
          side_by_side=_scripts("alerts cluster_backups formation incidents damage guarantees membership operating "
                                "check backups streams lost_logs lost_majority released moves mqtt_clients "
                                "amqp10_clients stream_operators inbox search watches length_limits epochs budget "
                                "delivery late_deletions deleted_targets")),
    Suite("healthy", "findings while Celery, Spring AMQP and MassTransit's traffic go through a rolling restart",
          _scripts("recipes check"), (*INSTALL_PYTHON, *INSTALL_MAVEN, ("../java/compile", "{cache}")),
          ("requirements.txt", "pom.xml", "Shop.java", "Accounts.java", *_JAVA_PINS), NEEDS_JAVA,
          patience=600, own_brokers=True),
    Suite("sameness", "random programs on replicated queues, beside a single node", (("python3", "check.py"),),
          own_brokers=True),
    Suite("plugins", "delayed messages, history, deduplication, events, shovels and federation",
          (("python3", "check.py", "delayed", "remembering", "events"), ("python3", "check.py", "shovels", "federation"),
           ("python3", "check.py", "amqp10_shovels")),
          needs=("ps:procps",), servers=(RABBITMQ,), own_brokers=True),
    Suite("artemis", "shovels of AMQP 1.0 from and to Apache Artemis", ((*PYTHON, "check.py"),),
          (*INSTALL_PYTHON, *INSTALL_MAVEN, ("../java/compile", "{cache}")),
          ("requirements.txt", "pom.xml", "Artemis.java", *_JAVA_PINS), (*NEEDS_TO_BUILD_PROTON, *NEEDS_JAVA),
          own_brokers=True),
    Suite("logins", "logins by HTTP, OAuth 2 and LDAP",
          ((*PYTHON, "check.py", "by_http", "in_cluster", "lasting", "publishing", "sharing"),
           (*PYTHON, "check.py", "by_token", "by_ldap", "image_layout", "late"),
           (*PYTHON, "over_amqp10.py"), (*PYTHON, "over_streams.py")),
          INSTALL_PYTHON, ("requirements.txt",), NEEDS_TO_BUILD_PROTON, servers=(SLAPD,), own_brokers=True),
    Suite("stomp", "STOMP over raw sockets: the protocol, the settings, logins and a cluster",
          (("python3", "check.py", "--quick"), ("python3", "check.py", "--slow")), own_brokers=True),
    Suite("ruby-stomp", "STOMP: the tests of Ruby's stomp gem", (("python3", "check.py"),),
          needs=("ruby:ruby", *NEEDS_ISOLATION), servers=(RUBY_STOMP_SOURCES,), listeners=("stomp",), is_isolated=True),
    Suite("stomp-js", "STOMP: stomp.js in Chromium", (("node", "check.js"),), INSTALL_NODE,
          ("package.json", "package-lock.json"), ("node:nodejs", "npm:nodejs", "chromium:chromium", *NEEDS_ISOLATION),
          NODE, listeners=("web_stomp",), is_isolated=True),
    Suite("spring", "STOMP: Spring's relay", (("java", "-cp", "{cache}/classes:{cache}/lib/*", "Check"),),
          (*INSTALL_MAVEN, ("../java/compile", "{cache}")), (".", *_JAVA_PINS), NEEDS_JAVA, listeners=("stomp",)),
    Suite("go", "Go: streadway/amqp and amqp091-go", (("{cache}/bin/check",),),
          (("go", "build", "-o", "{cache}/bin/", "./..."),),
          ("go.mod", "go.sum", "."), ("go:go",), _GO),
    Suite("node", "Node: amqplib", (("node", "check.js"),),
          INSTALL_NODE, ("package.json", "package-lock.json"), ("node:nodejs", "npm:nodejs"), NODE),
    Suite("http-go", "Go: the HTTP API through rabbit-hole", (("{cache}/bin/check",),),
          (("go", "build", "-o", "{cache}/bin/", "./..."),),
          ("go.mod", "go.sum", "."), ("go:go",), _GO),
    Suite("http-node", "Node: the HTTP API through http-rabbitmq-manager", (("node", "check.js"),),
          INSTALL_NODE, ("package.json", "package-lock.json"), ("node:nodejs", "npm:nodejs"), NODE),
    Suite("amqp-tools", "C: the command line tools of rabbitmq-c", (("./check",),),
          needs=("amqp-publish:amqp-tools",)),
    Suite("java", "Java: amqp-client", (("java", "-cp", "{cache}/classes:{cache}/lib/*", "Check"),),
          (*INSTALL_MAVEN, ("./compile", "{cache}")), (".", *_JAVA_PINS), NEEDS_JAVA),
    Suite("mqtt", "MQTT over raw sockets: the protocol, the settings, logins and restarts",
          (("python3", "check.py", "--quick"), ("python3", "check.py", "--slow"), ("python3", "check.py", "--cluster")),
          own_brokers=True),
    Suite("mosquitto", "MQTT: the tests of Mosquitto's broker", (("python3", "check.py"),), needs=NEEDS_ISOLATION,
          patience=1800, servers=(MOSQUITTO_SOURCES,), listeners=("mqtt",), is_isolated=True,
          settings=("mqtt.topic_alias_maximum = 10",)),  # One test relies on Mosquitto's default.
    Suite("gmqtt", "MQTT: the tests of the Python client gmqtt", ((*PYTHON, "check.py"),),
          (*INSTALL_PYTHON, ("./fetch", "{cache}")), ("requirements.txt", "fetch"),
          NEEDS_ISOLATION, patience=1200, listeners=("mqtt",), is_isolated=True),
    Suite("mosquitto-clients", "MQTT: mosquitto_pub, mosquitto_sub and mosquitto_rr", (("python3", "check.py"),),
          needs=("mosquitto_pub:mosquitto-clients",), listeners=("mqtt",)),
    Suite("paho", "MQTT: Paho for Python", ((*PYTHON, "check.py"),), INSTALL_PYTHON, ("requirements.txt",),
          listeners=("mqtt", "web_mqtt")),
    Suite("mqtt-js", "MQTT: MQTT.js in Node.js and in Chromium", (("node", "check.js"),), INSTALL_NODE,
          ("package.json", "package-lock.json"), ("node:nodejs", "npm:nodejs", "chromium:chromium", *NEEDS_ISOLATION),
          NODE, listeners=("mqtt", "web_mqtt"), is_isolated=True),
    Suite("rabbitmq-go", "AMQP 1.0: the tests of RabbitMQ's Go client", (("python3", "check.py"),),
          (("../go-amqp/fetch", "{cache}", "github.com/rabbitmq/rabbitmq-amqp-go-client@v0.4.0",
            "./pkg/rabbitmqamqp"),),
          ("../go-amqp/fetch",), ("go:go", *NEEDS_ISOLATION), _GO_OF_TESTS, patience=600,
          listeners=("amqp_tls",), settings=_OF_RABBITMQ_GO, advanced_config=f"{_CI}/ubuntu/advanced.config",
          is_isolated=True, has_fixed_ports=True, needs_rabbitmq_4=True),
    Suite("go-amqp", "AMQP 1.0: the tests of Azure's go-amqp", (("python3", "check.py"),),
          (("./fetch", "{cache}", "github.com/Azure/go-amqp@v1.7.0", "."),), ("fetch",),
          ("go:go", *NEEDS_ISOLATION), _GO_OF_TESTS, patience=1200, is_isolated=True, needs_rabbitmq_4=True,
          settings=("session_max_per_connection = 128",)),  # One test opens 100 sessions.
    Suite("qpid-proton", "AMQP 1.0: Qpid Proton for Python", ((*PYTHON, "check.py"),), INSTALL_PYTHON,
          ("requirements.txt",), NEEDS_TO_BUILD_PROTON, needs_rabbitmq_4=True),
    Suite("amqp10-messages", "AMQP 1.0: the bare message, and conversions for other protocols",
          ((*PYTHON, "check.py"),), INSTALL_PYTHON, ("requirements.txt",), NEEDS_TO_BUILD_PROTON, own_brokers=True),
    Suite("golden", "a data directory and a cluster's backup of release 0.4.0, read through clients",
          ((*PYTHON, "check.py"),), INSTALL_PYTHON, ("requirements.txt",), NEEDS_TO_BUILD_PROTON, own_brokers=True),
    Suite("guards", "what one client can cost: limits, pressure, and the growth of work and memory",
          tuple((*PYTHON, "check.py", part) for part in ("--quick", "pressure", "growth")), INSTALL_PYTHON,
          ("requirements.txt",), (*NEEDS_TO_BUILD_PROTON, "valgrind:valgrind"), own_brokers=True),
    Suite("rhea", "AMQP 1.0: rhea for Node.js", (("node", "check.js"),), INSTALL_NODE,
          ("package.json", "package-lock.json"), ("node:nodejs", "npm:nodejs"), NODE, needs_rabbitmq_4=True),
    Suite("qpid-jms", "AMQP 1.0: Qpid JMS", *_JAVA_TUTORIAL, needs_rabbitmq_4=True),
    Suite("rabbitmq-java", "AMQP 1.0: RabbitMQ's Java client", *_JAVA_TUTORIAL, needs_rabbitmq_4=True),
    Suite("rabbitmq-python", "AMQP 1.0: RabbitMQ's Python client", ((*PYTHON, "check.py"),), INSTALL_PYTHON,
          ("requirements.txt",), NEEDS_TO_BUILD_PROTON, needs_rabbitmq_4=True),
    Suite("streams", "the stream protocol over raw sockets: permissions, bad input, limits, alarms and restarts",
          (("python3", "check.py", "--quick"), ("python3", "check.py", "--slow")), own_brokers=True),
    Suite("stream-go", "the stream protocol: the tests of RabbitMQ's Go client", (("python3", "check.py"),),
          (("../go-amqp/fetch", "{cache}", "github.com/rabbitmq/rabbitmq-stream-go-client@v1.10.1",
            "./pkg/stream", "./pkg/ha", "./pkg/integration_test"), ("./lengthen", "{cache}")),
          ("../go-amqp/fetch", "lengthen"), ("go:go", *NEEDS_ISOLATION), _GO_OF_TESTS, patience=1800,
          listeners=("stream",),
          settings=("stream.advertised_host = localhost", "stream.advertised_port = 5552"),  # The tests expect these.
          is_isolated=True, has_fixed_ports=True, needs_rabbitmq_4=True),
    Suite("stream-java", "the stream protocol: RabbitMQ's Java client", *_JAVA_TUTORIAL, listeners=("stream",),
          needs_rabbitmq_4=True),
    Suite("rstream", "the stream protocol: rstream for Python, and pika on the same streams", ((*PYTHON, "check.py"),),
          INSTALL_PYTHON, ("requirements.txt",), listeners=("stream",),
          needs_rabbitmq_4=True),
    Suite("stream-js", "the stream protocol: the client for Node.js", (("node", "check.js"),), INSTALL_NODE,
          ("package.json", "package-lock.json"), ("node:nodejs", "npm:nodejs"), NODE, listeners=("stream",),
          needs_rabbitmq_4=True),
    Suite("stream-nodes", "the stream protocol: the Java client on three nodes whose leader is killed",
          (("python3", "check.py"),),
          (INSTALL_MAVEN[0], (*INSTALL_MAVEN[1], "--file", "../stream-java/pom.xml"),
           ("../java/compile", "{cache}", "../amqp10/Tap.java", "../stream-java/Scene.java")),
          (".", "../stream-java", "../amqp10/Tap.java", *_JAVA_PINS), NEEDS_JAVA, own_brokers=True),
    Suite("celery", "Python: Celery over amqp://", ((*PYTHON, "check.py"),), INSTALL_PYTHON,
          ("requirements.txt",)),
)
