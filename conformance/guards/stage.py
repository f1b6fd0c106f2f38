"""A vhost with clients of all five protocols."""

import pathlib
import re

from conformance.amqp10 import client as amqp10
from conformance.mqtt import stage as mqtt
from conformance.place import Vhost
from conformance.stomp import stage as stomp
from conformance.streams import stage as streams

MIB = 1 << 20


class Place(Vhost):
    usual_listeners = ("mqtt", "stomp", "stream")
    usual_settings = ("shards = 2",)

    def mqtt(self) -> mqtt.Place:
        return self.enter_context(mqtt.Place(self.broker, self.vhost))

    def stomp(self) -> stomp.Place:
        return self.enter_context(stomp.Place(self.broker, self.vhost))

    def streams(self) -> streams.Place:
        return self.enter_context(streams.Place(self.broker, self.vhost))

    def amqp10(self, password: str = "guest") -> amqp10.Client:
        return self.enter_context(amqp10.Client(self.host, self.broker.port, password=password, vhost=self.vhost))

    def peak_memory(self) -> int:
        """The most bytes that the broker has had resident."""
        status = pathlib.Path(f"/proc/{self.broker.pid}/status").read_text()
        return int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) << 10


in_fresh_vhost, with_settings = Place.in_fresh_vhost, Place.with_settings
