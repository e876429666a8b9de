"""Benchmarks real etcd and `quorarium serve` with the same client.

usage: python3 tests/clients/speed.py QUORARIUM [--memory]

load.go measures speed. With --memory, soak.go measures memory under steady load, on Linux.
Needs Debian's golang-go and golang-etcd-server-dev.
"""

import os
import subprocess
import sys
from pathlib import Path

import servers

if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--memory"]):
    sys.exit(__doc__)
client = Path(__file__).with_name("soak.go" if sys.argv[2:] else "load.go")
go = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"}
for name, server in [("etcd", servers.real("etcd")), ("quorarium", servers.simulated("etcd", sys.argv[1]))]:
    print(name, flush=True)
    with server as process:
        subprocess.check_call(["go", "run", client, str(process.pid)], env=go)
