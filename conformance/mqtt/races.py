"""Several connections claim one client id at once. Each race is repeated, because the timing decides its course."""

import contextlib

from conformance.checks import expect
from conformance.waiting import until

from . import packets
from .client import Closed
from .packets import V5, Kind
from .stage import LASTING, in_fresh_vhost

CLIENT_IDS = [f"client-{number}" for number in range(15)]
CLAIMANTS = range(5)


def connect(place, client_id, **options):
    return packets.connect(client_id, user=f"{place.vhost}:guest", password="guest", **options)


def is_accepted(client):
    with contextlib.suppress(Closed):
        client.connack = client.wait(Kind.CONNACK)
        return client.connack.code == 0
    return False


def is_open(client):
    try:
        client.ping()
    except Closed:
        return False
    return True


@contextlib.contextmanager
def race(place, openings):
    """Each connection sends its opening. Yields the one that stays, its number, and those of the accepted losers."""
    clients = [place.dial() for _ in openings]
    for client, opening in zip(clients, openings, strict=True):
        client.write(opening)
    accepted = list(filter(is_accepted, clients))
    until("the others to be closed", lambda: sum(map(is_open, accepted)) <= 1)
    [winner] = filter(is_open, accepted)
    yield winner, clients.index(winner), [clients.index(client) for client in accepted if client is not winner]
    winner.disconnect()
    for client in clients:
        client.drop()


@in_fresh_vhost("of several connections that claim a client id at once, one stays, with only its own subscription")
def subscriptions(place):
    for expiry in (0, 600):
        for client_id in CLIENT_IDS:
            topics = [f"{client_id}/{number}" for number in CLAIMANTS]
            greeting = connect(place, client_id, session_expiry=expiry)
            openings = [greeting + packets.subscribe(V5, {topic: 1}) for topic in topics]
            with race(place, openings) as (winner, number, _):
                winner.wait(Kind.SUBACK)
                for topic in topics:
                    winner.publish(topic, topic)
                expect(winner.rest_texts(), [topics[number]])


def check_wills(place, will_properties, **options):
    watcher, due, seen = place.connect("watcher").subscribe("will"), set(), set()
    for client_id in CLIENT_IDS:
        texts = [f"{client_id}/{number}" for number in CLAIMANTS]
        openings = [connect(place, client_id, will=packets.Will("will", text, properties=will_properties), **options)
                    for text in texts]
        with race(place, openings) as (_, _, losers):
            due.update(texts[number] for number in losers)
    while not due <= seen:
        seen.update(watcher.texts(1))
    expect(seen.union(watcher.rest_texts()), due)


@in_fresh_vhost("of the losers of such a race, those that were accepted have their wills published")
def wills(place):
    check_wills(place, {})


@in_fresh_vhost("so are delayed wills, because the winner's clean start ends their sessions")
def delayed_wills(place):
    check_wills(place, {"will_delay": 600}, session_expiry=600)


@in_fresh_vhost("a loser whose DISCONNECT has come with its CONNECT has no will")
def disconnects(place):
    watcher = place.connect("watcher").subscribe("will")
    for client_id in CLIENT_IDS:
        clients = [place.dial() for _ in CLAIMANTS]
        for client in clients:
            client.write(connect(place, client_id, will=packets.Will("will", "x")) + packets.framed(Kind.DISCONNECT))
        for client in clients:
            client.end()
    expect(watcher.rest_texts(), [])


@in_fresh_vhost("the winner is not told of a session that a loser's clean start has ended")
def wiped(place):
    for client_id in CLIENT_IDS:
        place.connect(client_id, **LASTING).subscribe(client_id).disconnect()
        openings = [connect(place, client_id)] + 2 * [connect(place, client_id, **LASTING)]
        with race(place, openings) as (winner, _, losers):
            winner.publish(client_id)
            is_subscribed = winner.rest_texts() == ["x"]
            has_new_session_of_loser = not is_subscribed and set(losers) - {0}
            assert winner.connack.session_present == is_subscribed or has_new_session_of_loser, winner.connack


@in_fresh_vhost("a message with QoS 2 that each connection of such a race repeats arrives once")
def exactly_once(place):
    watcher = place.connect("watcher").subscribe("t", 2)
    for client_id in CLIENT_IDS:
        opening = connect(place, client_id, **LASTING) + packets.publish(V5, "t", client_id, 2, 7, dup=True)
        with race(place, [opening] * len(CLAIMANTS)) as (winner, _, _):
            winner.wait(Kind.PUBREC)
            winner.release(7)
        expect(watcher.rest_texts(), [client_id])
