"""The brokers of a comparison. Each has a name, a uri and a pid, and runs from its construction until stop()."""

import pathlib
import socket
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.append(str(ROOT))

from conformance import broker
from conformance.broker import BrokerFailed, free_port  # the benchmarks import these from here
from conformance.rabbitmq.server import PlainRabbitMQ


class Coney(broker.Coney):
    name = "coney"

    def __init__(self, binary, settings="", within=()):
        """`settings`: more lines of the configuration."""
        super().__init__(binary, settings.splitlines(), within=within)
        self.start()


class SplitConey(Coney):
    """Two shards, and the queue on the first. A client goes to the one with fewer connections, so idle ones steer it."""

    # Who is on the other shard, and how many more idle connections the first has for that.
    SPLITS = {"consumer": 0, "publisher": -1, "both": 4, "nobody": -4}

    def __init__(self, binary, bench, split):
        super().__init__(binary, "shards = 2\nhandshake_timeout = infinity\n")
        self.words = ["--queue", "split", "--durable"]
        time.sleep(0.2)  # until it has seen the last connection end
        subprocess.run([bench, "--uri", self.uri, "throughput", *self.words, "--time", "0.1", "--rate", "1000"],
                       check=True, stdout=subprocess.DEVNULL)
        time.sleep(0.2)
        more = self.SPLITS[split]
        self.idle = []
        for _ in range(2 * abs(more)):
            self.idle.append(socket.create_connection(("127.0.0.1", self.port)))
            self.idle[-1].sendall(b"AMQP\x00\x00\x09\x01")
            self.idle[-1].recv(1)
        for link in self.idle[more > 0::2]:
            link.close()


class Limit(broker.Server):
    """No broker: one FIFO in memory, which marks what the machine can do."""

    def __init__(self, bench, synced=False):
        super().__init__()
        self.name, self.bench, self.synced = "synced limit" if synced else "limit", bench, synced
        self.start()

    def command(self) -> list[str | pathlib.Path]:
        return [self.bench, "--uri", self.uri, "limit", *(["--sync-in", str(self.directory)] if self.synced else [])]

    def takes(self, scenario):
        return scenario.has_one_queue() and (scenario.is_persistent() or not self.synced)


class RabbitMQ(PlainRabbitMQ):
    name = "rabbitmq"

    def __init__(self):
        super().__init__()
        self.start()
