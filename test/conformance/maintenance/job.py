"""Writes drawn tables and has the catalog maintain them. Spark and PyIceberg must read the same rows and row ids as before.

usage: job.py CONFIG

CONFIG is a JSON file: "session" has the arguments for session.py, "uri" and "token" lead to the catalog, and "program" is
the path of floeberg. "tables" tables are drawn from "seed" on. The file "rows" names the tables of duckdb/small_files.py.
"types" is a regular expression for the types that each_filter.py tries.
"""

import json
import os
import random
import subprocess
import sys
import time
from collections import Counter

from by_pyiceberg import PyIcebergTable
from by_spark import SparkTable
from cases import ALLOW, SHORT_AGE, check_cases, data_files
from each_filter import tables_of_each_type
from forced import is_allowed_change
from pyiceberg.catalog import load_catalog
from readers import Readers, Readings
from session import start

MARK = "floeberg.maintenance"
# Spark would start a task for each tiny file.
FEW_TASKS = {"read.split.adaptive-size.enabled": "false", "read.split.open-file-cost": 1}


class Lake:
    def __init__(self, config: dict):
        self.config, self.spark = config, start(**config["session"])
        self.catalog = load_catalog("python", type="rest", uri=config["uri"], token=config["token"])
        self.counts: Counter[str] = Counter()
        self.faults: list[str] = []

    def command(self, *args: str) -> str:
        env = os.environ | {"FLOEBERG_ADDR": self.config["uri"], "FLOEBERG_KEY": self.config["token"]}
        done = subprocess.run([self.config["program"], *args], env=env, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{args}: {done.stdout}{done.stderr}"
        return done.stdout

    def check(self, name: str, filters: list[str], log: list[str]) -> None:
        """Maintains a table in three runs, after which no reading may differ. The last one expires the snapshots that had the replaced files.

        If files were kept for the sake of filters, two forced runs follow.
        """
        began, readers, keep = time.monotonic(), Readers(self.spark, self.catalog, name), random.Random(name).choice([1, 1, 3])
        table = self.catalog.load_table(name)
        table.transaction().set_properties(SHORT_AGE | FEW_TASKS | {"history.expire.min-snapshots-to-keep": keep}).commit_transaction()
        old = [s.snapshot_id for s in sorted(table.snapshots(), key=lambda s: s.sequence_number)]
        before = readers.read([None, *{*old[-keep:], *(ref.snapshot_id for ref in table.refs().values())}], filters)
        files, work, printed, faults = data_files(table), set(), "", []
        for mode, runs in (("default", [["--only", "manifests"], [], []]), ("forced", [["--force"]] * 2)):
            for flags in runs:
                printed += self.command("table", "maintain", name, *flags)
                work |= {s.summary[MARK] for s in table.refresh().snapshots() if s.summary[MARK]}
            kept = [s.snapshot_id for s in table.snapshots() if s.snapshot_id != table.metadata.current_snapshot_id or s.snapshot_id in old]
            faults += self.compare(readers, before, readers.read([None, *kept], filters), old, mode)
            if old[0] in kept:
                faults.append("the first snapshot has not expired")
            self.counts[f"{mode}: compacted"] += "compact" in work
            if ALLOW not in printed:
                break
        faults += self.write_again(name, before)
        self.counts.update(["tables", *work])
        print(f"{name}: {files} files became {data_files(table)} by {sorted(work)}, {mode}, in {time.monotonic() - began:.0f} s", flush=True)
        if "compact" not in work or "clients could read other rows" in printed:
            print(printed)
        self.faults += [f"{name}: {fault}" for fault in faults] + (["\n".join([*log, printed])] if faults else [])

    def compare(self, readers: Readers, before: Readings, after: Readings, old: list[int], mode: str) -> list[str]:
        faults = []
        for (engine, snapshot, where), got in after.items():
            want = before[engine, snapshot if snapshot in old else None, where]
            if isinstance(want, Exception):
                self.counts[f"{mode}: {engine} could not read ({type(want).__name__})"] += 1
            elif got == want:
                self.counts[f"{mode}: {engine} read"] += 1
            elif mode == "forced" and snapshot is None and isinstance(got, list) and is_allowed_change(readers, engine, where, want, got):
                print(f"{readers.name}: --force has changed the rows of {engine} where {where}")
                self.counts[f"forced: {engine} read other rows"] += 1
            else:
                difference = got if isinstance(got, Exception) else f"lost {Counter(want) - Counter(got)}, gained {Counter(got) - Counter(want)}"
                faults.append(f"{mode}, {engine}, snapshot {snapshot}, where {where}: {str(difference)[:2000]}")
        return faults

    def write_again(self, name: str, before: Readings) -> list[str]:
        """Spark must be able to rewrite the new manifests, and to delete from the new files."""
        if isinstance(rows := before["Spark", None, "true"], Exception) or not name.startswith("lake.spark"):
            return []
        table = self.catalog.load_table(name)
        if not all(table.schema().find_column_name(field.source_id) for spec in table.specs().values() for field in spec.fields):
            return []  # Java's deletes fail if the column of an old partition field was dropped, also without maintenance.
        self.spark.sql(f"DELETE FROM floeberg.{name} WHERE id % 2 = 0")
        got = sorted(Readers(self.spark, self.catalog, name).with_spark(table, None, "true"))
        return [] if got == [row for row in rows if json.loads(row)["id"] % 2] else ["a later DELETE left other rows"]


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    lake = Lake(config)
    lake.command("maintenance", "set", "--delete-delay", "0s")
    lake.catalog.create_namespace("lake")
    check_cases(lake)
    with open(config["rows"]) as f:
        for name, readings in json.load(f).items():
            lake.check(name, [where for where in readings if where != "true"], [])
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
    if counts["compact"] < 0.8 * counts["tables"] or counts["manifests"] < 0.5 * counts["tables"] or counts["not written"] > 0.25 * config["tables"]:
        lake.faults.append("too few tables were written, merged or compacted")
    if min(counts["default: Spark read"], counts["default: PyIceberg read"]) < counts["tables"]:
        lake.faults.append("too few readings were compared")
    if counts["default: compacted"] < 0.3 * counts["tables"]:
        lake.faults.append("too few tables were compacted without --force")
    for name, filters in tables_of_each_type(lake, config["types"]):
        lake.check(name, filters, [])
    print(dict(counts))
    if lake.faults:
        sys.exit("\n".join(lake.faults[:20]))


if __name__ == "__main__":
    main()
