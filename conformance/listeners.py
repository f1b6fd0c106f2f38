"""The listeners that a suite may ask for, which Coney and RabbitMQ configure with the same keys."""

import dataclasses
from collections.abc import Iterable, Mapping


@dataclasses.dataclass(frozen=True)
class Listener:
    key: str     # sets its port
    plugin: str  # of RabbitMQ
    usual_port: int


# A listener with TLS also needs the settings of its certificates.
OF_PLUGINS = {
    "mqtt": Listener("mqtt.listeners.tcp.default", "rabbitmq_mqtt", 1883),
    "stomp": Listener("stomp.listeners.tcp.default", "rabbitmq_stomp", 61613),
    "web_mqtt": Listener("web_mqtt.tcp.port", "rabbitmq_web_mqtt", 15675),
    "web_stomp": Listener("web_stomp.tcp.port", "rabbitmq_web_stomp", 15674),
    "mqtt_tls": Listener("mqtt.listeners.ssl.default", "rabbitmq_mqtt", 8883),
    "stomp_tls": Listener("stomp.listeners.ssl.default", "rabbitmq_stomp", 61614),
    "web_mqtt_tls": Listener("web_mqtt.ssl.port", "rabbitmq_web_mqtt", 15676),
    "web_stomp_tls": Listener("web_stomp.ssl.port", "rabbitmq_web_stomp", 15673),
}
LISTENERS = OF_PLUGINS | {
    "amqp_tls": Listener("listeners.ssl.default", "rabbitmq_auth_mechanism_ssl", 5671),
    "stream": Listener("stream.listeners.tcp.default", "rabbitmq_stream", 5552),
    "stream_tls": Listener("stream.listeners.ssl.default", "rabbitmq_stream", 5551),
}
WITHOUT_TLS = ("mqtt", "stomp", "web_mqtt", "web_stomp")


def settings_of(ports: Mapping[str, int]) -> list[str]:
    return [f"{LISTENERS[name].key} = {port}" for name, port in ports.items()]


def plugins_of(names: Iterable[str]) -> list[str]:
    return sorted({LISTENERS[name].plugin for name in names})


def variable_of(name: str) -> str:
    """The environment variable that tells a suite the port, such as WEB_MQTT_PORT."""
    return f"{name.upper()}_PORT"
