"""What brokers answer differently on purpose. Each entry says why, and takes it out of an answer."""


def _headers(answer):
    return answer.get("properties", {}).get("headers", {})


def _time_of_death(answer):
    for death in _headers(answer).get("x-death", []):
        del death["time"]


def _last_death(answer):
    for part in ("queue", "reason", "exchange"):
        _headers(answer).pop(f"x-last-death-{part}", None)


def _redelivered_letter(answer):
    if "x-death" in _headers(answer):
        answer.pop("redelivered", None)


def _copies_of_letter(answer):
    if "x-death" in _headers(answer):
        _headers(answer).pop("CC", None)


# Kinds of brokers (none: all), reason, what is done about it.
DIFFERENCES = (
    ((), "a dead letter has the second in which it died", _time_of_death),
    (("rabbitmq-3",), "x-last-death-* came with RabbitMQ 3.13", _last_death),
    (("rabbitmq-3",), "with RabbitMQ 4.3 a dead letter may keep its mark as redelivered", _redelivered_letter),
    (("rabbitmq-3",), "with RabbitMQ 4.3 a dead letter with a new routing key keeps the header CC", _copies_of_letter),
)


def _sort_cancellations(answers):
    """No broker promises an order in which it cancels the consumers of a deleted queue."""
    places = [at for at, answer in enumerate(answers) if answer["name"] == "basic.cancel"]
    ordered = sorted((answers[at] for at in places),
                     key=lambda cancel: (cancel["connection"], cancel["channel"], cancel["consumer_tag"]))
    for at, cancel in zip(places, ordered, strict=True):
        answers[at] = cancel


def is_order_of_requeue(steps, one, other):
    """Coney restores the order of all messages that one step requeues. RabbitMQ requeues those of each consumer, and
    those of basic.get, in turn, and may deliver in between. The programs cannot be compared after that."""
    last = steps[-1]
    if last.method not in ("basic.recover", "basic.nack", "tx.commit"):
        return False
    holders = {step.fields.get("consumer_tag") for step in steps if step.method in ("basic.get", "basic.consume")
               and (step.connection, step.channel) == (last.connection, last.channel)}

    def without_redeliveries(answers):
        return [None if answer.get("redelivered") else answer for answer in answers]

    is_reordered = [answer.get("body") for answer in one] != [answer.get("body") for answer in other]
    return len(holders) > 1 and is_reordered and without_redeliveries(one) == without_redeliveries(other)


def comparable(answers, kinds):
    _sort_cancellations(answers)
    for those, _, take_out in DIFFERENCES:
        for answer in answers if not those or set(those) & set(kinds) else ():
            take_out(answer)
    return answers
