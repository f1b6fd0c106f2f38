"""The seeds of the fuzzers filter and amqp10_management, which make_seeds.py writes."""
from amqp10_connection_seeds import PROPERTIES, VALUE, described, encode, symbol


def filters():
    def named(descriptor, value):
        return b"\0" + symbol(descriptor) + encode(value)

    yield "logic", b"NOT (b AND z IS NULL) OR s IN ('a', \"b\", 0xFF) AND [s] <> p.subject"
    yield "arithmetic", b"-n % -1 + f * 1.5E+8 / (h.priority - 4) >= UTC()"
    yield "like", "s LIKE '%_ñ%!%_' ESCAPE '!' AND x NOT LIKE 'a%b'".encode()
    yield "selector", b"n not between 0x1FL and .5e3f or JMSMessageID like 'ID:%' and \"b\""
    yield "stream", encode({symbol("o"): named("rabbitmq:stream-offset-spec", "first"),
                            symbol("f"): named("rabbitmq:stream-filter", ["a", "b"]),
                            symbol("sql-filter"): named("amqp:sql-filter", "b")})
    yield "properties", encode({symbol("p"): named("amqp:properties-filter", {symbol("subject"): "&p:or"}),
                                symbol("a"): named("amqp:application-properties-filter", {"z": None, "n": 1})})
    yield "expression", named("amqp:sql-filter", "n < 0") + named("amqp:properties-filter", {symbol("to"): "&&"})


def management_requests():
    def request(method, target, body=None):
        return described(PROPERTIES, ["id", None, target, method, "$me"]) + described(VALUE, body)

    arguments = {"x-match": "all", "list": [1, {"a": None}]}
    yield "queue", request("PUT", "/queues/a%20b", {"exclusive": True, "arguments": arguments})
    yield "exchange", request("PUT", "/exchanges/x", {"type": "topic", "internal": False})
    yield "bind", request("POST", "/bindings",
                          {"source": "x", "destination_queue": "q", "binding_key": "a.*", "arguments": arguments})
    yield "find", request("GET", "/bindings?src=x&dste=y&key=a+%2A")
    yield "unbind", request("DELETE", "/bindings/src=x;dstq=q;key=%C3%A9;args=4NhnYw")
