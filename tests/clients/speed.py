"""Benchmarks real etcd and `quorarium serve` with the same client, load.go.

usage: python3 tests/clients/speed.py QUORARIUM

Needs Debian's golang-go and golang-etcd-server-dev.
"""

import os
import subprocess
import sys
from pathlib import Path

import servers

if len(sys.argv) != 2:
    sys.exit(__doc__)
go = {**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode"}
for name, server in [("etcd", servers.real("etcd")), ("quorarium", servers.simulated("etcd", sys.argv[1]))]:
    print(name, flush=True)
    with server:
        subprocess.check_call(["go", "run", Path(__file__).with_name("load.go")], env=go)
