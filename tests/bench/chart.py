"""Draws the README's chart of all protocols, and prints it as SVG.

  python3 tests/bench/chart.py DIRECTORY

The directory has the --json files of five benchmarks: 0-9-1.json, amqp10.json, stomp.json, mqtt.json and streams.json.
"""

import html
import json
import pathlib
import sys
from typing import NamedTuple

LEFT, LONGEST, RIGHT, ROW, HEADING = 270, 380, 190, 36, 34
OURS, THEIRS = "#2563eb", "#9ca3af"


class Group(NamedTuple):
    title: str
    command: str
    file: str
    peer: str
    key: str               # The name of a rate in the file, with places for the load and the broker.
    loads: dict[str, str]  # Each has its label.


WITH_ROOT = "--rabbitmq-root DIR"
TWO_LOADS = {"A": "Transient", "B": "Persistent, confirmed"}
FOUR_LOADS = TWO_LOADS | {"C": "Quorum queue", "F": "Quorum queue on three nodes"}
GROUPS = [
    Group("AMQP 0-9-1", f"./dev bench {WITH_ROOT}", "0-9-1.json", "RabbitMQ", "{}: {}",
          FOUR_LOADS | {"E": "100 publishers await each confirm"}),
    Group("AMQP 1.0", f"./dev bench amqp10 {WITH_ROOT}", "amqp10.json", "RabbitMQ", "{}: {} 1.0: deliveries",
          FOUR_LOADS),
    Group("STOMP", f"./dev bench stomp {WITH_ROOT}", "stomp.json", "RabbitMQ", "{}: {} stomp: deliveries", TWO_LOADS),
    Group("MQTT, QoS 1", "./dev bench mqtt", "mqtt.json", "Mosquitto", "{}: {}: deliveries",
          {"fan-in-1": "100 publishers, one subscriber", "fan-out-1": "One publisher, 1,000 subscribers",
           "pairs": "500 pairs"}),
    Group("Stream protocol, 1 KiB", f"./dev bench streams {WITH_ROOT} --time 1 --gigabytes 1.5", "streams.json",
          "RabbitMQ", "{}, {}: messages",
          {"one node, 1024 B: publish": "Publishing", "three nodes, 1024 B: publish": "Publishing on three nodes",
           "one node, 1024 B: read": "Reading"}),
]


def rates_in(path: pathlib.Path) -> dict[str, float]:
    figures = json.loads(path.read_text())
    if isinstance(figures, dict):
        return figures
    return {f"{line['scenario'].partition('.')[0]}: {broker}": result["figure"]
            for line in figures if "TLS" not in line["scenario"]
            for broker, result in line["results"].items() if "figure" in result}


def text(x: float, y: float, words: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{style}>{html.escape(words)}</text>'


def bar(y: float, rate: float, highest: float, colour: str, broker: str) -> str:
    width = LONGEST * rate / highest
    box = f'<rect x="{LEFT}" y="{y:.0f}" width="{width:.1f}" height="13" fill="{colour}"/>'
    return box + text(LEFT + width + 6, y + 11, f"{float(f'{rate:.3g}'):,.0f} {broker}")


def drawn(group: Group, rates: dict[str, float], top: int) -> list[str]:
    rows = [(label, rates[group.key.format(load, "coney")], rates[group.key.format(load, group.peer.lower())])
            for load, label in group.loads.items()]
    highest = max(max(ours, theirs) for _, ours, theirs in rows)
    parts = [text(14, top + 22, group.title, ' font-weight="bold"'),
             text(LEFT, top + 22, group.command, ' font-family="monospace" fill="#4b5563"')]
    for number, (label, ours, theirs) in enumerate(rows):
        y = top + HEADING + number * ROW
        parts += [text(14, y + 18, label), bar(y, ours, highest, OURS, "Coney"),
                  bar(y + 15, theirs, highest, THEIRS, group.peer)]
    return parts


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    parts, top = [text(14, 24, "Messages per second on two shared cores. Each protocol has its own linear scale.")], 30
    for group in GROUPS:
        path = pathlib.Path(sys.argv[1], group.file)
        try:
            parts += drawn(group, rates_in(path), top)
        except (OSError, ValueError, KeyError) as error:
            sys.exit(f"{path} lacks a figure ({error}). This writes it: {group.command} --json {path}")
        top += HEADING + len(group.loads) * ROW
    size = f'width="{LEFT + LONGEST + RIGHT}" height="{top + 8}"'
    print(f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="sans-serif" font-size="13">',
          f'<rect {size} fill="white"/>', *parts, "</svg>", sep="\n")


if __name__ == "__main__":
    main()
