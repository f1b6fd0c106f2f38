"""Plays a program against a broker. What comes of a step is all that the broker has said once it is at rest again."""

import time

from conformance.replay.methods import SYNCHRONOUS
from conformance.wire.client import Client, Closed

from .program import EXCHANGES, QUEUES


class Connection:
    """Opens channels, and itself, again as they are needed."""

    def __init__(self, target):
        self.target, self.said = target, []
        self.connect()

    def connect(self):
        self.client = Client(self.target)
        self.channels = {1: None}  # in confirm mode: for each publish, the method that has answered it

    def do(self, step):
        client, channel = self.client, step.channel
        if channel not in self.channels:
            client.call("channel.open", channel)
            self.channels[channel] = None
        try:
            self._send(step)
        except Closed as closed:
            self.said.append(vars(closed.method) if closed.method else {"name": "end of the stream", "channel": 0})
            self.channels.pop(channel, None)
            if closed.scope != "channel":
                client.drop()
                self.connect()

    def _send(self, step):
        client, channel, confirms = self.client, step.channel, self.channels[step.channel]
        if step.method in SYNCHRONOUS:
            self.said.append(vars(client.call(step.method, channel, **step.fields)))
        elif step.method == "basic.publish":
            client.publish(channel=channel, **step.fields)
            if confirms is not None:
                confirms.append(None)
        else:
            client.send(step.method, channel, **step.fields)
        if step.method == "channel.close":
            del self.channels[channel]
            return
        if step.method == "confirm.select" and confirms is None:
            self.channels[channel] = []
        client.sync(channel)
        if confirms and not confirms[-1] and step.method == "basic.publish":
            confirms[-1] = client.wait("basic.ack", "basic.nack")
            self.said.append(vars(confirms[-1]) | {"multiple": False})

    def listen(self):
        for channel in self.channels:
            self.client.sync(channel)
        self.said += map(vars, self.client.unasked)
        self.client.unasked.clear()
        return len(self.said)


def _lengths(observer):
    lengths = {}
    for queue in QUEUES:
        try:
            answer = observer.call("queue.declare", queue=queue, passive=True)
            lengths[queue] = answer.message_count, answer.consumer_count
        except Closed:
            observer.call("channel.open")
    return lengths


def _clear(observer):
    for kind, names in (("queue", QUEUES), ("exchange", EXCHANGES)):
        for name in names:
            observer.call(f"{kind}.delete", **{kind: name})


def play(target, steps, pause=0.0):
    """For each step a list of dicts. `pause`: seconds of silence that count as rest."""
    connections, answers = [Connection(target), Connection(target)], []
    with Client(target) as observer:
        _clear(observer)
        for step in steps:
            connections[step.connection].do(step)
            before = None
            while before != (now := (_lengths(observer), [each.listen() for each in connections])):
                before = now
                time.sleep(pause)
            answers.append([{"name": "messages and consumers", **now[0]}])
            for number, each in enumerate(connections, 1):
                answers[-1] += [{"connection": number, **said}
                                for said in sorted(each.said, key=lambda m: m["channel"])]
                each.said.clear()
        _clear(observer)
        for each in connections:
            each.client.__exit__(None)
    return answers
