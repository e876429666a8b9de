"""kazoo against `quorarium serve` with three ZooKeeper servers; the arguments are their addresses."""

import http.client
import queue
import socket
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError

PATIENCE_S = 60
SERVERS = sys.argv[1:]


def cluster(line):
    hand = http.client.HTTPConnection("127.0.0.1", int(SERVERS[0].split(":")[1]) - 1)
    hand.request("POST", "/do", line)
    answer = hand.getresponse()
    assert answer.status == 200, (line, answer.read())


def modes():
    def mode(server):
        with socket.create_connection(server.split(":"), PATIENCE_S) as connection:
            connection.sendall(b"srvr")
            return connection.makefile().read().split("Mode: ")[1].split()[0]

    return [mode(server) for server in SERVERS]


def connect(servers):
    client, states = KazooClient(",".join(servers), timeout=30, randomize_hosts=False), queue.Queue()
    client.start(PATIENCE_S)
    client.add_listener(states.put)
    return client, states


def a_session_and_its_node_outlive_the_leader():
    leader = modes().index("leader")
    client, states = connect([SERVERS[leader - 1], SERVERS[leader - 2]])
    session = client.client_id
    client.create("/me", b"here", ephemeral=True)
    cluster("crash leader")
    assert [states.get(timeout=PATIENCE_S), states.get(timeout=PATIENCE_S)] == ["SUSPENDED", "CONNECTED"]
    assert client.client_id == session
    client.create("/after")
    cluster("restart all")
    assert sorted(modes()) == ["follower", "follower", "leader"] and modes()[leader] == "follower"
    other, _ = connect([SERVERS[leader]])
    assert other.exists("/after") and other.get("/me")[1].ephemeralOwner == session[0]
    client.stop()
    other.sync("/")
    assert other.exists("/me") is None
    other.stop()


def a_client_removes_a_server():
    follower = modes().index("follower")
    client, _ = connect([SERVERS[follower - 1]])
    leaving = str(follower + 1)
    try:
        client.reconfig(None, leaving, None, from_config=1)
        raise AssertionError("that was not the version")
    except BadVersionError:
        pass
    members, _ = client.reconfig(None, leaving, None)
    assert members.count(b"server.") == 2 and f"server.{leaving}=".encode() not in members, members
    client.stop()


a_session_and_its_node_outlive_the_leader()
a_client_removes_a_server()
