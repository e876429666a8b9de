"""kazoo against `quorarium serve --zookeeper --client worker`; the arguments are the two addresses."""

import http.client
import queue
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, RolledBackError

PATIENCE_S = 60
USUAL, WORKER = sys.argv[1:]


def cluster(line):
    hand = http.client.HTTPConnection("127.0.0.1", int(USUAL.split(":")[1]) - 1)
    hand.request("POST", "/do", line)
    answer = hand.getresponse()
    assert answer.status == 200, (line, answer.read())


def connect(address):
    client, states = KazooClient(address, timeout=40), queue.Queue()
    client.start(PATIENCE_S)
    client.add_listener(states.put)
    return client, states


def wait_for(values, wanted):
    while values.get(timeout=PATIENCE_S) != wanted:
        pass


def session_lock_and_watch_outlive_a_crash():
    client, states = connect(USUAL)
    session, values = client.client_id, queue.Queue()
    client.create("/config", b"\xff\x00")
    client.DataWatch("/config", lambda data, stat: values.put(data))
    lock = client.Lock("/lock", "me")
    assert lock.acquire(timeout=PATIENCE_S)
    cluster("crash n1")
    cluster("restart n1")
    wait_for(states, "CONNECTED")
    assert (client.client_id, lock.contenders()) == (session, ["me"])
    assert client.get("/config")[0] == b"\xff\x00"
    cluster("set /config new")
    wait_for(values, b"new")
    client.stop()


def a_transaction_that_failed_leaves_nothing_after_a_kill():
    client, states = connect(USUAL)
    transaction = client.transaction()
    transaction.create("/half")
    transaction.check("/config", 99)
    assert [type(result) for result in transaction.commit()] == [RolledBackError, BadVersionError]
    cluster("kill n1")
    cluster("restart n1")
    wait_for(states, "CONNECTED")
    assert client.exists("/half") is None
    client.stop()


def a_session_expires_while_its_client_is_cut_off():
    client, states = connect(WORKER)
    client.create("/worker", ephemeral=True)
    cluster("isolate client worker")
    cluster("jump n1 +60s")
    cluster("heal")
    wait_for(states, "LOST")
    wait_for(states, "CONNECTED")
    assert client.exists("/worker") is None
    client.stop()


session_lock_and_watch_outlive_a_crash()
a_transaction_that_failed_leaves_nothing_after_a_kill()
a_session_expires_while_its_client_is_cut_off()
