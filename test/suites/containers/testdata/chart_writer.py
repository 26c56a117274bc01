"""Commits a new property to the table chart.commits several times a second, each on a new connection and without a retry.

"write" does that while the file "writing" exists, and logs each outcome. "check" fails if an acknowledged commit is missing.
"""

import http.client
import json
import os
import ssl
import sys
import time
import urllib.request
from pathlib import Path
from typing import Any

CONTEXT = ssl.create_default_context()
ACKNOWLEDGED = Path("acknowledged")


def call(path: str, body: object = None, timeout: float = 60) -> Any:
    headers = {"Authorization": "Bearer " + os.environ["FLOEBERG_KEY"], "Content-Type": "application/json"}
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(os.environ["FLOEBERG_ADDR"] + path, data, headers)
    with urllib.request.urlopen(request, timeout=timeout, context=CONTEXT) as response:
        return json.load(response)


def write(table: str) -> None:
    attempts = 0
    failures: list[float] = []
    with ACKNOWLEDGED.open("a", buffering=1) as log:
        while Path("writing").exists():
            attempts += 1
            name = str(time.time_ns())
            try:
                call(table, {"requirements": [], "updates": [{"action": "set-properties", "updates": {name: "x"}}]}, timeout=5)
                print(name, file=log)
            except (OSError, http.client.HTTPException) as error:
                failures.append(time.monotonic())
                print(time.strftime("%X"), error, flush=True)
            time.sleep(0.25)
    seconds = failures[-1] - failures[0] if failures else 0
    print(f"{len(failures)} of {attempts} commits failed, within {seconds:.0f} s")


def check(table: str) -> None:
    names = set(ACKNOWLEDGED.read_text().split())
    lost = names - set(call(table)["metadata"]["properties"])
    assert names and not lost, f"lost commits: {sorted(lost)}"
    print(f"all {len(names)} acknowledged commits are there")


config = call("/v1/config?warehouse=default")
prefix = (config["defaults"] | config["overrides"])["prefix"]
{"write": write, "check": check}[sys.argv[1]](f"/v1/{prefix}/namespaces/chart/tables/commits")
