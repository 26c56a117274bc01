"""Writes drawn tables and has the catalog maintain them with default settings. Spark, PyIceberg and DuckDB must then read by rule.py.

usage: job.py CONFIG

CONFIG is a JSON file: "session" has the arguments for session.py, "uri" and "token" lead to the catalog, and "program" is
the path of floeberg. "duckdb" is a Python with DuckDB, and "attach" attaches the catalog there. "tables" tables are drawn from
"seed" on, and the cases of cases.py come with the seed 1. The file "filters" names the tables of duckdb/small_files.py.
"types" and "absent" are regular expressions for the types that each_filter.py and absent.py try.
"""

import json
import os
import random
import re
import subprocess
import sys
import time
from collections import Counter
from itertools import chain, product

from absent import tables_with_absent_columns
from by_pyiceberg import PyIcebergTable
from by_spark import SparkTable
from cases import SHORT_AGE, check_cases, data_files
from each_filter import tables_of_each_type
from head import check_head
from pyiceberg.catalog import load_catalog
from pyiceberg.table import Table
from readers import ENGINES, DuckDB, Readers, Readings
from rule import describe, judge
from session import start

MARK = "floeberg.maintenance"
# Spark would start a task for each tiny file.
FEW_TASKS = {"read.split.adaptive-size.enabled": "false", "read.split.open-file-cost": 1}


class Lake:
    def __init__(self, config: dict):
        self.config, self.duckdb, self.spark = config, DuckDB(config["duckdb"], config["attach"]), start(**config["session"])
        self.catalog = load_catalog("python", type="rest", uri=config["uri"], token=config["token"])
        self.counts: Counter[str] = Counter()
        self.faults: list[str] = []

    def run(self, *args: str) -> subprocess.CompletedProcess[str]:
        env = os.environ | {"FLOEBERG_ADDR": self.config["uri"], "FLOEBERG_KEY": self.config["token"]}
        return subprocess.run([self.config["program"], *args], env=env, capture_output=True, text=True, check=False)

    def command(self, *args: str) -> str:
        done = self.run(*args)
        assert done.returncode == 0, f"{args}: {done.stdout}{done.stderr}"
        return done.stdout

    def readers(self, name: str) -> Readers:
        return Readers(self.spark, self.catalog, self.duckdb, name)

    def check(self, name: str, filters: list[str], log: list[str]) -> None:
        """Merges and compacts a table, and checks its filters. A last run expires the snapshots that had the replaced files."""
        began, readers, keep = time.monotonic(), self.readers(name), random.Random(name).choice([1, 1, 3])
        table = self.catalog.load_table(name)
        table.transaction().set_properties(SHORT_AGE | FEW_TASKS | {"history.expire.min-snapshots-to-keep": keep}).commit_transaction()
        old = [s.snapshot_id for s in sorted(table.snapshots(), key=lambda s: (s.sequence_number, s.timestamp_ms))]
        queries = list(product(ENGINES, [None], ["true", "id > 20", *filters]))
        before = readers.read([*queries, *product(ENGINES, {*old[-keep:], *(ref.snapshot_id for ref in table.refs().values())}, ["true"])])
        files, needed = data_files(table), needs_compaction(table)
        faults = check_head(self, name) if isinstance(before["Spark", None, "true"], list) else []

        printed = "".join(self.command("table", "maintain", name, "--only", parts) for parts in ("manifests", "compact,manifests"))
        work = {s.summary[MARK] for s in table.refresh().snapshots() if s.summary[MARK]}
        compacted = "compact" in work and not re.search("skipped|partial", printed)
        after = readers.read(queries)
        faults += judge(readers, old[-1], before, after, self.counts)

        printed += self.command("table", "maintain", name)
        kept = [s.snapshot_id for s in table.refresh().snapshots() if s.snapshot_id != table.metadata.current_snapshot_id or s.snapshot_id in old]
        for (engine, snapshot, where), got in readers.read(product(ENGINES, [None, *kept], ["true"])).items():
            want = before.get((engine, snapshot if snapshot in old else None, where))
            if isinstance(want, list) and got != want and (snapshot in old or got != after[engine, None, where]):
                faults.append(describe((engine, snapshot, where), want, got))
        if old[0] in kept and len(old) > keep:
            faults.append("the first snapshot has not expired")
        faults += self.write_again(name, before)

        self.counts.update(["tables", *work, *["needed"] * needed, *["needed and compacted"] * (needed and compacted)])
        print(f"{name}: {files} files became {data_files(table)} by {sorted(work)}, in {time.monotonic() - began:.1f} s", flush=True)
        if faults or (needed and not compacted):
            print(*faults, printed, sep="\n")
        self.faults += [f"{name}: {fault}" for fault in faults] + (["\n".join([*log, printed])] if faults else [])

    def write_again(self, name: str, before: Readings) -> list[str]:
        """Spark must be able to rewrite the new manifests, and to delete from the new files."""
        if isinstance(rows := before["Spark", None, "true"], Exception) or not name.startswith("lake.spark"):
            return []
        table = self.catalog.load_table(name)
        if not all(table.schema().find_column_name(field.source_id) for spec in table.specs().values() for field in spec.fields):
            return []  # Java's deletes fail if the column of an old partition field was dropped, also without maintenance.
        self.spark.sql(f"DELETE FROM floeberg.{name} WHERE id % 2 = 0")
        got = sorted(self.readers(name).with_spark(table, None, "true"))
        return [] if got == [row for row in rows if json.loads(row)["id"] % 2] else ["a later DELETE left other rows"]


def needs_compaction(table: Table) -> bool:
    """Reports whether a partition has five data files. All files here are small."""
    manifests = [m for m in table.current_snapshot().manifests(table.io) if m.content == 0]
    try:
        files = Counter((m.partition_spec_id, repr(e.data_file.partition)) for m in manifests for e in m.fetch_manifest_entry(table.io))
    except TypeError, ValueError:  # PyIceberg can't read each type of partition that Spark writes.
        return data_files(table) >= 5
    return max(files.values(), default=0) >= 5


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    lake = Lake(config)
    lake.command("maintenance", "update", "--delete-delay", "0s")
    lake.catalog.create_namespace("lake")
    if config["seed"] == 1:
        check_cases(lake)
    with open(config["filters"]) as f:
        for name, filters in json.load(f).items():
            lake.check(name, filters, [])
    for seed in range(config["seed"], config["seed"] + config["tables"]):
        if seed % 3:
            writer = SparkTable(lake.spark, lake.catalog, f"lake.spark{seed}", seed)
        else:
            writer = PyIcebergTable(lake.catalog, f"lake.python{seed}", seed)
        try:
            filters = writer.write()
        except Exception as e:
            print(f"{writer.name} can't be written: {writer.log[-1:]}: {str(e)[:300]}", flush=True)
            lake.counts["not written"] += 1
            continue
        lake.check(writer.name, filters, writer.log)
    counts = lake.counts
    # Manifests are merged only within a spec, and Java can't carry out all drawn statements.
    if counts["needed"] < 0.5 * counts["tables"] or counts["manifests"] < 0.25 * counts["tables"] or counts["not written"] > 0.25 * config["tables"]:
        lake.faults.append("too few tables were written, merged or in need of a compaction")
    if counts["needed and compacted"] < 0.9 * counts["needed"]:
        lake.faults.append("fewer than 9 of 10 tables that need it were compacted")
    if counts["head compared"] < 0.75 * counts["tables"]:
        lake.faults.append("fewer than 3 of 4 previews were compared")
    if min(counts[f"{engine} read"] for engine in ENGINES) < counts["tables"]:
        lake.faults.append("too few readings were compared")
    for name, filters in chain(tables_of_each_type(lake, config["types"]), tables_with_absent_columns(lake, config["absent"])):
        lake.check(name, filters, [])
    print(dict(counts))
    if lake.faults:
        sys.exit("\n".join(lake.faults[:20]))


if __name__ == "__main__":
    main()
