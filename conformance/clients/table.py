"""The clients of the scoreboard: how each is installed and started, and what it has no means for."""

import dataclasses
import re

from conformance.runner import HERE
from conformance.suites import INSTALL_MAVEN, INSTALL_NODE, INSTALL_PYTHON, NEEDS_JAVA, NODE, PYTHON, SUITES, Suite


@dataclasses.dataclass(frozen=True)
class Library:
    name: str
    language: Suite      # its `check` starts the driver
    argument: str = ""   # of the driver
    cannot: dict = dataclasses.field(default_factory=dict)  # capability: why not
    package: str = ""    # in its registry, where that is not its name

    def pinned_version(self):
        """None: it is Debian's, and the driver knows it."""
        pins = "".join((HERE / self.language.name / pin).read_text() for pin in self.language.pins[:1])
        found = re.search(rf"(?<![\w-]){re.escape(self.package or self.name)}(?![\w.-])\D{{1,40}}(\d+\.[\d.]+)", pins)
        return found and found[1]


_PYTHON = Suite("clients/python", "Python", (*PYTHON, "driver.py"), INSTALL_PYTHON, ("requirements.txt",))
_NODE = Suite("clients/javascript", "Node.js", ("node", "driver.js"), INSTALL_NODE,
              ("package.json", "package-lock.json"), ("node:nodejs", "npm:nodejs"), NODE)
_RUBY = Suite("clients/ruby", "Ruby", ("ruby", "driver.rb"), needs=("/usr/share/doc/ruby-bunny:ruby-bunny",))
_PHP = Suite("clients/php", "PHP", ("php", "driver.php"),
             needs=("php:php-cli", "/usr/share/php/PhpAmqpLib:php-amqplib", "/usr/share/doc/php-amqp:php-amqp"))
_C = Suite("clients/c", "C", ("{cache}/driver",),
           (("cc", "-std=c23", "-Wall", "-o", "{cache}/driver", "driver.c", "-lrabbitmq"),),
           ("driver.c",), ("cc:gcc", "/usr/include/amqp.h:librabbitmq-dev"))
_GO = dataclasses.replace(next(suite for suite in SUITES if suite.name == "go"), about="Go",
                          check=("{cache}/bin/driver",))
_JVM = Suite("clients/jvm", "Java",
             ("java", "-XX:TieredStopAtLevel=1", "-cp", "{cache}/classes:{cache}/lib/*", "Driver"),
             (*INSTALL_MAVEN, ("../../java/compile", "{cache}")),
             ("pom.xml", ".", "../../pom.xml", "../../java/compile"), NEEDS_JAVA, is_quick=False)
_RUST = Suite("clients/rust", "Rust", ("{cache}/debug/driver",),
              (("cargo", "build", "--quiet", "--locked", "--target-dir", "{cache}"),), ("Cargo.toml", "."),
              ("cargo:rust", "pkg-config:pkg-config"), is_quick=False)

_NO_RECOVERY = dict.fromkeys(["killed connection", "restart", "lost node"], "The application has to reconnect.")
_NO_TX = {"tx": "The client does not support transactions."}
_OWN_CHANNELS = {"1,000 channels": "The client does not expose channels."}
_NO_RETURNS = {"returns": "The client does not report returned messages."}

LIBRARIES = (
    Library("pika", _PYTHON, "pika", _NO_RECOVERY),
    Library("aio-pika", _PYTHON, "aio-pika"),
    Library("kombu", _PYTHON, "kombu"),
    Library("amqp-client", _JVM, "WithClient"),
    Library("Spring AMQP", _JVM, "WithSpring", package="spring-rabbit"),
    Library("Vert.x", _JVM, "WithVertx",
            _NO_TX | _OWN_CHANNELS | _NO_RETURNS | {"100 MiB": "The client limits a message to 64 MiB."},
            "vertx-rabbitmq-client"),
    Library("amqplib", _NODE, "amqplib", _NO_TX),
    Library("@cloudamqp/amqp-client", _NODE, "cloudamqp"),
    Library("rabbitmq-client", _NODE, "rabbitmq-client"),
    Library("amqp-connection-manager", _NODE, "connection-manager", _NO_TX),
    Library("rascal", _NODE, "rascal",
            _NO_TX | _OWN_CHANNELS | {"RPC": "The client publishes and consumes on different channels."}),
    Library("NestJS", _NODE, "nestjs", _NO_TX | _OWN_CHANNELS | _NO_RETURNS | {
        "0 B": "The client sends only JSON.", "stream": "The client does not support consumer arguments."},
        "@nestjs/microservices"),
    Library("bunny", _RUBY),
    Library("php-amqplib", _PHP, "amqplib.php", _NO_RECOVERY),
    Library("amqp extension", _PHP, "extension.php",
            _NO_RECOVERY | {"1,000 channels": "The client has at most 256 channels."}),
    Library("rabbitmq-c", _C, cannot=_NO_RECOVERY),
    Library("amqp091-go", _GO),
    Library("lapin", _RUST),
)
