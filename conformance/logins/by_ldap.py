"""The backend ldap, against Debian's slapd."""

import functools
import socket

from conformance.checks import check, expect
from conformance.modules import SHARED
from conformance.waiting import freeze

from . import stage
from .servers import Slapd, WebServer
from .stage import allows, declare, publish

BASE = "dc=example,dc=com"
PEOPLE, GROUPS = f"ou=people,{BASE}", f"ou=groups,{BASE}"


def entries():
    def person(name, uid):
        escaped = name.replace(",", "\\,")
        return (f"dn: cn={escaped},{PEOPLE}\nobjectClass: inetOrgPerson\ncn: {name}\nsn: x\nuid: {uid}\n"
                f"userPassword: {uid}-password\ndescription: ^shared\ndescription: ^{uid}-attribute$")

    def group(name, *members):
        lines = "".join(f"\nmember: {member}" for member in members)
        return f"dn: cn={name},{GROUPS}\nobjectClass: groupOfNames\ncn: {name}{lines}"

    units = [f"dn: {dn}\nobjectClass: organizationalUnit\nou: {dn[3:dn.index(',')]}"
             for dn in (PEOPLE, GROUPS, f"ou=vhosts,{BASE}", f"ou=/,ou=vhosts,{BASE}")]
    return "\n\n".join([
        f"dn: {BASE}\nobjectClass: dcObject\nobjectClass: organization\no: example\ndc: example", *units,
        person("ann", "ann"), person("bob", "bob"), person("Lee, Bo", "lee"), person("service", "service"),
        group("admins", f"cn=ann,{PEOPLE}"), group("team", f"cn=bob,{PEOPLE}", f"cn=company,{GROUPS}"),
        group("department", f"cn=team,{GROUPS}"), group("company", f"cn=department,{GROUPS}")]) + "\n"


QUERIES = f"""[{{rabbitmq_auth_backend_ldap, [
  {{group_lookup_base, "{GROUPS}"}},
  {{vhost_access_query, {{exists, "ou=${{vhost}},ou=vhosts,{BASE}"}}}},
  {{resource_access_query, {{for, [
    {{resource, exchange, {{'not', {{equals, "${{name}}", "amq.fanout"}}}}}},
    {{permission, configure, {{'or', [
      {{in_group, "cn=admins,{GROUPS}"}},
      {{match, {{string, "${{name}}"}}, {{string, "^${{username}}-own"}}}},
      {{match, {{string, "${{name}}"}}, {{attribute, "${{user_dn}}", "description"}}}},
      {{'and', [{{equals, "${{name}}", "nested"}}, {{in_group_nested, "cn=company,{GROUPS}"}}]}}]}}}}]}}}},
  {{topic_access_query, {{match, {{string, "${{routing_key}}"}}, {{string, "^open"}}}}}},
  {{tag_queries, [{{administrator, {{in_group, "cn=admins,{GROUPS}"}}}}, {{management, {{constant, true}}}}]}}]}}]."""
BY_PATTERN = f"auth_ldap.user_dn_pattern = cn=${{username}},{PEOPLE}"
BY_LOOKUP = ("auth_ldap.dn_lookup_attribute = uid", f"auth_ldap.dn_lookup_base = {PEOPLE}")
ADMINS = f'auth_ldap.queries.tags = [{{administrator, {{in_group, "cn=admins,{GROUPS}"}}}}]'


def account(key):
    return f"auth_ldap.{key}.user_dn = cn=service,{PEOPLE}", f"auth_ldap.{key}.password = service-password"


@functools.cache
def slapd():
    return SHARED.enter_context(Slapd(entries()))


def settings(port=None):
    return ("auth_backends.1 = ldap", "auth_backends.2 = internal", "auth_ldap.servers.2 = 127.0.0.1",
            f"auth_ldap.port = {port or slapd().port}")


@functools.cache
def shared():
    node = SHARED.enter_context(stage.node(*settings(), BY_PATTERN, "auth_ldap.log = true", advanced=QUERIES))
    node.api("PUT", "/vhosts/other")
    return node


@check("a bind checks the password, which must not be empty")
def binds():
    logins = (("ann", "ann-password"), ("Lee, Bo", "lee-password"), ("guest", "guest"), ("ann", "wrong"), ("ann", ""),
              ("nobody", ""), ("nobody", "x"), ("*", "ann-password"), (f"ann,{PEOPLE}", "ann-password"))
    expect([shared().admits(*login) for login in logins], [True] * 3 + [False] * 6)
    expect(shared().api("GET", "/whoami", login=("ann", ""))[0], 401)
    assert "-password" not in shared().log.read_text()


@check("the queries of advanced.config decide on vhosts, resources, topics and tags")
def queries():
    node = shared()
    expect(node.admits("ann", "ann-password", "other"), False)
    names = ("any", "bob-own", "shared.q", "bob-attribute", "nested")
    for user, uid, wanted in (("ann", "ann", [True] * 5), ("bob", "bob", [False, True, True, True, True]),
                              ("Lee, Bo", "lee", [False, False, True, False, False])):
        with node.connect(user, f"{uid}-password") as connection:
            expect([allows(connection, declare(name)) for name in names], wanted)
    with node.connect("bob", "bob-password") as connection:
        expect([allows(connection, each) for each in (
            publish("amq.topic", "open.1"), publish("amq.topic", "closed"), publish("amq.fanout"),
            lambda channel: channel.basic_get("bob-own"))], [True, False, False, False])
    expect([node.api("GET", "/whoami", login=(name, f"{name}-password"))[1]["tags"] for name in ("ann", "bob")],
           [["administrator", "management"], ["management"]])


@check("explain_login names the part of the query that decides")
def explained():
    rows = shared().explain("ann", "ann-password", "--queue", "q", "--permission", "configure")
    expect(rows[-1][2:],
           ("allowed", f"for permission configure: 'cn=ann,{PEOPLE}' is in the group 'cn=admins,{GROUPS}'"))


@check("an account looks the user up and runs the queries, and a name cannot widen the search")
def looks_up_first():
    with stage.node(*settings(), *BY_LOOKUP, *account("dn_lookup_bind"), *account("other_bind"), ADMINS) as node:
        expect([node.admits(name, "lee-password") for name in ("lee", "le*", "lee)(uid=*", "ann")],
               [True, False, False, False])
        expect([node.api("GET", "/users", login=(name, f"{name}-password"))[0] for name in ("ann", "bob")], [200, 401])


@check("a user who has bound by one pattern is looked up by another")
def looks_up_later():
    with stage.node(*settings(), *BY_LOOKUP, f"auth_ldap.user_bind_pattern = cn=${{ad_user}},{PEOPLE}",
                    "auth_ldap.user_dn_pattern = ${ad_user}", ADMINS) as node:
        expect(node.api("GET", "/whoami", login=("EXAMPLE\\ann", "ann-password"))[1]["tags"], ["administrator"])


@check("TLS and StartTLS verify the server's certificate and name")
def tls():
    for mode, port in (("use_ssl", slapd().tls_port), ("use_starttls", slapd().port)):
        for host, authority, verify, wanted in (
                ("ldap.example", "ca", "verify_peer", True), ("ldap.example", "stranger", "verify_peer", False),
                ("other.example", "ca", "verify_peer", False), ("other.example", "stranger", "verify_none", True)):
            with stage.node(*settings(port), BY_PATTERN, f"auth_ldap.{mode} = true",
                            f"auth_ldap.ssl_options.verify = {verify}", f"auth_ldap.ssl_options.sni = {host}",
                            f"auth_ldap.ssl_options.cacertfile = {stage.folder()}/{authority}.pem") as node:
                assert node.admits("ann", "ann-password") == wanted, (
                    mode, host, authority, node.log.read_text()[-600:])


@check("the next server is tried when one is down or silent, also in a TLS handshake")
def several_servers():
    with socket.create_server(("127.0.0.3", slapd().tls_port)), stage.node(
            *settings(slapd().tls_port), "auth_ldap.servers.0 = 127.0.0.2", "auth_ldap.servers.1 = 127.0.0.3",
            BY_PATTERN, "auth_ldap.timeout = 2000", "auth_ldap.use_ssl = true",
            f"auth_ldap.ssl_options.cacertfile = {stage.folder()}/ca.pem") as node:
        assert node.admits("ann", "ann-password")


@check("a server that hangs allows nothing, not even by a negation, and works again after a restart")
def hanging():
    server = Slapd(entries())
    outsiders = f"""auth_ldap.queries.resource_access = {{'not', {{in_group, "cn=admins,{GROUPS}"}}}}"""
    with stage.node(*settings(server.port), BY_PATTERN, "auth_ldap.timeout = 1000", outsiders) as node:
        with server:
            connection = node.connect("bob", "bob-password")
            freeze(server.process)
            expect([allows(connection, declare("q")), node.admits("bob", "bob-password"),
                    node.admits("guest", "guest")], [False, False, True])
            assert "no answer in time" in node.api("GET", "/coney/login/backends")[1][0]["last_error"]
        for _ in range(2):  # The second time, the pool has a connection that the server has closed.
            with server:
                assert allows(connection, declare("q"))


@check("a query that is not understood stops the start")
def unknown_query():
    for query in ("{in_groups, \"cn=a\"}", "{constant, yes}", "{match, \"a\", \"(\"}", "{'and', [true]}", "{constant,"):
        assert "auth_ldap.queries.vhost_access" in stage.refusal_to_start(
            *settings(), f"auth_ldap.queries.vhost_access = {query}"), query
    for terms in ("{resource_access_query, allow_all}", "{vhost_acess_query, {constant, false}}"):
        advanced = f"[{{rabbitmq_auth_backend_ldap, [{terms}]}}]."
        assert "auth_ldap." in stage.refusal_to_start(*settings(), advanced=advanced)


@check("of a list of authz backends, each has to allow an operation")
def several_authorizers():
    terms = """[{rabbit, [{auth_backends, [{rabbit_auth_backend_ldap,
        [rabbit_auth_backend_http, rabbit_auth_backend_internal, rabbit_auth_backend_ldap]}]}]},
        {rabbitmq_auth_backend_ldap, [{resource_access_query, {'not', {equals, "${name}", "q.ldap"}}}]}]."""
    with WebServer(lambda request: "deny" if request.fields.get("name") == "q.http" else "allow") as server, stage.node(
            *settings(), BY_PATTERN, ADMINS, *server.backend_settings(), advanced=terms) as node:
        node.ctl("add_user", "ann", "unused")
        node.ctl("set_permissions", "ann", "^q", ".*", ".*")
        node.ctl("set_topic_permissions", "ann", "amq.topic", "^open", ".*")
        assert not node.admits("bob", "bob-password")
        names, login = ("q", "q.ldap", "q.http", "internal"), ("ann", "ann-password")
        with node.connect(*login) as connection:
            expect([allows(connection, declare(name)) for name in names], [True, False, False, False])
            expect([allows(connection, publish("amq.topic", key)) for key in ("open", "shut")], [True, False])
        expect(server.take()[-1].fields["tags"], "administrator")
        expect([node.api("PUT", f"/queues/%2F/{name}", {"durable": True}, login)[0] for name in names],
               [204, 401, 401, 401])


@check("only the listed cipher suites are offered to the directory")
def ciphers():
    for suite, wanted in (("ECDHE-RSA-AES256-GCM-SHA384", True), ("ECDHE-ECDSA-AES256-GCM-SHA384", False)):
        terms = f"""[{{rabbitmq_auth_backend_ldap, [{{use_ssl, true}},
            {{ssl_options, [{{verify, verify_none}}, {{versions, ['tlsv1.2']}}, {{ciphers, ["{suite}"]}}]}}]}}]."""
        with stage.node(*settings(slapd().tls_port), BY_PATTERN, advanced=terms) as node:
            expect(node.admits("ann", "ann-password"), wanted)
