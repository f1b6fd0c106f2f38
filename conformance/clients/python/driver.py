"""driver.py CLIENT: answers requests (../README.md) with the module with_CLIENT."""

import importlib
import pathlib
import ssl
import sys
import types


class Request(types.SimpleNamespace):
    @property
    def path(self):
        return pathlib.Path(self.file)

    @property
    def consumer_arguments(self):
        return {"x-stream-offset": int(self.offset)} if self.offset else {}

    def tls(self):
        if not self.ca:
            return None
        context = ssl.create_default_context(cafile=self.ca)
        if self.cert:
            context.load_cert_chain(self.cert, self.key)
        return context

    @staticmethod
    def say(text):
        print("=>", text or "done", flush=True)


client = importlib.import_module("with_" + sys.argv[1].replace("-", "_"))
for line in sys.stdin:
    request = Request(**dict(field.split("=", 1) for field in line.rstrip("\n").split("\t")))
    try:
        request.say(client.run(getattr(client, request.op), request))
    except Exception as error:
        request.say(f"error {error!r}")
