"""Prints the tree of a server as JSON, one line a node, without what is below /zookeeper."""

import json
import sys

from kazoo.client import KazooClient

client = KazooClient(sys.argv[1], timeout=30)
client.start(60)
client.sync("/")


def show(path):
    data, stat = client.get(path)
    data = data or b""
    print(json.dumps({"path": path, "data": data.decode("latin-1"), "data_length": len(data), **stat._asdict()}))
    for name in client.get_children(path):
        show(f"{path}/{name}")


for name in set(client.get_children("/")) - {"zookeeper"}:
    show(f"/{name}")
client.stop()
