"""A plugin for pytest: kazoo's tests use the server that runs, in place of an ensemble of their own."""

from types import SimpleNamespace

from kazoo.testing import harness


class Cluster(list):
    def terminate(self):
        pass

    def get_logs(self):
        return []


harness.get_global_cluster = lambda: Cluster([SimpleNamespace(address="127.0.0.1:2181", running=True)])
