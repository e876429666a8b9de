"""Runs a seed search on a Ray cluster and stops at the first failing seed.

    python ray_hunt.py restless.scn 1 100001

The seed range excludes its end. Every worker needs `quorarium` on its PATH. Each finished shard writes a file to the
current directory. Combine the files with `quorarium hunt --merge *.json`.
"""

import pathlib
import subprocess
import sys

import ray

scenario, first, last = pathlib.Path(sys.argv[1]).read_text(), int(sys.argv[2]), int(sys.argv[3])
SHARD = 500


@ray.remote(max_retries=5)  # retries the shard if its worker is lost
def hunt(seeds):
    pathlib.Path("hunt.scn").write_text(scenario)
    command = ["quorarium", "hunt", "hunt.scn", "--seeds", seeds, "--jobs", "1", "--stop-at-first", "--json"]
    ended = subprocess.run(command, capture_output=True, text=True)
    if ended.returncode > 1:
        raise RuntimeError(ended.stderr)
    return seeds, ended.stdout, ended.returncode == 1


ray.init()
waiting = [hunt.remote(f"{seed}..{min(seed + SHARD, last)}") for seed in range(first, last, SHARD)]
while waiting:
    (ended,), waiting = ray.wait(waiting)
    seeds, output, has_failed = ray.get(ended)
    pathlib.Path(f"{seeds}.json").write_text(output)
    if has_failed:
        break  # exiting cancels the remaining shards
