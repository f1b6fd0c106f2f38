#!/usr/bin/env python3
"""Holds the include graph against the layers: amqp <- protocols, persistence <- broker <- mgmt-ui, and the
folders of a tree against its floors.

usage: check_layers.py ROOT
Prints each violation as file:line and exits with 1 when there is one.
"""
import pathlib
import re
import sys

# What a layer may include of the repository, and which outside headers it may not.
LAYERS = {
    "amqp": (["amqp"], r"boost/asio|sys/socket\.h|sqlite3\.h|thread$|mutex$|fstream$"),
    "protocols": (["amqp", "protocols"], r"boost/asio|sys/socket\.h|sqlite3\.h|thread$|mutex$|fstream$"),
    "persistence": (["amqp", "persistence"], r"boost/asio|sys/socket\.h"),
    "broker": (["amqp", "protocols", "persistence", "broker"], None),
    "mgmt-ui": (["amqp", "protocols", "persistence", "broker", "mgmt-ui"], None),
}
# Floors of a tree, the highest first. Files of a folder may include those of folders on lower floors, and of their
# own; "." is for files that are in no folder of the tree. Every folder has a floor.
FLOORS = {
    "broker": [
        ["server"],
        ["bridge", "cluster", "protocols"],
        ["client"],
        ["access", "shard"],
        ["queue"],
        ["replication", "services", "topology"],
        ["model"],
        ["config"],
        [".", "base"],
    ],
    "broker/protocols": [
        ["amqp091"],  # It hands the clients of AMQP 1.0 over, which connect to the same port.
        ["amqp10", "mqtt", "stomp", "stream"],
    ],
    "broker/protocols/amqp091": [["."], ["channel"]],
    "broker/protocols/mqtt": [["."], ["state"]],
    "broker/access": [["rules"], ["login"]],
    "broker/topology": [["."], ["definitions"]],
    "broker/model": [
        ["dead_letter", "exchange", "filter", "trace"],
        ["amqp10_message"],
        ["message", "policy"],
        ["arguments", "auth", "stats"],
    ],
    "broker/base": [
        ["websocket"],
        ["log"],
        ["erlang", "pattern", "shared", "transport"],
        ["."],
    ],
    "broker/config": [
        ["loader"],
        ["advanced", "keys"],
        ["."],
    ],
    "broker/queue": [
        ["storage"],
        ["stream"],
        ["replicated"],
        ["local", "wire"],
        ["interfaces"],
        ["paging"],
        ["core"],
        ["dispatch"],
    ],
    "mgmt-ui": [
        ["."],
        ["cli"],
        ["node"],
        ["features"],
        ["rabbitmq"],
        ["http"],
        ["views"],
        ["base"],
    ],
    "mgmt-ui/features": [
        ["mqtt"],
        ["alerts", "messages", "streams"],
        ["findings"],
        ["backup", "history"],
        ["audit", "dashboard", "moving", "operations"],
    ],
    "mgmt-ui/features/messages": [["."], ["inbox"], ["replay", "search", "watch"], ["browse"]],
    "mgmt-ui/rabbitmq": [["prometheus", "resources"]],
    "mgmt-ui/http": [["listing", "server"], ["routing"], ["access"]],
    "mgmt-ui/views": [["cluster", "directory", "health"], ["services"], ["stats"]],
    "mgmt-ui/base": [["assets", "body", "events"], ["http", "work"]],
    "mgmt-ui/cli": [
        ["."],
        ["commands"],
        ["command"],
        ["node"],
        ["arguments", "erlang", "output"],
    ],
    "persistence": [
        ["backup"],
        ["history", "recovery"],
        ["log", "segments"],
        ["groups", "inventory"],
        ["definitions", "deliveries", "directory"],
        ["reserve"],
        ["file"],
        ["."],
    ],
}
# Each rule has a pattern, the files in which it must not occur, the exceptions, and the advice.
FORBIDDEN = [
    (r"(?i)mqtt(?!_trailer\.h[^\"])", ("broker/",),
     ("broker/protocols/mqtt/", "broker/config/", "broker/server/",
      # The tables of traits and versions.
      "broker/model/stats/client_protocol.h", "broker/model/arguments/queue_traits.h", "broker/base/node_versions.h",
      # A stored format, and its conversion.
      "broker/model/message/mqtt_trailer.", "broker/model/amqp10_message/converted_sections."),
     "the core may not name MQTT; ask for a trait"),
    (r"\btopology\(\)|(\.|->)topology\b", ("broker/client/", "broker/protocols/"), ("broker/client/submit.h",),
     "a client's change has to be a PermittedCommand; see client/submit.h"),
]
INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')


def includes(path):
    for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
        if match := INCLUDE.match(line):
            yield number, match[1] == '"', match[2]


def violations(root, layer, path, graph):
    allowed, forbidden = LAYERS[layer]
    name = str(path.relative_to(root))
    graph[name] = {}  # the line of each include
    for number, quoted, target in includes(path):
        if quoted:
            graph[name][target] = number
            if target.split("/")[0] not in allowed:
                yield f"{name}:{number}: {layer} may not include {target}"
            elif not (root / target).is_file():
                yield f"{name}:{number}: {target} is not a file of the repository"
        elif forbidden and re.match(forbidden, target):
            yield f"{name}:{number}: {layer} may not use <{target}>"


def forbidden_words(name, text):
    for pattern, within, exceptions, advice in FORBIDDEN:
        if name.startswith(within) and not name.startswith(exceptions):
            for number, line in enumerate(text.splitlines(), 1):
                if re.search(pattern, line):
                    yield f"{name}:{number}: {advice}"


def folder(tree, name):
    """The folder of the tree that a file is in; None: it is in another tree."""
    if not name.startswith(tree + "/"):
        return None
    first, inside, _ = name.removeprefix(tree + "/").partition("/")
    return first if inside else "."


def upward(tree, floors, graph):
    """Includes between the folders of a tree that do not lead to a lower floor."""
    places = {name: -number for number, floor in enumerate(floors) for name in floor}
    for name in sorted(graph):
        if (place := folder(tree, name)) is None:
            continue
        if place not in places:
            yield f"{name}: {tree}/{place} has no floor in check_layers.py"
            continue
        for target, number in graph[name].items():
            to = folder(tree, target)
            if to in places and to != place and places[to] >= places[place]:
                yield f"{name}:{number}: {tree}/{place} may not include {target}, which is not on a lower floor"


def cycles(graph):
    done, path = set(), []

    def visit(name):
        if name in path:
            yield "include cycle: " + " -> ".join(path[path.index(name):] + [name])
        elif name not in done:
            path.append(name)
            for target in graph.get(name, []):
                yield from visit(target)
            done.add(path.pop())

    for name in sorted(graph):
        yield from visit(name)


def main():
    root = pathlib.Path(sys.argv[1]).resolve()
    graph, found, files = {}, [], 0
    for layer in LAYERS:
        for path in sorted((root / layer).rglob("*")):
            if path.suffix in (".h", ".cc") and "node_modules" not in path.parts:
                files += 1
                found += violations(root, layer, path, graph)
                found += forbidden_words(str(path.relative_to(root)), path.read_text(errors="replace"))
    for tree, floors in FLOORS.items():
        found += upward(tree, floors, graph)
    found += cycles(graph)
    print("\n".join(found) or f"{files} files, no violation")
    return 1 if found or not files else 0


if __name__ == "__main__":
    sys.exit(main())
