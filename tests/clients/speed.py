"""Benchmarks real etcd and `quorarium serve` with the same client.

usage: python3 tests/clients/speed.py QUORARIUM [--memory | --stand-in]

load.go measures speed. With --memory, soak.go measures memory under steady load. With --stand-in, the
stand-in replaces `serve`. Needs Linux, and Debian's golang-go and golang-etcd-server-dev.
"""

import os
import subprocess
import sys
from pathlib import Path

import servers

if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--memory"], ["--stand-in"]):
    sys.exit(__doc__)
client = Path(__file__).with_name("soak.go" if "--memory" in sys.argv else "load.go")
go = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"}
ours = [("quorarium", servers.simulated("etcd", sys.argv[1]))]
if "--stand-in" in sys.argv:
    recorded = servers.stand_in(sys.argv[1], "QUORARIUM_NODES=3", "QUORARIUM_RECORD=run.scn")
    ours = [("one server", servers.stand_in(sys.argv[1])), ("three servers and a recording", recorded)]
for name, server in [("etcd", servers.real("etcd")), *ours]:
    print(name, flush=True)
    with server as process:
        subprocess.check_call(["go", "run", client, str(process.pid)], env=go)
