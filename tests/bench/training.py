"""Runs a mix of all protocols against a broker that collects a profile for the compiler.

  python3 tests/bench/training.py PROGRAM

Code that no load runs is compiled for size, so a new path of messages needs a load here. A broker writes its profile
when it stops in good order.
"""

import argparse
import os
import pathlib
import resource
import signal
import sys

import mqtt_loads
import protocol_loads
import stream_brokers
from brokers import BrokerFailed, WholeConey
from scenarios import CONFIRMS, PERSISTENT, SCENARIOS, Scenario, application
from storage_broker import BIN, StorageBroker, bench
from stream_clients import Stream

from conformance.broker import binary

BENCH = BIN / "coney-bench"
FURTHER = [application("default exchange", ["--exchange", "default"], PERSISTENT, CONFIRMS),
           application("direct exchange", ["--exchange", "direct", "--auto-ack"]),
           application("times to live", ["--expirations", "60000,120000"], PERSISTENT),
           application("priorities", ["--priorities", "5", "--queue-argument", "x-max-priority=5"]),
           application("stream", ["--queue-type", "stream"], PERSISTENT, CONFIRMS)]


def stop(broker: WholeConey | StorageBroker) -> None:
    if complaints := broker.stop():
        raise BrokerFailed("\n".join(complaints[:10]))


def queues() -> None:
    coney = WholeConey(binary(), listeners=["stomp"])

    def run(load: Scenario, protocol: str) -> None:
        # Identical messages are so fast that they would outweigh the traffic of applications.
        amount = "--messages=20000" if load.extra or "--prefetch" in load.options else "--messages=200000"
        protocol_loads.run(BENCH, load, coney.reached_for(load), protocol, amount)

    try:
        for load in SCENARIOS + FURTHER:
            if load.mode == "throughput":
                run(load, "0-9-1")
        for protocol in protocol_loads.PROTOCOLS.values():
            for letter in protocol.loads:
                run(protocol_loads.LOADS[letter], protocol.name)
    finally:
        stop(coney)


def backlog() -> None:
    coney, options = StorageBroker(binary()), argparse.Namespace(bench=BENCH)
    deep = ("throughput", "--queue=deep", "--messages=200000")
    try:
        bench(options, coney, *deep, "--consumers=0", *PERSISTENT, *CONFIRMS)
        bench(options, coney, "queues", "--queues=2000", "--durable", "--bind", "--keep")
        bench(options, coney, "churn", "--time=0.5")
        coney.time_restart(signal.SIGTERM)
        bench(options, coney, *deep, "--publishers=0")
    finally:
        stop(coney)


def mqtt() -> None:
    options = argparse.Namespace(generator=BIN / "coney-mqtt-bench", in_flight=20, parallel=100, perf=None)
    for load, words in mqtt_loads.LOADS.items():
        mqtt_loads.run(options, "coney", load, "throughput", *words, "--time=0.5")
    for broker in ("coney", "cluster"):
        mqtt_loads.run(options, broker, mqtt_loads.CROWD, mqtt_loads.CROWD, "--clients=3000")


def streams() -> None:
    for size in (1, 3):
        with stream_brokers.coney(binary(), size, []) as nodes:
            stream = Stream(BIN / "coney-stream-bench", nodes)
            stream.await_product()
            for body in (100, 1024):
                with stream.existing():
                    stream.publish(f"--size={body}", "--time=1", "--max-bytes=100000000")
                    stream.read("--time=0.3")


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    os.environ["CONEY_BINARY"] = str(pathlib.Path(sys.argv[1]).resolve())  # No other broker need be built.
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    for part in (queues, backlog, mqtt, streams):
        print(f"training: {part.__name__}", flush=True)
        try:
            part()
        except BrokerFailed as failure:
            sys.exit(f"training: {failure}")


if __name__ == "__main__":
    main()
