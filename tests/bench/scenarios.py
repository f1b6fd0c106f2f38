"""What the comparison measures: one line per scenario."""

from dataclasses import dataclass

MANUAL = ["--prefetch", "1000", "--ack-every", "100"]
CONFIRMS = ["--confirms", "1000"]
KIB = ["--size", "1024"]
PERSISTENT = ["--persistent"]
NEVER_WAITS = ["--max-backlog", "0"]
TEN = ["--publishers", "10", "--consumers", "10", "--queues", "10"]
FAN_OUT = ["--fanout", "1000", "--consumers", "1000"]


@dataclass(frozen=True)
class Scenario:
    name: str
    mode: str
    options: tuple
    # Keys of coney-bench's JSON: the figure to compare, and whether more of it is better.
    figure: str = "delivered_per_second"
    unit: str = "/s"
    more_is_better: bool = True
    cpu: str = "broker_cpu_us_per_message"
    timed: bool = True  # takes --time
    extra: bool = False  # only with --all
    tls: bool = False
    nodes: int = 1

    def is_persistent(self):
        return "--persistent" in self.options

    def fans_out(self) -> bool:
        """Whether every consumer gets every message, from a queue of its own."""
        return self.options == tuple(FAN_OUT)

    def is_for_limit(self):
        """The limit has one queue, which can stand in for several if all publishers publish to all of them."""
        return self.has_one_queue() or "--to-all-queues" in self.options or self.fans_out()

    def has_one_queue(self):
        return self.mode in ("throughput", "latency") and not {"--queues", "--fanout"} & set(self.options)


def application(name, *options, **more):
    return Scenario(name, "throughput", tuple(word for group in options for word in group), **more)


def throughput(name, *options):
    return application(f"identical: {name}", ["--identical"], *options, extra=True)


QUORUM = ["--queue-type", "quorum"]
TWENTY = ["--publishers", "20", "--queues", "20", "--consumers", "20", "--to-all-queues", "--confirms", "100",
          "--per-write", "4", "--prefetch", "30"]
WAITING = ["--publishers", "100", "--confirms", "1", "--queues", "20", "--consumers", "100", "--prefetch", "1",
           "--to-all-queues"]
REPLICATED_LATENCY = ("--rate", "1000", *PERSISTENT, *CONFIRMS, *QUORUM)

SCENARIOS = [
    application("A. transient"),
    application("A. transient, over TLS", tls=True),
    application("B. persistent, confirms", PERSISTENT, CONFIRMS),
    application("C. quorum queue, confirms", PERSISTENT, CONFIRMS, QUORUM),
    application("D. 20 publishers, queues and consumers", PERSISTENT, TWENTY),
    application("E. 100 publishers await each confirm", PERSISTENT, WAITING, QUORUM),
    application("F. C on three nodes", PERSISTENT, CONFIRMS, QUORUM, nodes=3),
    application("G. E on three nodes", PERSISTENT, WAITING, QUORUM, nodes=3),
    application("H. one publisher to 1,000 queues", FAN_OUT),
    application("I. H spread over three nodes", FAN_OUT, nodes=3),
    throughput("16 B, manual ack", MANUAL, NEVER_WAITS),
    throughput("16 B, own id and headers", MANUAL, NEVER_WAITS, ["--varied"]),
    throughput("16 B, auto-ack", ["--auto-ack"], NEVER_WAITS),
    throughput("16 B, confirms, transient", MANUAL, CONFIRMS),
    throughput("16 B, confirms, persistent", MANUAL, CONFIRMS, PERSISTENT),
    throughput("1 KiB, manual ack", MANUAL, KIB, NEVER_WAITS),
    throughput("1 KiB, confirms, persistent", MANUAL, CONFIRMS, PERSISTENT, KIB),
    throughput("100 KiB, manual ack", MANUAL, ["--size", "102400"]),
    throughput("10 publishers, 10 consumers, 10 queues, 16 B", MANUAL, TEN, NEVER_WAITS),
    throughput("10 queues, 1 KiB", MANUAL, TEN, KIB, NEVER_WAITS),
    throughput("one publish to 100 queues, 16 B, auto-ack",
               ["--fanout", "100", "--consumers", "10", "--auto-ack"]),
    throughput("100 publishers, window 1, persistent, 16 B", MANUAL, PERSISTENT,
               ["--publishers", "100", "--confirms", "1"]),
    Scenario("latency at 1,000/s, p50", "latency", ("--rate", "1000"), "delivery_p50_us", "us",
             False),
    Scenario("latency at 1,000/s, p99", "latency", ("--rate", "1000"), "delivery_p99_us", "us",
             False),
    Scenario("latency on three nodes, p50", "latency", REPLICATED_LATENCY, "delivery_p50_us", "us", False, nodes=3),
    Scenario("latency on three nodes, p99", "latency", REPLICATED_LATENCY, "delivery_p99_us", "us", False, nodes=3),
    throughput("1 KiB, quorum queue, confirms", MANUAL, CONFIRMS, PERSISTENT, KIB, QUORUM),
    Scenario("connections opened and closed", "churn", (), "connections_per_second", "/s", True,
             "broker_cpu_us_per_connection", extra=True),
    Scenario("2,000 idle connections", "idle", ("--connections", "2000"),
             "broker_bytes_per_connection", "B each", False, "broker_idle_cpu_cores", False, True),
    Scenario("10,000 queues declared", "queues", ("--queues", "10000", "--connections", "4"),
             "declare_seconds", "s", False, "broker_cpu_us_per_queue", False, True),
    Scenario("10,000 topic bindings declared", "bindings", ("--bindings", "10000"),
             "bind_seconds", "s", False, "broker_cpu_us_per_binding", extra=True),
]
