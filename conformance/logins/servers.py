"""The servers that the backends ask: a web application, an identity provider's keys, and Debian's slapd."""

import collections
import http.server
import json
import os
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import urllib.parse

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

from conformance.broker import free_port
from conformance.unpacked import SLAPD
from conformance.waiting import until

from .stage import folder

Request = collections.namedtuple("Request", "method path fields")


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1  # One segment for each reply.

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        form = self.rfile.read(int(self.headers.get("content-length", 0))).decode() or url.query
        request = Request(self.command, url.path, dict(urllib.parse.parse_qsl(form, keep_blank_values=True)))
        self.server.requests.append(request)
        answer = self.server.answer(request)
        if isinstance(answer, bytes):
            self.close_connection = True
            self.wfile.write(answer)
            return
        status, body = answer if isinstance(answer, tuple) else (200, answer)
        self.send_response(status)
        self.send_header("content-length", str(len(body.encode())))
        self.end_headers()
        self.wfile.write(body.encode())

    do_POST = do_GET

    def log_message(self, *_):
        pass


class WebServer(http.server.ThreadingHTTPServer):
    """`answer` returns a body, a status and a body, or the raw bytes to send before the connection closes."""

    request_queue_size = 1024

    def __init__(self, answer, tls=False):
        super().__init__(("127.0.0.1", free_port()), _Handler)
        self.answer, self.requests = answer, []
        self.url = f"{'https' if tls else 'http'}://localhost:{self.server_port}"
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(folder() / "server.pem", folder() / "server.key")
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def handle_error(self, *_):
        pass  # The broker has given up, or does not trust the certificate.

    def __exit__(self, *_):
        self.shutdown()
        self.socket.close()

    def backend_settings(self):
        return [f"auth_http.{name}_path = {self.url}/{name}" for name in ("user", "vhost", "resource", "topic")]

    def take(self):
        taken, self.requests = self.requests, []
        return taken


def redirect(status, location):
    return f"HTTP/1.1 {status} Moved\r\nLocation: {location}\r\nConnection: close\r\n\r\n".encode()


class Key:
    def __init__(self, name, algorithm="RS256"):
        self.name, self.algorithm = name, algorithm
        curves = {"ES256": ec.SECP256R1, "ES384": ec.SECP384R1, "ES512": ec.SECP521R1}
        if algorithm in curves:
            self.private = ec.generate_private_key(curves[algorithm]())
        else:
            self.private = (ed25519.Ed25519PrivateKey.generate() if algorithm == "EdDSA"
                            else rsa.generate_private_key(65537, 2048))

    def pem(self):
        return self.private.public_key().public_bytes(serialization.Encoding.PEM,
                                                      serialization.PublicFormat.SubjectPublicKeyInfo)

    def file(self):
        path = folder() / f"{self.name}.public.pem"
        path.write_bytes(self.pem())
        return path

    def jwk(self):
        fields = jwt.get_algorithm_by_name(self.algorithm).to_jwk(self.private.public_key(), as_dict=True)
        return {**fields, "kid": self.name, "use": "sig"}

    def token(self, scope="rabbitmq.configure:*/* rabbitmq.write:*/*/* rabbitmq.read:*/*/*", lasts=600, **claims):
        """A claim that is None is left out."""
        claims = {"sub": "alice", "aud": "rabbitmq", "exp": int(time.time()) + lasts, "scope": scope, **claims}
        return jwt.encode({name: value for name, value in claims.items() if value is not None}, self.private,
                          self.algorithm, {"kid": self.name} if self.name != "default" else None)


class Provider(WebServer):
    """Publishes a discovery document and `keys`, which are JSON Web Keys."""

    def __init__(self, *keys, tls=True):
        super().__init__(self._answer, tls)
        self.issuer = f"{self.url}/realm"
        self.keys, self.is_down = [key.jwk() for key in keys], False

    def _answer(self, request):
        if self.is_down:
            return 503, ""
        if request.path == "/realm/.well-known/openid-configuration":
            return json.dumps({"issuer": self.issuer, "jwks_uri": f"{self.url}/keys",
                               "token_endpoint": f"{self.url}/token"})
        return json.dumps({"keys": self.keys} if request.path == "/keys" else {"access_token": "given"})

    def settings(self):
        return [f"auth_oauth2.issuer = {self.url}/realm", f"auth_oauth2.https.cacertfile = {folder()}/ca.pem"]


class Slapd:
    """Serves dc=example,dc=com with these entries, on `port` with StartTLS and on `tls_port`."""

    def __init__(self, ldif):
        self.port, self.tls_port, self.root = free_port(), free_port(), SLAPD.root()
        self.data = tempfile.TemporaryDirectory(prefix="coney-slapd-")
        self.config = f"{self.data.name}/slapd.conf"
        self.environment = {**os.environ, "LD_LIBRARY_PATH": ":".join(map(str, self.root.glob("**/lib/*-linux-gnu")))}
        with open(self.config, "w") as config:
            for schema in ("core", "cosine", "inetorgperson"):
                print(f"include {self.root}/etc/ldap/schema/{schema}.schema", file=config)
            # With bind_anon_dn, a bind with an empty password succeeds.
            print(f"modulepath {self.root}/usr/lib/ldap", "moduleload back_mdb", "allow bind_anon_dn",
                  f"TLSCertificateFile {folder()}/server.pem", f"TLSCertificateKeyFile {folder()}/server.key",
                  "database mdb", 'suffix "dc=example,dc=com"', f"directory {self.data.name}",
                  "access to attrs=userPassword by * auth", "access to * by users read", sep="\n", file=config)
        subprocess.run(self._command("-T", "add"), input=ldif, text=True, check=True, env=self.environment)

    def _command(self, *words):
        return [self.root / "usr/sbin/slapd", *words, "-f", self.config]

    def _listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.tls_port)) == 0

    def __enter__(self):
        urls = f"ldap://127.0.0.1:{self.port} ldaps://127.0.0.1:{self.tls_port}"
        self.process = subprocess.Popen(self._command("-d", "0", "-h", urls), env=self.environment)
        until("slapd", self._listens)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
