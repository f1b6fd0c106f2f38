"""The users of the HTTP API do not get each other's tags, addresses, secrets or room."""

from conformance.checks import check, expect
from conformance.waiting import until

from . import stage
from .servers import Slapd
from .tenants import VIEWER, add_user, change, fresh

BASE = "dc=example,dc=com"
ANN = ("ann", "word")
ENTRIES = (f"dn: {BASE}\nobjectClass: dcObject\nobjectClass: organization\no: example\ndc: example\n\n"
           f"dn: cn=ann,{BASE}\nobjectClass: person\ncn: ann\nsn: x\nuserPassword: word\n")


def directory_node(slapd, administrators):
    return stage.node("auth_backends.1 = internal", "auth_backends.2 = cache", "auth_cache.cached_backend = ldap",
                      "auth_cache.cache_ttl = 600000", "auth_ldap.servers.1 = 127.0.0.1", "auth_ldap.log = true",
                      f"auth_ldap.port = {slapd.port}", f"auth_ldap.user_dn_pattern = cn=${{username}},{BASE}",
                      "auth_ldap.queries.tags = [{management, {constant, true}}, "
                      f"{{administrator, {administrators}}}]")


@check("an LDAP tag for one vhost holds only in its paths, and other tags take one bind for all vhosts")
def tags_by_vhost():
    paths = ("/vhosts/shop/permissions", "/vhosts/%2F/permissions", "/users")
    with Slapd(ENTRIES) as slapd:
        with directory_node(slapd, '{equals, "${vhost}", "shop"}') as node:
            expect(node.api("PUT", "/vhosts/shop", login=ANN)[0], 401)
            change(node, "PUT", "/vhosts/shop")
            for login, headers in ((ANN, {"x-vhost": "shop"}), (None, node.log_in(*ANN))):
                expect([node.api("GET", path, None, login, headers)[0] for path in paths], [200, 401, 401])
            change(node, "POST", "/definitions/shop", {
                "users": [{"name": "z", "password": "z", "tags": "administrator"}], "vhosts": [{"name": "z"}],
                "global_parameters": [{"name": "z", "value": 1}], "queues": [{"name": "z", "vhost": "/"}]}, ANN)
            kinds = ("users", "vhosts", "global-parameters", "queues/%2F", "queues/shop")
            expect([node.api("GET", f"/{kind}/z")[0] for kind in kinds], [404, 404, 404, 404, 200])
        with directory_node(slapd, "{constant, true}") as node:
            change(node, "PUT", "/vhosts/shop")
            expect([node.api("GET", path, login=ANN)[0] for path in paths], [200] * 3)
            change(node, "PUT", "/vhosts/last")
            until("the log", lambda: "vhost 'last'" in node.log.read_text())
            expect(node.log.read_text().count("login of user 'ann'"), 1)


@check("the audit log has the client of a proxy, also when another node does the work")
def behind_a_proxy():
    server, cluster, nodes = fresh()
    change(nodes[0], "PUT", "/queues/%2F/proxied", {"durable": True, "node": cluster.name_of(1)}, VIEWER,
           {"x-forwarded-for": "192.0.2.7"})
    path = "/coney/audit?name=proxied&action=created"
    until("the entry", lambda: nodes[2].api("GET", path)[1]["entries"])
    expect(nodes[2].api("GET", path)[1]["entries"][0]["address"], "192.0.2.7")
    expect({request.fields["ip"] for request in server.requests if request.path == "/vhost"}, {"127.0.0.1"})


@check("one user's mutes do not end another's")
def mutes():
    with stage.node() as node:
        mute = {"kind": "no_consumers", "vhost": "/", "seconds": 3600}
        change(node, "POST", "/coney/mutes", {**mute, "name": "kept"})
        login = add_user(node, "policymaker")
        for _ in range(2001):
            change(node, "POST", "/coney/mutes", {**mute, "name": "again"}, login)
        expect([row["name"] for row in node.api("GET", "/coney/mutes")[1]], ["again", "kept"])


@check("unknown fields of a request reach neither log")
def unknown_fields():
    node = fresh()[2][0]
    change(node, "POST", "/coney/log-level", {"level": "info", "pin": "for-my-eyes"})
    change(node, "PUT", "/coney/settings", {"channel_max": 77, "pin": "for-my-eyes"})
    until("the log", lambda: '{"channel_max":77}' in node.log.read_text())
    until("the entry", lambda: node.api("GET", "/coney/audit?action=log_level_set")[1]["entries"])
    assert "for-my-eyes" not in node.log.read_text() + str(node.api("GET", "/coney/audit"))
