"""The backend oauth2."""

import base64
import concurrent.futures
import functools
import hmac
import json
import threading
import time

import jwt
import pika

from conformance.checks import check, expect
from conformance.modules import SHARED
from conformance.waiting import until

from . import stage
from .servers import Key, Provider
from .stage import allows, bind, declare, publish

OAUTH = ("auth_backends.1 = oauth2", "auth_backends.2 = internal", "auth_oauth2.resource_server_id = rabbitmq")
KEY = Key("one")
ALGORITHMS = ("RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA")


@functools.cache
def shared():
    node = SHARED.enter_context(stage.node(
        *OAUTH, f"auth_oauth2.signing_keys.one = {KEY.file()}", "auth_oauth2.default_key = one",
        "auth_oauth2.resource_server_type = broker",
        "auth_oauth2.additional_scopes_key = realm_access.roles roles permissions by_server",
        "auth_oauth2.scope_aliases.developer = rabbitmq.configure:*/dev* rabbitmq.tag:management",
        "auth_oauth2.scope_aliases.1.alias = api://broker/all",
        "auth_oauth2.scope_aliases.1.scope = rabbitmq.configure:*/*"))
    node.api("PUT", "/vhosts/team")
    return node


def may(scope, *operations, vhost="/", **claims):
    with shared().connect("", KEY.token(scope, **claims), vhost) as connection:
        return [allows(connection, each) for each in operations]


def encoded(part):
    return base64.urlsafe_b64encode(part if isinstance(part, bytes) else json.dumps(part).encode()).decode().rstrip("=")


def closing_of(connection):
    try:
        until("the connection to close", lambda: connection.process_data_events(0.05))
    except pika.exceptions.ConnectionClosedByBroker as closed:
        return closed.reply_code, closed.reply_text


@check("a token is the password, and names the user")
def user():
    node = shared()
    tags = "rabbitmq.tag:monitoring rabbitmq.read:*/*"
    for claims, name in (({}, "alice"), ({"sub": None, "client_id": "app"}, "app"),
                         ({"aud": ["x", "rabbitmq"]}, "alice")):
        token = KEY.token(tags, **claims)
        assert node.admits("anybody", token)
        for login in (token, ("anybody", token)):
            me = node.api("GET", "/whoami", login=login)[1]
            expect((me["name"], me["tags"], me["is_internal_user"]), (name, ["monitoring"], False))
    assert node.admits("guest", "guest")


@check("a token that is expired, forged or meant for somebody else is refused")
def invalid():
    head, claims, signature = KEY.token().split(".")
    other = KEY.token("rabbitmq.tag:administrator rabbitmq.read:*/*").split(".")[1]
    # The public key is known to all, so it must not count as a secret.
    confused = f"{encoded({'alg': 'HS256', 'kid': 'one'})}.{claims}"
    tokens = [KEY.token(lasts=-5), KEY.token(exp=None), KEY.token(exp="never"), KEY.token(aud="other"),
              KEY.token(aud=None), Key("one").token(), Key("two").token(), Key("one", "ES256").token(),
              f"{head}.{other}.{signature}", f"{head}.{claims}.", f"{encoded({'alg': 'none', 'kid': 'one'})}.{claims}.",
              f"{confused}.{encoded(hmac.digest(KEY.pem(), confused.encode(), 'sha256'))}", "a.b.c"]
    expect([shared().admits("", token) for token in tokens], [False] * len(tokens))
    expect(shared().api("GET", "/whoami", login=tokens[0])[0], 401)
    assert signature not in shared().log.read_text()


@check("a token that is not valid yet is refused")
def not_before():
    expect([shared().admits("", KEY.token(nbf=int(time.time()) + ahead)) for ahead in (5, 300)], [True, False])


@check("scopes are matched as RabbitMQ matches them")
def scopes():
    expect([shared().admits("", KEY.token(scope), "team") for scope in
            ("rabbitmq.read:te*/x", "rabbitmq.read:%2F/*", "read:*/*", "rabbitmq.read:team", "other.read:*/*")],
           [True, False, False, False, False])
    expect(may("rabbitmq.configure:%2F/a*c", *map(declare, ("ac", "abc", "abd", "xac"))), [True, True, False, False])
    expect(may("rabbitmq.configure:*/*a", declare("Xa"), declare("aXa")), [True, False])
    expect(may("rabbitmq.configure:*/a%2Ab%20c", declare("a*b c"), declare("axb c")), [True, False])
    expect(may("rabbitmq.configure:*/{vhost}-{sub}-*", declare("team-alice-1"), declare("team-bob-1"), vhost="team"),
           [True, False])
    expect(may("rabbitmq.write:*/*", publish("amq.direct"), publish("amq.topic", "k")), [True, False])
    expect(may("rabbitmq.write:*/amq.default", publish("", "q"), publish("amq.direct")), [True, False])
    expect(may("rabbitmq.write:*/*/a.*", lambda channel: [publish("amq.topic", key)(channel) for key in ("a.1", "a.2")],
               lambda channel: [publish("amq.topic", key)(channel) for key in ("a.1", "b")]), [True, False])
    expect(may("rabbitmq.write:*/other/* rabbitmq.read:*/*/* rabbitmq.write:*/*/*.1",
               lambda channel: [publish("amq.topic", key)(channel) for key in ("a.1", "a.2")]), [False])
    expect(may("rabbitmq.configure:*/* rabbitmq.write:*/* rabbitmq.read:*/*/a.*", declare("q"),
               bind("q", "amq.topic", "a.#"), bind("q", "amq.topic", "#")), [True, True, False])


@check("a claim that is filled into a scope is no pattern")
def literal_claim():
    expect(may("rabbitmq.configure:*/{sub}", declare("anything"), declare("*"), sub="*"), [False, True])


@check("scopes come from the claims of Keycloak, Entra, Auth0 and Cognito")
def providers():
    everything = "rabbitmq.configure:*/*"
    for claims in ({"realm_access": {"roles": ["offline_access", everything]}}, {"roles": ["api://broker/all"]},
                   {"authorization": {"permissions": [{"scopes": ["x"]}, {"scopes": [everything]}]}},
                   {"permissions": [everything]}, {"by_server": {"rabbitmq": ["configure:*/*"]}}):
        expect(may(None, declare("q"), **claims), [True])
    expect(may(["openid", "developer"], declare("dev1"), declare("q")), [True, False])
    with stage.node(*OAUTH, f"auth_oauth2.signing_keys.one = {KEY.file()}", "auth_oauth2.verify_aud = false",
                    "auth_oauth2.scope_prefix = ''", "auth_oauth2.preferred_username_claims.1 = email",
                    "auth_oauth2.additional_scopes_key = cognito:groups", "auth_oauth2.require_exp = false",
                    "auth_oauth2.scope_aliases.admins = tag:administrator") as node:
        for email, name in (("a@example.com", "a@example.com"), (None, "unknown")):
            token = KEY.token(None, aud=None, exp=None, email=email, **{"cognito:groups": ["admins"]})
            me = node.api("GET", "/whoami", login=token)[1]
            expect((me["name"], me["tags"]), (name, ["administrator"]))


@check("an idle connection closes when its token expires")
def expiry():
    expect(closing_of(shared().connect("", KEY.token(lasts=3))), (320, "CONNECTION_FORCED - credential expired"))


@check("a new secret moves the expiry, changes the permissions and cancels consumers that have lost theirs")
def update_secret():
    node = shared()
    with node.connect("", KEY.token(lasts=4)) as connection:
        witness = node.connect("", KEY.token(lasts=4))
        channel, cancelled = connection.channel(), []
        channel.confirm_delivery()
        channel.add_on_cancel_callback(lambda frame: cancelled.append(frame.method.consumer_tag))
        for queue in ("kept", "lost"):
            declare(queue)(channel)
            channel.basic_consume(queue, print, consumer_tag=queue)
        publish("amq.direct")(channel)
        connection.update_secret(KEY.token("rabbitmq.read:*/kept"), "renewed")
        until("basic.cancel", lambda: connection.process_data_events(0.05) or cancelled)
        expect(closing_of(witness)[0], 320)
        expect((cancelled, channel.is_open), (["lost"], True))
        try:
            publish("amq.direct")(channel)
        except pika.exceptions.ChannelClosedByBroker:
            return
        raise AssertionError("the publish was allowed")


@check("a new secret of another user, an invalid one, or one without the vhost closes the connection")
def wrong_secret():
    for secret in (KEY.token(sub="bob"), KEY.token(lasts=-5), "nonsense", KEY.token("rabbitmq.read:team/*")):
        try:
            shared().connect("", KEY.token()).update_secret(secret, "renewed")
            raise AssertionError("the secret was accepted")
        except pika.exceptions.ConnectionClosedByBroker as closed:
            expect(closed.reply_code, 530)
    with shared().connect("guest", "guest") as connection:
        connection.update_secret("anything", "ignored")


@check("keys are discovered for every algorithm, and rotate without a restart")
def rotation():
    keys, later = [Key(name, name) for name in ALGORITHMS], Key("later")
    with Provider(*keys) as provider, stage.node(*OAUTH, *provider.settings()) as node:
        provider.keys.append({**later.jwk(), "kid": "for encryption", "use": "enc"})
        expect([node.admits("", key.token()) for key in keys], [True] * len(keys))
        provider.keys = [later.jwk()]
        expect([node.admits("", key.token()) for key in (later, keys[0])], [True, False])


@check("known keys outlast the provider, and a published secret is no key")
def provider_down():
    secret = b"s" * 32
    with Provider(KEY) as provider, stage.node(*OAUTH, *provider.settings(), "auth_oauth2.verify_iss = true",
                                               "auth_oauth2.discovery_endpoint_params.appid = 7") as node:
        issuer = f"{provider.url}/realm"
        provider.keys.append({"kty": "oct", "kid": "secret", "k": encoded(secret)})
        claims = jwt.decode(KEY.token(iss=issuer), options={"verify_signature": False})
        expect([node.admits("", token) for token in (KEY.token(iss=issuer), KEY.token(iss="https://other"),
                                                     jwt.encode(claims, secret, "HS256", {"kid": "secret"}))],
               [True, False, False])
        expect(provider.requests[0].fields, {"appid": "7"})
        provider.is_down = True
        expect([node.admits("", key.token(iss=issuer)) for key in (Key("new"), KEY)], [False, True])
        assert "status 503" in node.api("GET", "/coney/login/backends")[1][0]["last_error"]


@check("each resource server has its own provider and its own prefix")
def resource_servers():
    other = Key("one", "ES256")
    with Provider(other) as provider, stage.node(
            *OAUTH, f"auth_oauth2.signing_keys.one = {KEY.file()}", "auth_oauth2.resource_servers.1.id = partners",
            "auth_oauth2.resource_servers.1.oauth_provider_id = theirs",
            f"auth_oauth2.oauth_providers.theirs.jwks_uri = {provider.url}/keys",
            f"auth_oauth2.oauth_providers.theirs.https.cacertfile = {stage.folder()}/ca.pem") as node:
        theirs = {"scope": "partners.read:*/*", "aud": "partners"}
        expect([node.admits("", token) for token in (KEY.token(), other.token(**theirs), other.token(),
                                                     KEY.token(**theirs), other.token(aud="partners"))],
               [True, True, False, False, False])


@check("advanced.config provides a symmetric key and aliases")
def advanced():
    secret = "a secret of at least thirty-two bytes"
    terms = f"""[{{rabbit, [{{auth_backends, [rabbit_auth_backend_oauth2]}}]}},
      {{rabbitmq_auth_backend_oauth2, [{{resource_server_id, <<"rabbitmq">>}},
        {{scope_aliases, #{{<<"all.of.it">> => [<<"rabbitmq.read:*/*">>]}}}},
        {{key_config, [{{default_key, <<"legacy">>}}, {{signing_keys, #{{<<"legacy">> =>
          {{map, #{{<<"kty">> => <<"MAC">>, <<"alg">> => <<"HS256">>, <<"value">> => <<"{secret}">>}}}}}}}}]}}]}}]."""
    claims = {"sub": "a", "aud": "rabbitmq", "exp": int(time.time()) + 600, "scope": "all.of.it"}
    with stage.node(advanced=terms) as node:
        expect([node.admits("", jwt.encode(claims, key)) for key in (secret, secret.upper())], [True, False])


@check("explain_login names the scope that grants an operation, and why a token is refused")
def explained():
    rows = shared().explain("", KEY.token("rabbitmq.write:*/*"), "--exchange", "amq.topic", "--routing-key", "k",
                            "--permission", "write")
    expect([row[2:] for row in rows[-2:]], [
        ("allowed", "the scope 'write:*/*' grants it"),
        ("denied", "none of these scopes grants it: write:*/*; a topic exchange needs a scope with three parts, "
                   "such as write:*/*/*")])
    expect(shared().explain("", KEY.token(aud="account"))[0],
           ("oauth2", "login", "denied", "the token's aud lacks 'rabbitmq'"))


@check("the client's secret is added only to a user's grant, and the API can be limited to tokens")
def dashboard_secret():
    with Provider(KEY) as provider, stage.node(
            *OAUTH, *provider.settings(), "management.oauth_enabled = true", "management.oauth_client_id = ui",
            "management.oauth_client_secret = hush", "management.disable_basic_auth = true") as node:
        assert "hush" not in json.dumps(node.api("GET", "/coney/login/options", login=None))
        forms = (b"grant_type=client_credentials", b"grant_type=refresh_token&grant_type=password",
                 b"grant_type=authorization_code&code=c&client_id=x")
        expect([node.api("POST", "/coney/login/token/rabbitmq", form, None)[0] for form in forms], [400, 400, 200])
        expect([each.fields for each in provider.requests if each.path == "/token"],
               [{"grant_type": "authorization_code", "code": "c", "client_id": "ui", "client_secret": "hush"}])
        expect([node.api("GET", "/whoami", login=login)[0]
                for login in (("guest", "guest"), KEY.token("rabbitmq.tag:management"))], [401, 200])
        expect(node.api("POST", "/login", {"username": "guest", "password": "guest"}, None)[0], 401)


@check("a configuration that cannot verify tokens stops the start")
def refused():
    for settings, message in (
            ([], "needs auth_oauth2.issuer"), (["auth_oauth2.jwks_uri = http://localhost/"], "no https URL"),
            ([f"auth_oauth2.signing_keys.a = {stage.folder()}/server.key"], "cannot read a public key")):
        assert message in stage.refusal_to_start(*OAUTH, *settings), message


@check("authorization details grant what their type, cluster and location say")
def authorization_details():
    def granted(location, kind="broker"):
        details = [{"type": kind, "locations": [location], "actions": "configure"}]
        return may("rabbitmq.read:*/*", declare("a1"), declare("b"), authorization_details=details)

    expect(granted("cluster:rabbit*"), [True, True])
    expect(granted("vrn/cluster:rabbitmq/vhost:%2F/queue:a*"), [True, False])
    for location in ("cluster:other", "vhost:*", "cluster:*/vhost:team", "cluster:*/queue:a1/exchange:b"):
        expect(granted(location), [False, False])
    expect(granted("cluster:rabbitmq", "database"), [False, False])
    details = [{"type": "broker", "locations": "cluster:rabbitmq", "actions": ["monitoring", "impersonator"]}]
    expect(shared().api("GET", "/whoami", login=KEY.token(authorization_details=details))[1]["tags"], ["monitoring"])


@check("a token must name its resource server if several do not verify the audience")
def ambiguous_audience():
    with stage.node(*OAUTH, f"auth_oauth2.signing_keys.one = {KEY.file()}", "auth_oauth2.verify_aud = false",
                    "auth_oauth2.resource_servers.1.id = second") as node:
        expect([node.admits("", KEY.token(aud=aud)) for aud in ("rabbitmq", "third", None)], [True, False, False])


@check("a token that only authorizes adds no tag")
def tags_of_authz():
    token = KEY.token("rabbitmq.tag:administrator")
    with stage.node(*OAUTH, "auth_backends.1.authn = internal", f"auth_oauth2.signing_keys.one = {KEY.file()}") as node:
        node.api("PUT", "/users/ann", {"password": token, "tags": "management"})
        expect(node.api("GET", "/whoami", login=("ann", token))[1]["tags"], ["management"])


@check("a discovery document has to name the issuer, which advanced.config may reach by plain HTTP")
def discovered_issuer():
    with Provider(KEY, tls=False) as provider:
        own, provider.issuer = provider.issuer, f"{provider.url}/other"
        with stage.node(*OAUTH, advanced=f'[{{rabbitmq_auth_backend_oauth2, [{{issuer, "{own}"}}]}}].') as node:
            assert "the URL is not https" in node.log.read_text()
            assert "names another issuer" in node.explain("", KEY.token())[0][3]
            provider.issuer = own + "/"
            assert node.admits("", KEY.token())


@check("tokens of an unknown key share their fetches, and do not hold up the dashboard's login")
def retired_key():
    token, released = Key("retired").token(), threading.Event()
    with Provider(KEY) as provider, concurrent.futures.ThreadPoolExecutor(40) as pool, stage.node(
            *OAUTH, *provider.settings(), "management.oauth_enabled = true", "management.oauth_client_id = ui",
            "management.oauth_client_secret = hush", "handshake_timeout = 60000") as node:
        assert node.admits("", KEY.token())
        answer = provider.answer
        provider.answer = lambda request: (request.path != "/keys" or released.wait()) and answer(request)
        logins = [pool.submit(node.admits, "", token) for _ in range(40)]
        until("all logins to wait", lambda: node.api("GET", "/coney/login/backends")[1][0]["waiting"] >= 32)
        expect(node.api("POST", "/coney/login/token/rabbitmq", b"grant_type=refresh_token", None)[0], 200)
        provider.take()
        released.set()
        assert not any(each.result() for each in logins)
        assert sum(each.path == "/keys" for each in provider.take()) <= 2


@check("a dashboard login that cannot be offered leaves the broker and the password form working")
def no_dashboard_login():
    for more in ([], ["management.oauth_client_id = ui", "management.oauth_initiated_logon_type = idp_initiated"]):
        with stage.node(*OAUTH, f"auth_oauth2.signing_keys.one = {KEY.file()}", "management.oauth_enabled = true",
                        *more) as node:
            assert "the dashboard offers no OAuth login" in node.log.read_text()
            expect(node.api("GET", "/coney/login/options")[1], {"passwords": True, "providers": []})
            assert node.admits("", KEY.token())
