"""The chain of backends, the backend http, and the cache."""

import concurrent.futures
import functools
import threading
import urllib.request

import pika

from conformance.checks import check, expect
from conformance.modules import SHARED
from conformance.waiting import until

from . import stage
from .servers import WebServer, redirect
from .stage import allows, bind, declare, outcome, publish


def rules(request):
    """The password is the name and an exclamation mark. Nothing is allowed that has `secret` in its name."""
    fields = request.fields
    if request.path == "/user":
        tags = {"boss": " Administrator", "viewer": " management", "agent": " impersonator"}
        user = fields["username"]
        return "allow" + tags.get(user, "") if fields.get("password") == user + "!" else "deny"
    is_secret = any("secret" in fields.get(name, "") for name in ("vhost", "name", "routing_key"))
    return "deny it is secret" if is_secret else "allow"


@functools.cache
def shared():
    server = SHARED.enter_context(WebServer(rules))
    node = SHARED.enter_context(stage.node("auth_backends.1 = internal", "auth_backends.2 = http",
                                           *server.backend_settings()))
    for vhost in ("secret", "open"):
        node.api("PUT", f"/vhosts/{vhost}")
    return server, node


def fresh():
    server, node = shared()
    server.answer = rules
    server.take()
    return server, node


@check("the four paths get RabbitMQ's parameters")
def parameters():
    server, node = fresh()
    with node.connect("boss", "boss!") as connection:
        expect(outcome(connection, publish("amq.topic", "a b&c=ü")), "ok")
    about = {"username": "boss", "vhost": "/", "tags": "administrator"}
    write = {**about, "name": "amq.topic", "permission": "write"}
    expect([(each.path, each.fields) for each in server.take()], [
        ("/user", {"username": "boss", "password": "boss!"}),
        ("/vhost", {**about, "ip": "127.0.0.1"}),
        ("/resource", {**write, "resource": "exchange"}),
        ("/topic", {**write, "resource": "topic", "routing_key": "a b&c=ü", "variable_map.username": "boss",
                    "variable_map.vhost": "/"})])


@check("a refusal passes the login on, and the first backend that accepts is the only one asked")
def chain():
    server, node = fresh()
    expect((node.admits("guest", "guest"), server.take()), (True, []))
    expect([node.admits("ann", "ann!"), node.admits("ann", "wrong"), node.admits("ann", "ann!", "secret")],
           [True, False, False])


@check("a watch shows only what the backend lets its user read")
def watch():
    _, node = fresh()
    viewer, queues = ("viewer", "viewer!"), ("watched", "watched.secret")
    for queue in queues:
        node.api("PUT", f"/queues/%2F/{queue}", {"durable": True})
    path = "/coney/watches/%2F/" + node.api("POST", "/coney/watches/%2F", {}, login=viewer)[1]["id"]
    with node.connect("guest", "guest") as connection:
        for queue in queues:
            expect(outcome(connection, publish("", queue)), "ok")
    node.api("POST", path + "/stop", {}, login=viewer)
    events = node.api("GET", path, login=viewer)[1]["events"]
    expect([(event["routing_key"], "client" in event) for event in events], [("watched", False)])


@check("a user of the backend gets nothing from an internal user of the same name")
def same_name():
    _, node = fresh()
    expect(node.admits("guest", "guest!", "secret"), False)
    expect(node.api("GET", "/users", login=("guest", "guest!"))[0], 401)
    with node.connect("guest", "guest!") as connection:
        expect(allows(connection, declare("secret")), False)


@check("every method is checked, with RabbitMQ's error")
def methods():
    _, node = fresh()
    with node.connect("guest", "guest") as connection:
        connection.channel().queue_declare("secret.q", durable=True)
    with node.connect("ann", "ann!") as connection:
        expect(outcome(connection, declare("secret.q")),
               "403 ACCESS_REFUSED - configure access to queue 'secret.q' in vhost '/' refused for user 'ann'")
        expect(outcome(connection, publish("amq.topic", "secret")), "403 ACCESS_REFUSED - write access to topic "
               "'secret' in exchange 'amq.topic' in vhost '/' refused for user 'ann'")
        refused = [bind("q", "amq.topic", "secret"), bind("secret.q", "amq.direct", ""), publish("secret"),
                   lambda channel: channel.queue_unbind("q", "amq.topic", "secret"),
                   lambda channel: channel.basic_get("secret.q"), lambda channel: channel.queue_purge("secret.q"),
                   lambda channel: channel.basic_consume("secret.q", print),
                   lambda channel: channel.queue_delete("secret.q"), lambda channel: channel.exchange_declare("secret"),
                   lambda channel: channel.queue_declare("secret.q", passive=True),
                   lambda channel: channel.queue_declare("dl", durable=True,
                                                         arguments={"x-dead-letter-exchange": "secret"})]
        allowed = [declare("q"), bind("q", "amq.topic", "open"), bind("q", "amq.direct", "secret"), publish("", "q"),
                   lambda channel: channel.queue_declare("", exclusive=True), lambda channel: channel.basic_get("q")]
        expect([allows(connection, each) for each in allowed], [True] * len(allowed))
        expect([allows(connection, each) for each in refused], [False] * len(refused))


@check("the keys in CC are checked, and user_id needs the backend's tag impersonator")
def properties():
    _, node = fresh()
    with node.connect("ann", "ann!") as ann, node.connect("agent", "agent!") as agent:
        keys = [f"k{n}" for n in range(30)]
        expect(allows(ann, publish("amq.topic", "a", headers={"CC": keys})), True)
        expect(allows(ann, publish("amq.topic", "a", headers={"CC": [*keys, "secret"]})), False)
        expect(outcome(ann, publish("amq.direct", user_id="other"))[:3], "406")
        expect(outcome(agent, publish("amq.direct", user_id="other")), "ok")


@check("a channel asks once for a permission, and a new channel notices that it was withdrawn")
def remembered():
    server, node = fresh()
    with node.connect("ann", "ann!") as connection:
        server.take()
        expect(outcome(connection, lambda channel: [publish("amq.direct", f"k{n}")(channel) for n in range(20)]), "ok")
        expect(len(server.take()), 1)
        server.answer = lambda _: "deny"
        expect(allows(connection, publish("amq.direct")), False)


@check("messages stay in order while their keys are being checked")
def order():
    _, node = fresh()
    with node.connect("ann", "ann!") as connection:
        channel = connection.channel()
        queue = channel.queue_declare("", exclusive=True).method.queue
        channel.queue_bind(queue, "amq.topic", "order.#")
        bodies = [b"%d " % n * (50_000 if n % 50 == 7 else n % 3) for n in range(400)]
        for n, body in enumerate(bodies):
            channel.basic_publish(*(("amq.topic", f"order.{n % 290}") if n % 5 else ("", queue)), body)
        received = channel.consume(queue, auto_ack=True, inactivity_timeout=20)
        assert [next(received)[2] for _ in bodies] == bodies


@check("a backend that answers wrongly lets nobody in and allows nothing")
def wrong_answers():
    server, node = fresh()
    answers = [(500, "allow"), (302, "allow"), "", "allowed", "<html>allow</html>", b"", b"allow",
               b"HTTP/1.1 200 OK\r\nContent-Length: 50\r\n\r\nallow", "allow " + "x" * 100_000]
    with node.connect("ann", "ann!") as connection:
        for answer in answers:
            server.answer = lambda _, answer=answer: answer
            assert not node.admits("ann", "ann!"), answer
            assert not allows(connection, declare("q")), answer
    for answer in ("ALLOW\n", (201, "allow"), b"HTTP/1.0 200 OK\r\n\r\nallow",
                   b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nal\r\n3\r\nlow\r\n0\r\n\r\n"):
        server.answer = lambda _, answer=answer: answer
        assert node.admits("ann", "ann!"), answer


@check("the HTTP API goes by the backend's tags and permissions")
def api():
    _, node = fresh()
    viewer = ("viewer", "viewer!")
    expect(node.api("GET", "/whoami", login=viewer)[1]["tags"], ["management"])
    expect([each["name"] for each in node.api("GET", "/vhosts", login=viewer)[1]], ["/", "open"])
    expect([node.api("GET", "/users", login=login)[0] for login in (viewer, ("ann", "ann!"), ("boss", "boss!"))],
           [401, 401, 200])
    expect([node.api("PUT", f"/queues/open/{name}", {"durable": True}, viewer)[0] for name in ("mine", "secret")],
           [201, 401])
    expect([node.api("POST", "/bindings/open/e/amq.topic/q/mine", {"routing_key": key}, viewer)[0]
            for key in ("open", "secret")], [201, 401])
    message = {"properties": {}, "payload": "m", "payload_encoding": "string"}
    expect([node.api("POST", "/exchanges/open/amq.topic/publish", {**message, "routing_key": key}, viewer)[0]
            for key in ("open", "secret")], [200, 400])
    expect(node.api("PUT", "/vhosts/made", login=("boss", "boss!"))[0], 201)
    node.api("DELETE", "/vhosts/made")


@check("explain_login names each backend and its reason")
def explained():
    server, node = fresh()
    expect(node.explain("boss", "boss!", "--queue", "secret.q", "--permission", "read"), [
        ("internal", "login", "denied", "no such user"),
        ("http", "login", "allowed", f"{server.url}/user has answered 'allow'"),
        ("", "result", "allowed", 'the user is "boss", with the tags ["administrator"]'),
        ("http", "access to vhost '/'", "allowed", f"{server.url}/vhost has answered 'allow'"),
        ("http", "read access to queue 'secret.q' in vhost '/'", "denied",
         f"{server.url}/resource has answered 'deny': it is secret")])
    assert "Success" in node.ctl("authenticate_user", "ann", "ann!")


@check("a backend that hangs stalls nobody else, is reported, and does not delay a stop")
def hanging():
    released = threading.Event()
    with WebServer(rules) as server, concurrent.futures.ThreadPoolExecutor(100) as pool:
        with stage.node("auth_backends.1 = internal", "auth_backends.2 = http", "auth_http.request_timeout = 3000",
                        "shards = 1", *server.backend_settings()) as node:
            known = node.connect("ann", "ann!").channel()
            known.confirm_delivery()
            publish("amq.direct")(known)
            server.answer = lambda _: released.wait() and "allow"
            server.take()
            logins = [pool.submit(node.admits, f"u{n}", "hunter2") for n in range(80)]
            until("the backend's threads to be busy", lambda: len(server.requests) >= 64)
            publish("amq.direct")(known)
            assert node.admits("guest", "guest")
            expect([login.result() for login in logins], [False] * 80)
            assert "backend rabbit_auth_backend_http returned an error" in outcome(known.connection, declare("q"))
            (health,) = node.api("GET", "/coney/login/backends")[1]
            expect((health["failed"], health["last_error"]), (81, f"{server.url}/resource: no answer in time"))
            with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics") as page:
                assert 'coney_login_backend_failing{backend="http"} 1' in page.read().decode()
            assert "hunter2" not in node.log.read_text()
            server.take()
            pool.submit(node.admits, "late", "hunter2")
            pool.submit(node.api, "GET", "/whoami", login=("later", "hunter2"))
            until("two requests", lambda: len(server.requests) == 2)
        released.set()


@check("POST over TLS works with a trusted certificate, and only with one")
def tls():
    with WebServer(rules, tls=True) as server:
        for authority, is_trusted in (("ca", True), ("stranger", False)):
            with stage.node("auth_backends.1 = http", "auth_http.http_method = post", *server.backend_settings(),
                            "auth_http.ssl_options.verify = verify_peer",
                            f"auth_http.ssl_options.cacertfile = {stage.folder()}/{authority}.pem") as node:
                expect(node.admits("ann", "ann!"), is_trusted)
                expect({each.method for each in server.take()}, {"POST"} if is_trusted else set())


@check("authn and authz split the work, their tags add up, and the HTTP API has a chain of its own")
def split():
    with WebServer(rules) as server, stage.node(
            "auth_backends.1.authn = http", "auth_backends.1.authz = internal", *server.backend_settings(),
            "http_dispatch.auth_backends.1 = internal", "http_dispatch.auth_backends.2.authn = http",
            "http_dispatch.auth_backends.2.authz = internal") as node:
        node.api("PUT", "/users/viewer", {"password": "own", "tags": "policymaker"})
        node.api("PUT", "/permissions/%2F/viewer", {"configure": "^secret", "write": "", "read": ""})
        expect([node.admits(*login) for login in (("guest", "guest"), ("ann", "ann!"), ("viewer", "own"))], [False] * 3)
        with node.connect("viewer", "viewer!") as connection:
            expect([allows(connection, declare(name)) for name in ("secret", "open")], [True, False])
        tags = node.api("GET", "/whoami", login=("viewer", "viewer!"))[1]["tags"]
        expect(sorted(tags), ["management", "policymaker"])


@check("with authn = internal, the backend provides the permissions and may disclose its reason")
def authorizes():
    with WebServer(lambda request: "allow" if request.path == "/user" else rules(request)) as server, stage.node(
            "auth_backends.1.authn = internal", "auth_backends.1.authz = http", *server.backend_settings(),
            "auth_http.authorization_failure_disclosure = true") as node:
        expect(node.admits("guest", "wrong"), False)
        with node.connect("guest", "guest") as connection:
            expect(outcome(connection, declare("secret")), "403 ACCESS_REFUSED - configure access to queue 'secret' in "
                   "vhost '/' refused for user 'guest' by backend rabbit_auth_backend_http: it is secret")
        expect(server.take()[0].fields, {"username": "guest", "password": "guest"})


@check("the cache keeps grants for each password, but neither refusals nor errors")
def cache():
    with WebServer(rules) as server, stage.node("auth_backends.1 = cache", "auth_cache.cached_backend = http",
                                                "auth_cache.cache_ttl = 600000", *server.backend_settings()) as node:
        def asked(password="ann!"):
            try:
                with node.connect("ann", password) as connection:
                    outcome(connection, declare("q"))
            except pika.exceptions.AMQPConnectionError:
                pass
            return [each.path for each in server.take()]

        server.answer = lambda _: (500, "")
        expect(asked(), ["/user"])
        server.answer = rules
        expect([asked(), asked()], [["/user", "/vhost", "/resource"], []])
        expect([asked("wrong"), asked("wrong")], [["/user"], ["/user"]])
        node.ctl("clear_auth_backend_cache")
        expect(len(asked()), 3)


@check("a cached answer ends with its time, and refusals are cached on request")
def cache_time():
    with WebServer(rules) as server, stage.node("auth_backends.1 = cache", "auth_cache.cached_backend = http",
                                                "auth_cache.cache_ttl = 2000", "auth_cache.cache_refusals = true",
                                                *server.backend_settings()) as node:
        until("a refusal from the cache", lambda: not node.admits("ann", "x") and not server.take())
        server.answer = lambda _: "allow"
        until("the refusal to expire", lambda: node.admits("ann", "x"), pause=0.2)


@check("a backend that only authorizes is told the user's tags, and adds none")
def tags_of_authz():
    with WebServer(lambda request: "allow administrator" if request.path == "/user" else "allow") as server:
        for authz in ("http", "cache"):
            with stage.node("auth_backends.1.authn = internal", f"auth_backends.1.authz = {authz}",
                            "auth_cache.cached_backend = http", *server.backend_settings()) as node:
                for tag in ("monitoring", "management"):
                    node.ctl("set_user_tags", "guest", tag)
                    server.take()
                    assert node.admits("guest", "guest")
                    expect(server.take()[-1].fields["tags"], tag)
                    expect(node.api("GET", "/whoami")[1]["tags"], [tag])


@check("redirects are followed on the same host, and not to plain HTTP or in circles")
def redirects():
    with WebServer(rules, tls=True) as server, WebServer(rules) as plain, stage.node(
            "auth_backends.1 = http", "auth_http.http_method = post", *server.backend_settings(),
            f"auth_http.user_path = {server.url}/old/user",
            f"auth_http.ssl_options.cacertfile = {stage.folder()}/ca.pem") as node:
        for status, location, wanted in (
                (307, "../user", True), (308, f"{server.url}/user", True),
                (302, "/user?username=ann&password=ann!", True), (307, "/old/user", False),
                (307, f"{plain.url}/user", False), (307, f"https://127.0.0.1:{server.server_port}/user", False)):
            moved = redirect(status, location)
            server.answer = lambda request, moved=moved: moved if request.path == "/old/user" else rules(request)
            assert node.admits("ann", "ann!") == wanted, location
        expect(plain.requests, [])
