"""Benchmarks real etcd and `quorarium serve` with the same client.

usage: python3 tests/clients/speed.py QUORARIUM [--memory | --stand-in | --fsync]

load.go measures speed. With --memory, soak.go measures memory under steady load. With --stand-in, the
stand-in replaces `serve`. With --fsync, etcd and the stand-in sync their files in /var/tmp. Needs
Linux, and Debian's golang-go and golang-etcd-server-dev.
"""

import os
import subprocess
import sys
from pathlib import Path

import servers

if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--memory"], ["--stand-in"], ["--fsync"]):
    sys.exit(__doc__)
client = Path(__file__).with_name("soak.go" if "--memory" in sys.argv else "load.go")
go = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"}
etcd = servers.real("etcd")
ours = [("quorarium", servers.simulated("etcd", sys.argv[1]))]
if "--stand-in" in sys.argv:
    recorded = servers.stand_in(sys.argv[1], "QUORARIUM_NODES=3", "QUORARIUM_RECORD=run.scn")
    ours = [("one server", servers.stand_in(sys.argv[1])), ("three servers and a recording", recorded)]
if "--fsync" in sys.argv:
    etcd = servers.on_disk("etcd")
    ours = [("stand-in", servers.on_disk(Path(sys.argv[1]).resolve(), "etcd"))]
for name, server in [("etcd", etcd), *ours]:
    print(name, flush=True)
    with server as process:
        subprocess.check_call(["go", "run", client, str(process.pid)], env=go)
