"""The seeds of the fuzzer stomp_connection, which make_seeds.py writes. See harness/stomp_dialect.cc."""
from collections.abc import Iterator

NO_LOGIN, VERSION_12, VERSION_11, VERSION_10 = 0, 1, 5, 9
PAUSE = "|"


def client(flags: int, *frames: str) -> bytes:
    """A bar stands for a line end."""
    script = "".join(each if each == PAUSE else each + "\0" for each in frames)
    return bytes([flags, 0]) + script.replace("|", "\n").encode()


def conversations() -> Iterator[tuple[str, bytes]]:
    send = "SEND|destination:/queue/q|persistent:true|priority:1|receipt:r||m"
    yield "login", client(NO_LOGIN, "CONNECT|accept-version:1.1,1.2|heart-beat:0,1000|host:/|login:guest|"
                          "passcode:guest||", send, "DISCONNECT|receipt:d||")
    yield "old", client(NO_LOGIN, "STOMP\r|login: guest\r|passcode: guest\r|\r|", "SUBSCRIBE|destination: q||",
                        "SEND|destination:q|k:\\t||")
    yield "queue", client(VERSION_12, "SUBSCRIBE|destination:/queue/q|id:1|ack:client|prefetch-count:2||",
                          send, send, send, PAUSE, "ACK|id:T_1@@session@@1||",
                          "NACK|id:T_1@@session@@2|requeue:false||", "UNSUBSCRIBE|id:1||", "DISCONNECT|receipt:d||")
    yield "individual", client(VERSION_11, "SUBSCRIBE|destination:/queue/q|id:1|ack:client-individual||", send, send,
                               PAUSE, "ACK|message-id:T_1@@session@@2|receipt:a||", "NACK|message-id:T_1@@session@@1||")
    yield "topic", client(VERSION_12, "SUBSCRIBE|destination:/topic/a.#|id:1|durable:true|auto-delete:false||",
                          "SEND|destination:/exchange/amq.topic/a.b%2F|a\\cb:\\n|content-length:2||\0ü", PAUSE,
                          "UNSUBSCRIBE|id:1|durable:true||")
    yield "transaction", client(VERSION_12, "SUBSCRIBE|destination:/queue/q|id:1|ack:client||", send, PAUSE,
                                "BEGIN|transaction:t||", "SEND|destination:/queue/q|transaction:t||m",
                                "ACK|id:T_1@@session@@1|transaction:t||", "BEGIN|transaction:u||",
                                "COMMIT|transaction:t|receipt:c||", "ABORT|transaction:u||")
    yield "reply", client(VERSION_12, "SEND|destination:/amq/queue/far|reply-to:/temp-queue/r|correlation-id:1|"
                          "expiration:9000|user-id:guest|timestamp:7||", PAUSE,
                          "SUBSCRIBE|destination:/reply-queue/none|id:1|x-priority:1||")
    yield "arguments", client(VERSION_10, "SUBSCRIBE|destination:/exchange/far|x-queue-name:n|x-max-length:5|"
                              "x-message-ttl:9000|x-dead-letter-exchange:far|exclusive:true||",
                              "SEND|destination:/exchange/far|content-type:text/plain||m", PAUSE)
    for kind, more in (("quorum", ""), ("stream", "x-stream-offset:offset=0|x-stream-filter:red|")):
        queue = f"destination:/queue/s|x-queue-type:{kind}|"
        yield kind, client(VERSION_12, f"SEND|{queue}x-stream-filter-value:red|receipt:r||m",
                           f"SUBSCRIBE|{queue}id:1|ack:client|prefetch-count:1|{more}|", PAUSE,
                           "ACK|id:T_1@@session@@1||")
