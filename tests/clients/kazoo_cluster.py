"""A pytest plugin that makes kazoo's tests use the running server instead of starting an ensemble."""

from types import SimpleNamespace

from kazoo.testing import harness


class Cluster(list):
    def terminate(self):
        pass

    def get_logs(self):
        return []


harness.get_global_cluster = lambda: Cluster([SimpleNamespace(address="127.0.0.1:2181", running=True)])
