"""Three brokers that form one cluster, behind one port: each connection goes to a random node."""

import asyncio
import collections
import contextlib
import random
import socket
import threading

from .broker import Broker, BrokerFailed, Judged, free_port, start_together
from .http_api import HttpApi

SIZE = 3


class Balancer:
    """Passes the connections of a port on to the places that `targets` returns, at random. Also a context."""

    def __init__(self, port, targets):
        """`port` is a number, or a socket that listens already."""
        self.port, self.targets, self.chance = port, targets, random.Random(1)
        self.open = collections.Counter()    # connections of each place; the loop's
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)

    def start(self):
        self.thread.start()
        place = (
            {"sock": self.port} if isinstance(self.port, socket.socket) else {"host": "localhost", "port": self.port}
        )
        serving = asyncio.start_server(self._serve, **place)
        self.server = asyncio.run_coroutine_threadsafe(serving, self.loop).result(10)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def drop_connections(self):
        asyncio.run_coroutine_threadsafe(self._drop_connections(), self.loop).result(10)

    def stop(self):
        self.loop.call_soon_threadsafe(self.server.close)
        self.drop_connections()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()

    @staticmethod
    async def _drop_connections():
        serving = asyncio.all_tasks() - {asyncio.current_task()}
        for task in serving:
            task.cancel()
        await asyncio.gather(*serving, return_exceptions=True)

    def connections(self, place):
        """How many it has now. One that began before the call and is not among them goes by the targets of now."""
        async def count():
            return self.open[place]

        return asyncio.run_coroutine_threadsafe(count(), self.loop).result(10)

    async def _serve(self, reader, writer):
        targets = self.targets()
        if not targets:
            return writer.close()
        place = self.chance.choice(targets)
        self.open[place] += 1
        try:
            with contextlib.suppress(asyncio.CancelledError):    # asyncio would complain of it
                await self._join(reader, writer, place)
        finally:
            self.open[place] -= 1

    async def _join(self, reader, writer, place):
        try:
            node = await asyncio.open_connection(*place)
        except OSError:
            return writer.close()
        await asyncio.gather(self._pass_on(reader, node[1]), self._pass_on(node[0], writer))

    @staticmethod
    async def _pass_on(source, target):
        with contextlib.suppress(OSError), contextlib.closing(target):
            while part := await source.read(1 << 16):
                target.write(part)
                await target.drain()


class Cluster(HttpApi, Judged):
    """Used as a Broker is. `nodes` are the brokers; one that was killed comes back by restart_node().

    `resting` is the number of one that gets no new clients.
    """

    host = "127.0.0.1"

    def __init__(self, definitions=None, settings=(), network=None, listeners=(), kind=Broker):
        """`network`: a Network that has a place for each; else they share this machine's. `kind` is their class."""
        self.network = network
        hosts = network.hosts if network else [f"127.0.0.{n}" for n in range(1, SIZE + 1)]
        shared = [f"cluster_formation.classic_config.nodes.{n} = rabbit@{host}" for n, host in enumerate(hosts, 1)]
        shared += ["cluster.secret = conformance", f"cluster.port = {free_port()}", "loopback_users.guest = false",
                   *settings]
        self.nodes = []
        for n, host in enumerate(hosts):
            own = [*shared, f"nodename = rabbit@{host}", f"cluster.ip = {host}"]
            place = {"host": host, "within": network.within(n)} if network else {}
            self.nodes.append(kind(definitions, own, listeners=listeners, **place))
        self.port, self.management_port, self.resting = free_port(), free_port(), None
        self.balancers = []    # each with its place at every node
        self.balance(self.port, [node.port for node in self.nodes])
        self.balance(self.management_port, [node.management_port for node in self.nodes])
        self.ports = {name: free_port() for name in listeners}
        for name, port in self.ports.items():
            self.balance(port, [node.ports[name] for node in self.nodes])

    def balance(self, port, ports):
        """Connections to `port` go to one of `ports`, of which each node has one. Before start()."""
        places = [(node.host, its) for node, its in zip(self.nodes, ports, strict=True)]
        self.balancers.append((Balancer(port, lambda: [places[number] for number in self._serving()]), places))

    def _serving(self):
        return [number for number, node in enumerate(self.nodes) if node.alive() and number != self.resting]

    def start(self, patience=30.0):
        """They wait for each other."""
        try:
            start_together(self.nodes, patience)
        except BrokerFailed:
            self.kill()
            raise
        for balancer, _ in self.balancers:
            balancer.start()
        return self

    def kill_node(self, number):
        self.nodes[number].crash()

    def restart_node(self, number):
        self.nodes[number].restart()

    def restart_nodes(self, *numbers):
        """Starts them together, because each may need the others. BrokerFailed when one does not start."""
        start_together([self.nodes[number] for number in numbers])

    def connections(self, number):
        """Of its clients that came by way of this cluster's ports."""
        return sum(balancer.connections(places[number]) for balancer, places in self.balancers)

    def name_of(self, number):
        host = self.network.hosts[number] if self.network else f"127.0.0.{number + 1}"
        return f"rabbit@{host}"

    def tool(self, name="coneyctl", number=0):
        return self.nodes[number].tool(name)

    def ctl(self, *words: str) -> str:
        return self.nodes[0].ctl(*words)

    def alive(self):
        return all(node.alive() for node in self.nodes)

    def stop(self, patience=10):
        for balancer, _ in self.balancers:
            balancer.stop()
        return [f"node {number}: {complaint}" for number, node in enumerate(self.nodes, 1)
                for complaint in node.stop(patience)]

    def kill(self):
        for node in self.nodes:
            node.kill()
        if self.network:
            self.network.remove()
