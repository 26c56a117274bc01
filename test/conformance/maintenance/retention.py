"""Compares the retention of rows with Spark's DELETE and with a model, and runs it beside appends and a streaming read.

usage: retention.py CONFIG

CONFIG is a JSON file as for job.py. "cases" names the CASES to run, and "removals" is the number of removals that race with appends.
"recipe" is the manual's statement that inserts removed rows again. Spark's catalog "cached" never loads a table again.
Spark runs the "statements" last.
"""

import json
import re
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, date, datetime, timedelta
from itertools import product

import pyarrow as pa
import pytest
from job import FEW_TASKS, MARK, Lake
from readers import ENGINES

DAYS, DAY = 400, timedelta(days=1)
RULE = {"floeberg.retain-rows": f"{DAYS}d", "floeberg.retain-by": "ts"}
# A case has a format, a type of Spark, and its first and last partition transform. In between, the table is unpartitioned.
CASES = {
    "v1": (1, "DATE", "month", "day"),
    "v2": (2, "TIMESTAMP_NTZ", "month", "day"),
    "v2_hours": (2, "TIMESTAMP", "year", "hour"),
    "v3": (3, "TIMESTAMP", "month", "day"),
}


def round_down(cutoff: datetime, unit: str) -> datetime:
    return {"year": cutoff.replace(month=1, day=1), "month": cutoff.replace(day=1)}.get(unit, cutoff)


def ids_of(rows: list[str] | Exception) -> list[int]:
    if isinstance(rows, Exception):
        raise rows
    return sorted(int(re.search(r"\d+", row)[0]) for row in rows)


def retain(lake: Lake, name: str, *flags: str) -> str:
    return lake.command("table", "maintain", name, "--only", "retain", *flags)


class Copies:
    """Two tables with the same three years of rows. The rule applies to one, and Spark's DELETE to the other."""

    def __init__(self, lake: Lake, case: str):
        self.lake, self.ruled, self.deleted = lake, f"lake.{case}", f"lake.{case}_deleted"
        self.format, self.type, *self.units = CASES[case]
        # The model has the time of each id, and the transform that partitions its file.
        self.rows: dict[int, tuple[datetime | None, str]] = {}

    def sql(self, statement: str, *names: str) -> None:
        for name in names or (self.ruled, self.deleted):
            self.lake.spark.sql(statement.replace("@", "floeberg." + name))

    def cutoff(self, seconds_later: int = 0) -> datetime:
        time = datetime.now(UTC) - timedelta(days=DAYS, hours=0 if self.type == "TIMESTAMP" else 12, seconds=-seconds_later)
        return datetime(time.year, time.month, time.day)

    def literal(self, time: datetime | None) -> str:
        return f"CAST('{time}{'Z' * (self.type == 'TIMESTAMP')}' AS {self.type})" if time else "NULL"

    def insert(self, unit: str, times: list[datetime]) -> None:
        """Writes two rows for each time and for null, so that a delete of one row leaves its file."""
        rows = dict(enumerate(((time, unit) for time in [*times, None] for _ in range(2)), len(self.rows)))
        self.sql("INSERT INTO @ VALUES " + ", ".join(f"({i}, {self.literal(time)}, '{unit}')" for i, (time, _) in rows.items()))
        self.rows |= rows

    def write(self) -> None:
        (first, last), cutoff, mode = self.units, self.cutoff(), "merge-on-read" if self.format > 1 else "copy-on-write"
        properties = FEW_TASKS | {"format-version": self.format, "write.delete.mode": mode, "write.update.mode": mode}
        listed = ", ".join(f"'{key}' = '{value}'" for key, value in properties.items())
        edges = [edge - timedelta(microseconds=n) for edge in (round_down(cutoff, first), cutoff, cutoff + DAY) for n in (0, 1)]
        self.sql(f"CREATE TABLE @ (id INT, ts {self.type}, unit STRING) USING iceberg PARTITIONED BY ({first}(ts)) TBLPROPERTIES ({listed})")
        self.insert(first, edges + [cutoff + n * DAY for n in range(DAYS - 3 * 365, 100, 60)])
        self.sql(f"ALTER TABLE @ DROP PARTITION FIELD {first}(ts)")
        self.insert("none", [cutoff - 500 * DAY])
        self.sql(f"ALTER TABLE @ ADD PARTITION FIELD {last}(ts)")
        late = [cutoff - 600 * DAY] * 30  # With these, most rows are expired.
        self.insert(last, edges + late + [cutoff + n * DAY for n in range(100, DAYS + 1, 100)])
        # A copy-on-write delete would move the other rows of an earlier spec to the last one.
        ids = [i for i, (_, unit) in self.rows.items() if i % 5 == 0 and (self.format > 1 or unit == last)]
        self.sql(f"DELETE FROM @ WHERE id IN {tuple(ids)}")
        self.rows = {i: row for i, row in self.rows.items() if i not in ids}

    def kept(self, cutoff: datetime) -> list[int]:
        return [i for i, (time, unit) in self.rows.items() if not time or unit == "none" or time >= round_down(cutoff, unit)]

    def expect(self, name: str, ids: list[int]) -> set[str]:
        """Checks the ids that each engine reads, and returns the rows of all engines."""
        readings = self.lake.readers(name).read(product(ENGINES, [None], ["true"]))
        for (engine, _, _), rows in readings.items():
            assert ids_of(rows) == ids, f"{engine} reads {ids_of(rows)} in {name}, want {ids} of {self.rows}"
        return {row for rows in readings.values() for row in rows}

    def ids_in(self, ref: str) -> list[int]:
        return sorted(row.id for row in self.lake.spark.sql(f"SELECT id FROM floeberg.{self.ruled} VERSION AS OF '{ref}'").collect())

    def revision(self) -> str:
        return "r" + str(self.lake.catalog._session.get(self.lake.config["uri"] + "/management/v1/history").json()["newest_revision"])

    def check(self) -> None:
        lake, name, all_ids = self.lake, self.ruled, list(self.rows)
        for ref in ("TAG tagged", "BRANCH branched"):
            self.sql(f"ALTER TABLE @ CREATE {ref}", name)
        before, without_rule = self.expect(name, all_ids), self.revision()
        lake.command("table", "update", name, "--yes", *(f"--property={key}={value}" for key, value in RULE.items()))
        lake.spark.sql(f"DESCRIBE cached.{name}")
        assert "--ignore expired-rows" in retain(lake, name, "--force")
        assert not lake.catalog.load_table(name).current_snapshot().summary[MARK], "most rows were removed without a confirmation"

        earliest = self.cutoff(-10)
        print(retain(lake, name, "--ignore", "expired-rows"))
        cutoff = self.cutoff(10)
        if cutoff != earliest and self.ids_in("main") == self.kept(earliest):  # The cutoff has moved on during the run.
            cutoff = earliest
        kept = self.kept(cutoff)
        with pytest.raises(Exception, match="(?i)missing (data|required) files"):
            lake.spark.sql(f"UPDATE cached.{name} SET unit = 'updated' WHERE id = {min(set(all_ids) - set(kept))}")
        expired = " OR ".join(f"unit = '{unit}' AND ts < {self.literal(round_down(cutoff, unit))}" for unit in self.units)
        self.sql(f"DELETE FROM @ WHERE ts IS NOT NULL AND ({expired})", self.deleted)
        self.expect(self.deleted, kept)
        assert self.expect(name, kept) < before, "values or row ids have changed"
        assert self.ids_in("tagged") == self.ids_in("branched") == all_ids
        files = lake.spark.sql(f"SELECT content, spec_id, partition FROM floeberg.{name}.files").collect()
        assert {f[1:] for f in files if f.content} <= {f[1:] for f in files if not f.content}, f"unused delete files remain: {files}"
        assert any(f.content for f in files) == (self.format > 1)

        removed = self.revision()
        lake.command("undo", name, "--to", without_rule, "--yes")
        assert self.expect(name, all_ids) == before
        lake.command("undo", name, "--to", removed, "--yes")
        assert self.ids_in("main") == kept
        assert not RULE.keys() & lake.catalog.load_table(name).properties.keys(), "an undo has turned the rule on"

        removal = next(s for s in lake.catalog.load_table(name).snapshots() if s.summary[MARK] == "retain")
        recipe = lake.config["recipe"].replace("BEFORE_ID", str(removal.parent_snapshot_id)).replace("DELETE_ID", str(removal.snapshot_id))
        self.sql(recipe.replace("logs.events", "@"), name)
        assert self.ids_in("main") == all_ids
        lake.command("undo", name, "--to", removed, "--yes")


def beside_appends(lake: Lake, removals: int, folder: str) -> None:
    """PyIceberg appends without a retry or a refresh. A stream of Spark that skips deletes gets each appended row once."""
    name, ids, stop = "lake.appended", [], threading.Event()
    schema = pa.schema([("id", pa.int64()), ("ts", pa.date32())])
    table = lake.catalog.create_table(name, schema, properties=FEW_TASKS | {"commit.retry.num-retries": 0})
    table.update_spec().add_identity("ts").commit()
    table.transaction().set_properties(RULE).commit_transaction()

    def append() -> None:
        """Appends an expired row, whose id is a multiple of 3, and two younger ones."""
        ids.extend(range(len(ids), len(ids) + 3))
        table.append(pa.table([ids[-3:], [date.today() - age * DAY for age in (DAYS + 3, DAYS - 3, DAYS - 3)]], schema))

    def append_until_stopped() -> None:
        while not stop.is_set():
            append()

    def count_removals() -> int:
        return sum(s.summary[MARK] == "retain" and s.summary.operation.value == "delete" for s in lake.catalog.load_table(name).snapshots())

    append()
    retain(lake, name)
    append()
    assert count_removals() == 1 and sorted(table.scan().to_arrow()["id"].to_pylist()) == ids[1:]
    with ThreadPoolExecutor(1) as pool:
        appending = pool.submit(append_until_stopped)
        try:
            while not appending.done() and count_removals() <= removals:
                printed = retain(lake, name)
                assert len(ids) < 3000, f"the appends starve the removals: {printed}"
        finally:
            stop.set()
        appending.result()
    retain(lake, name)
    for query, rows in lake.readers(name).read(product(ENGINES, [None], ["true"])).items():
        assert ids_of(rows) == [i for i in ids if i % 3], f"{query}: {rows}"
    print(f"{count_removals()} removals among {len(ids) // 3} appends")

    reader = lake.spark.readStream.option("streaming-skip-delete-snapshots", "true").table("floeberg." + name)
    reader.writeStream.trigger(once=True).start(format="memory", queryName="streamed", checkpointLocation=folder).awaitTermination()
    assert sorted(row.id for row in lake.spark.table("streamed").collect()) == ids


def main() -> None:
    with open(sys.argv[1]) as f:
        lake = Lake(json.load(f))
    lake.catalog.create_namespace("lake")
    for case in lake.config["cases"]:
        copies = Copies(lake, case)
        copies.write()
        copies.check()
    with tempfile.TemporaryDirectory() as folder:
        beside_appends(lake, lake.config["removals"], folder)
    for statement in lake.config["statements"]:
        lake.spark.sql(statement)


if __name__ == "__main__":
    main()
