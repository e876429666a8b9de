"""Runs the test suites of public clients against a real server and against `quorarium serve`.

usage: python3 tests/clients/suites.py QUORARIUM [SUITE]...

Sources and logs are kept in target/clients. Exit code 1 if a test passes only against the real server.
"""

import os
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

import servers

HERE = Path(__file__).resolve().parent
WORK = HERE.parents[1] / "target/clients"


class Suite(NamedTuple):
    engine: str
    version: str
    needs: str
    arguments: str
    # Tests that stop processes, connect elsewhere, or need TLS or an ensemble.
    left_out: str = ""


KAZOO = "barrier cache client connection counter election lease lock partitioner party queue watchers"
SUITES = {
    "kazoo": Suite(
        "zookeeper",
        "2.11.0",
        "objgraph pyjks pyopenssl",
        "-p kazoo_cluster " + " ".join(f"kazoo/tests/test_{name}.py" for name in KAZOO.split()),
        "TestClientConstructor TestSSLClient TestReconfig TestReadOnlyMode update_host_list request_queuing",
    ),
    "aiozk": Suite(
        "zookeeper",
        "0.32.0",
        "pytest-asyncio",
        "-o addopts= --asyncio-mode=auto aiozk/test",
        "test_connection.py test_session.py",
    ),
    "etcd3": Suite("etcd", "0.12.0", "protobuf<3.21 tenacity<7 hypothesis<6 mock", "tests", "serializable"),
    "aetcd": Suite("etcd", "1.0.0", "pytest-asyncio pytest-cov pytest-mock", "tests/integration", "serializable"),
    "etcd3gw": Suite("etcd", "2.8.0", "oslotest", "etcd3gw/tests/test_etcd3gw.py"),
}


def install(name, suite):
    """Gives the folder with the suite's source, which has a virtual environment of its own."""
    source, release = WORK / f"{name}-{suite.version}", f"{name}=={suite.version}"
    if not (source / "PKG-INFO").exists():
        pip = source / "venv/bin/pip"
        subprocess.check_call([sys.executable, "-m", "venv", source / "venv"])
        subprocess.check_call([pip, "install", "-q", release, "pytest", "pytest-timeout", *suite.needs.split()])
        subprocess.check_call([pip, "download", "-q", "--no-deps", "--no-binary", name, "-d", WORK, release])
        subprocess.check_call(["tar", "-xf", f"{source}.tar.gz", "-C", WORK])
    return source


def run(source, suite, side, server):
    """Gives for each test that ran whether it passed."""
    chosen = " and ".join(f"not {word}" for word in suite.left_out.split())
    report = source / f"{side}.xml"
    report.unlink(missing_ok=True)
    pytest = [source / "venv/bin/python", "-B", "-m", "pytest", "--timeout=120", f"--junitxml={report}", "-k", chosen]
    # Nothing else of the environment, which may name other servers.
    variables = {"PATH": os.environ["PATH"], "PYTHONPATH": HERE, "ZK_HOST": "127.0.0.1", "TEST_ETCD_VERSION": "v3.4.23"}
    with server, open(source / f"{side}.log", "w") as log:
        subprocess.call(pytest + suite.arguments.split(), cwd=source, env=variables, stdout=log, stderr=log)
    if not report.exists():
        sys.exit(f"pytest did not start: see {log.name}")
    cases = [case for case in ElementTree.parse(report).iter("testcase") if case.find("skipped") is None]
    return {f"{case.get('classname')}.{case.get('name')}": not {"failure", "error"} & {part.tag for part in case} for case in cases}


def compare(name, quorarium):
    suite = SUITES[name]
    source = install(name, suite)
    real = run(source, suite, "real", servers.real(suite.engine))
    ours = run(source, suite, "ours", servers.simulated(suite.engine, quorarium))
    print(f"{source.name}: of {len(real)} tests {sum(real.values())} pass with the real server, {sum(ours.values())} with ours")
    if suite.engine == "zookeeper":
        # The first server is a follower.
        three = run(source, suite, "ensemble", servers.simulated(suite.engine, quorarium, nodes=3))
        print(f"  {sum(three.values())} with a follower of our ensemble")
        ours = {test: passed and three.get(test) for test, passed in ours.items()}
    missing = [test for test, passed in real.items() if passed and not ours.get(test)]
    for test in missing:
        print(f"  fails: {test}")
    return not missing


if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(SUITES):
    sys.exit(f"{__doc__}Suites: {', '.join(SUITES)}")
sys.exit(0 if all([compare(name, sys.argv[1]) for name in sys.argv[2:] or SUITES]) else 1)
