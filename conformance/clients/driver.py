"""The process of one client, which is given requests and answers them (README.md)."""

import collections
import pathlib
import queue
import tempfile
import threading

from conformance import runner
from conformance.targets import NotHere

PATIENCE = 90


class Driver:
    def __init__(self, library, target):
        self.target, self.answers, self.noise = target, queue.Queue(), collections.deque(maxlen=12)
        self.folder = tempfile.TemporaryDirectory(prefix="coney-client-")
        self.file = pathlib.Path(self.folder.name) / "body"
        self.process = runner.start(library.language, [*library.language.check, library.argument], has_input=True)
        threading.Thread(target=self._read, daemon=True).start()

    def close(self):
        runner.kill_group(self.process)
        self.process.wait()
        self.folder.cleanup()

    def _read(self):
        for line in self.process.stdout:
            if line.startswith("=> "):
                self.answers.put(line[3:].strip())
            else:
                self.noise.append(line[:300])
        self.answers.put("the driver has ended:\n" + "".join(self.noise))

    def begin(self, op, tls=(), **fields):
        """`tls`: which of ca, cert and key are used."""
        target, files = self.target, {"ca": "ca.pem", "cert": "client.pem", "key": "client.key"}
        if tls and not target.tls_port:
            raise NotHere("needs --tls")
        request = {"op": op, "host": target.host, "port": target.tls_port if tls else target.port, "user": target.user,
                   "password": target.password, "vhost": target.vhost, "heartbeat": 60, "file": self.file,
                   "offset": "", "settle": "ack", **fields}
        request |= {name: target.certificates / file if name in tls else "" for name, file in files.items()}
        request["uri"] = target.uri("amqps" if tls else "amqp", request["host"], request["port"])
        print(*(f"{name}={value}" for name, value in request.items()), sep="\t", file=self.process.stdin, flush=True)

    def answer(self):
        try:
            return self.answers.get(timeout=PATIENCE)
        except queue.Empty:
            raise AssertionError("no answer\n" + "".join(self.noise)) from None

    def ask(self, op, **fields):
        self.begin(op, **fields)
        return self.answer()

    def publish(self, body, **fields):
        self.file.write_bytes(body)
        return self.ask("publish", **fields)
