"""Compares the server's planning with that of clients: the rows that engines get, and the files in plans.

usage: job.py CONFIG

CONFIG is a JSON file: "session" has the arguments for session.py, "uri" and "token" are the catalog's
address and key. Spark runs "statements" drawn statements on tables from "seed" on; with "only_statements",
that is all. "tables" and "step" are for looking into a fault in the files: they select tables by name, and
each how many-th scan is planned.
"""

import json
import random
import sys
import time
from collections import Counter
from functools import partial

import engines
import scenarios
import twins
from comparison import Comparison
from planners import Java, PyIceberg, Server, paths
from scans import drawn, each_column
from session import start
from tables import Table

# Of the files that both planners could find, so many may be found by one side only.
_MAX_DIFFERENT = 0.03


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    spark = start(**config["session"])
    at = config["uri"], config["token"]
    engines.connect(spark, *at)
    began = time.monotonic()
    faults = twins.compare(spark, config["seed"], config["statements"])
    print(f"statements: {time.monotonic() - began:.1f} s", flush=True)
    if not config.get("only_statements"):
        engines.rewrite_large_file(spark)
        engines.read_with_pyiceberg(spark, *at)
        faults += compare_files(spark, config)
    if faults:
        sys.exit("\n".join(faults[:20]))


def compare_files(spark, config: dict) -> list[str]:
    """Plans scans on the server, with Iceberg's Java library and with PyIceberg, also of tables that Spark can't write."""
    at = config["uri"], config["token"]
    server, java, asking, pyiceberg = Server(*at), Java(spark, *at, "client"), Java(spark, *at, "server"), PyIceberg(*at)
    faults: list[str] = []
    files: Counter[str] = Counter()
    for scenario in scenarios.ALL:
        name = scenario.__name__
        if "tables" in config and name not in config["tables"]:
            continue
        began = time.monotonic()
        rng = random.Random(name)
        table, scans = scenario(partial(Table, spark._jvm, java.catalog, f"planning.{name}", rng=rng))
        scans += (each_column(table) + drawn(table, rng, 60))[:: config.get("step", 6)]
        plans = Comparison(table)
        for i, scan in enumerate(scans):
            ours, residuals = server.plan(table.name, scan)
            plans.check("Java", scan, java.plan(table.name, scan), ours)
            # Java's client gets no plans of tables with row lineage.
            if i % 4 == 0 and not scan.between and name != "vectors":
                plans.check("Java's client", scan, asking.plan(table.name, scan), ours)
            if scan.between or scan.snapshot:
                continue
            plans.check_residuals(scan, residuals)
            # PyIceberg does not know equality deletes.
            if name != "deletes" and (found := pyiceberg.plan(table.name, scan)):
                plans.check("PyIceberg", scan, found, paths(ours))
        print(f"{name}: {len(scans)} scans in {time.monotonic() - began:.1f} s, {len(plans.faults)} faults", flush=True)
        faults += plans.faults
        files += plans.files
    print(f"files: {dict(files)}", flush=True)
    for side in ("only Java", "not Java"):
        if files[side] > _MAX_DIFFERENT * files["both"]:
            faults.append(f"too many differences: {files}")
    return faults


if __name__ == "__main__":
    main()
