"""Requests to the HTTP API of a broker."""

import base64
import http.client
import json
import urllib.error
import urllib.request
from collections.abc import Mapping
from typing import Any

from .waiting import LONG_PATIENCE

Login = tuple[str, str] | str | None  # a name and a password, a bearer token, or no login
GUEST = ("guest", "guest")


def authorization(login: Login) -> dict[str, str]:
    if isinstance(login, tuple):
        return {"Authorization": "Basic " + base64.b64encode(":".join(login).encode()).decode()}
    return {"Authorization": f"Bearer {login}"} if login else {}


def send(method: str, url: str, body: Any = None, login: Login = GUEST,
         headers: Mapping[str, str] | None = None) -> http.client.HTTPResponse:
    """Sends bytes as a form and any other body as JSON. Raises HTTPError unless the status says success."""
    is_form = isinstance(body, bytes)
    data = body if is_form or body is None else json.dumps(body).encode()
    usual = {"Content-Type": "application/x-www-form-urlencoded" if is_form else "application/json"}
    request = urllib.request.Request(url, data, {**usual, **(headers or {}), **authorization(login)}, method=method)
    return urllib.request.urlopen(request, timeout=LONG_PATIENCE)


class HttpApi:
    """A base class for brokers that serve the API. Paths are below /api, and begin with a slash."""

    host: str
    management_port: int

    def request(self, method: str, path: str, body: Any = None, login: Login = GUEST,
                headers: Mapping[str, str] | None = None) -> http.client.HTTPResponse | urllib.error.HTTPError:
        """Returns the unread response, whatever its status."""
        try:
            return send(method, f"http://{self.host}:{self.management_port}/api{path}", body, login, headers)
        except urllib.error.HTTPError as refusal:
            return refusal

    def api(self, method: str, path: str, body: Any = None, login: Login = GUEST,
            headers: Mapping[str, str] | None = None) -> tuple[Any, Any]:
        """Returns the status and the decoded JSON, which is None for an empty body."""
        with self.request(method, path, body, login, headers) as response:
            return response.status, json.loads(response.read() or "null")

    def get(self, path: str) -> Any:
        """Returns the decoded JSON of a request that has to succeed."""
        status, body = self.api("GET", path)
        assert status == 200, (path, status, body)
        return body

    def publish(self, queue: str, text: str) -> None:
        """Publishes a persistent message, which has to be routed."""
        status, body = self.api("POST", "/exchanges/%2F/amq.default/publish", {
            "properties": {"delivery_mode": 2}, "routing_key": queue, "payload": text, "payload_encoding": "string"})
        assert status == 200 and body["routed"], (status, body)
