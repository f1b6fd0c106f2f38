"""Random programs: lists of steps that two connections do to a few queues and exchanges. Plain data."""

import dataclasses
import random

QUEUES = ("conformance.q1", "conformance.q2", "conformance.q3")
EXCHANGES = ("conformance.x1", "conformance.x2")
KEYS = ("", "a", "a.b", *QUEUES[:2])


@dataclasses.dataclass(frozen=True)
class Step:
    connection: int
    channel: int
    method: str
    fields: dict

    def __str__(self):
        shown = " ".join(f"{name}={value!r}" for name, value in self.fields.items() if value)
        return f"connection {self.connection + 1}, channel {self.channel}: {self.method} {shown}"


class Author(random.Random):
    """Its methods give the fields of the AMQP method of the same name."""

    def sometimes(self, share=0.15):
        return self.random() < share

    def some_of(self, choices, share):
        return {name: self.choice(values) for name, values in choices.items() if self.sometimes(share)}

    def queue_purge(self):
        return {"queue": self.choice(QUEUES)}

    def queue_declare(self, queue=None):
        queue = queue or self.choice(QUEUES)
        arguments = self.some_of({"x-max-length": (0, 1, 3), "x-max-length-bytes": (2, 9), "x-max-priority": (1, 5),
                                  "x-overflow": ("drop-head", "reject-publish", "reject-publish-dlx"),
                                  "x-message-ttl": (900_000,), "x-single-active-consumer": (True,)}, 0.15)
        if queue == QUEUES[0] and self.sometimes(0.6):  # letters of two queues would race each other
            arguments |= {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": QUEUES[2]}
        return {"queue": queue, "durable": True, "auto_delete": self.sometimes(), "arguments": arguments}

    def queue_delete(self):
        return self.queue_purge() | {"if_unused": self.sometimes(0.4), "if_empty": self.sometimes(0.4)}

    def exchange_declare(self, exchange=None):
        return {"exchange": exchange or self.choice(EXCHANGES), "durable": True, "auto_delete": self.sometimes(),
                "type": self.choice(("direct", "fanout", "topic", "headers")),
                "arguments": self.some_of({"alternate-exchange": EXCHANGES}, 0.2)}

    def exchange_delete(self):
        return {"exchange": self.choice(EXCHANGES), "if_unused": self.sometimes(0.5)}

    def exchange_bind(self):
        return {"source": self.choice(EXCHANGES), "destination": self.choice(EXCHANGES),
                "routing_key": self.choice(KEYS)}

    def queue_bind(self):
        return {"queue": self.choice(QUEUES[:2]), "exchange": self.choice(EXCHANGES),
                "routing_key": self.choice((*KEYS, "#", "a.*")),
                "arguments": self.some_of({"x-match": ("all", "any"), "colour": ("red", 1)}, 0.2)}

    exchange_unbind, queue_unbind = exchange_bind, queue_bind

    def basic_publish(self):
        exchange = self.choice(("", "", *EXCHANGES))
        headers = ({"colour": "red"}, {"colour": 1}, {"CC": [QUEUES[1]]}, {"BCC": [QUEUES[0]]})
        return {"exchange": exchange, "key": self.choice(KEYS if exchange else (*QUEUES, QUEUES[0], "a")),
                "body": b"%d" % self.randrange(200), "mandatory": self.sometimes(0.3),
                **self.some_of({"delivery_mode": (1, 2), "priority": (0, 1, 9), "expiration": ("900000",),
                                "headers": headers}, 0.25)}

    def basic_get(self):
        return self.queue_purge() | {"no_ack": self.sometimes(0.3)}

    def basic_consume(self):
        return self.basic_get() | self.basic_cancel() | {"exclusive": self.sometimes(),
                                                         "arguments": self.some_of({"x-priority": (1, 2)}, 0.3)}

    def basic_cancel(self):
        return {"consumer_tag": self.choice("abcd")}

    def basic_qos(self):
        return {"prefetch_count": self.randrange(3)}

    def basic_ack(self):
        return {"delivery_tag": self.choice((0, 1, 1, 1, 2, 2, 3)), "multiple": self.sometimes(0.4)}

    def basic_nack(self):
        return self.basic_ack() | {"requeue": self.sometimes(0.5)}

    def basic_reject(self):
        return {"delivery_tag": self.choice((1, 1, 2, 3)), "requeue": self.sometimes(0.5)}

    def basic_recover(self):
        return {"requeue": True}

    def step(self):
        [method] = self.choices(list(WEIGHTS), list(WEIGHTS.values()))
        fields = getattr(self, method.replace(".", "_"), dict)()
        # A channel gets the messages of one queue, or its delivery tags would depend on which queue is quicker.
        channel = 1 + QUEUES.index(fields["queue"]) if "queue" in fields else self.choice((1, 1, 1, 2, 3))
        return Step(int(self.sometimes(0.2)), channel, method, fields)


WEIGHTS = {"basic.publish": 30, "basic.get": 12, "basic.consume": 4, "basic.cancel": 2, "basic.qos": 2, "basic.ack": 4,
           "basic.nack": 4, "basic.reject": 4, "basic.recover": 1, "queue.declare": 2, "queue.delete": 1,
           "queue.purge": 1, "queue.bind": 6, "queue.unbind": 1, "exchange.declare": 1, "exchange.delete": 1,
           "exchange.bind": 2, "exchange.unbind": 1, "confirm.select": 2, "tx.select": 1, "tx.commit": 2,
           "tx.rollback": 1, "channel.close": 1}


def program(seed):
    author = Author(seed)
    return [*(Step(0, 1, "queue.declare", author.queue_declare(queue)) for queue in QUEUES),
            *(Step(0, 1, "exchange.declare", author.exchange_declare(exchange)) for exchange in EXCHANGES),
            *(author.step() for _ in range(40))]
