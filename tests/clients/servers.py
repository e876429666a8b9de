"""Context managers that run a new real or simulated server on its default port of 127.0.0.1."""

import contextlib
import socket
import subprocess
import tempfile
import time
from pathlib import Path

PORTS = {"etcd": 2379, "zookeeper": 2181}


def real(engine):
    """Runs Debian's server. Its files are in memory, so fsync takes no time."""
    if engine == "etcd":
        return running(engine, ["etcd"], "")
    main = "org.apache.zookeeper.server.ZooKeeperServerMain"
    settings = "dataDir=data clientPortAddress=127.0.0.1 clientPort=2181 tickTime=2000"
    settings += " admin.enableServer=false 4lw.commands.whitelist=*"
    command = ["java", "-cp", "/usr/share/java/zookeeper.jar", main, "settings"]
    return running(engine, command, settings.replace(" ", "\n"))


def simulated(engine, quorarium, nodes=1):
    """Servers whose disks and network take no time."""
    cluster = f"cluster {engine} nodes={nodes} latency=0s sync=0s\n"
    return running(engine, [Path(quorarium).resolve(), "serve", "settings"], cluster)


def stand_in(quorarium, *variables):
    """The stand-in with envtest's flag, and these `NAME=VALUE` variables."""
    return running("etcd", ["env", *variables, Path(quorarium).resolve(), "etcd", "--unsafe-no-fsync"], "")


def on_disk(*command):
    """An etcd server with its default flags, whose fsyncs wait for the host's disk."""
    return running("etcd", command, "", "/var/tmp")


@contextlib.contextmanager
def running(engine, command, settings, parent="/dev/shm"):
    address = ("127.0.0.1", PORTS[engine])
    # Fails if the port is taken: the suites delete every key that they find.
    socket.create_server(address).close()
    with tempfile.TemporaryDirectory(dir=parent) as folder:
        Path(folder, "settings").write_text(settings)
        quiet = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.DEVNULL)
        with subprocess.Popen(command, cwd=folder, **quiet) as server:
            try:
                wait_for(server, address)
                yield server
            finally:
                server.kill()


def wait_for(server, address):
    while server.poll() is None:
        with socket.socket() as probe:
            is_open = probe.connect_ex(address) == 0
        # Real servers open their port before they serve.
        time.sleep(2)
        if is_open:
            return
    raise SystemExit(f"{server.args} ended with {server.returncode}")
