"""A client's own recovery has to bring back its connection, what it has declared, and its consumer."""

import contextlib
import secrets

from conformance.wire.client import Client, Closed, until

from .driver import PATIENCE


class Listener:
    """A client that consumes by way of the port of a Balancer."""

    def __init__(self, driver, scene, port):
        self.driver, self.exchange = driver, scene.name("exchange")
        driver.begin("listen", host="localhost", port=port, exchange=self.exchange, type="direct", queue=scene.name(),
                     routing="key")

    def forget_exchange(self):
        """So that only a client that declares it again gets another message."""
        with Client(self.driver.target) as client:
            client.call("exchange.delete", exchange=self.exchange)

    def hears(self):
        token, heard = f'"{secrets.token_hex(4)}"', []

        def has_come():
            try:
                client.publish("key", token.encode(), self.exchange)
                client.sync()
            except Closed:
                client.call("channel.open")
            while not self.driver.answers.empty():
                heard.append(self.driver.answer())
            assert all(each.startswith('"') for each in heard), heard[-1]
            return token in heard

        with Client(self.driver.target) as client:
            until("a message to arrive", has_come, PATIENCE)


# Each a context, in which the clients have to come back.
FAULTS = {
    "killed connection": lambda _, balancer: contextlib.nullcontext(balancer.drop_connections()),
    "lost node": lambda target, _: target.without_first_node(),
    "restart": lambda target, _: contextlib.nullcontext(target.restart()),
}
