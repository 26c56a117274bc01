"""Cases in which a client could notice maintenance, and which the drawn tables of job.py seldom or never have."""

import shutil
import tempfile
from pathlib import Path

import pyarrow as pa
from pyiceberg.schema import Schema
from pyiceberg.types import LongType, NestedField, UUIDType
from statements import KINDS

ALLOW = "floeberg.maintenance.allow-filter-changes"
SHORT_AGE = {"history.expire.max-snapshot-age-ms": 1}


def check_cases(lake) -> None:
    for merge in (False, True):
        append_late(lake, merge)
    filter_added_column(lake)
    for part in ("manifests", "compact"):
        filter_null_partition(lake, part)
    filter_nan_partition(lake)
    filter_uuid_partition(lake)
    filter_nan(lake)
    filter_only_zeros(lake)
    filter_negative_zero(lake)
    publish_branch(lake)
    for case in (resume_writer, resume_reader):
        with tempfile.TemporaryDirectory() as folder:
            case(lake, Path(folder))


def five_files(lake, name: str, rows: pa.Table):
    table = lake.catalog.create_table(name, rows.schema, properties=SHORT_AGE)
    for _ in range(5):
        table.append(rows)
    return table


def filter_negative_zero(lake) -> None:
    """Neither the bounds nor the dictionary of the new file may hide one zero from Spark's search for the other."""
    table = five_files(lake, "lake.zero", pa.table({"x": [-1.0, -0.0], "y": [-1.0, 0.0]}))
    lake.command("table", "maintain", "lake.zero")
    assert data_files(table.refresh()) == 1
    assert [str(row.x) for row in lake.spark.table("floeberg.lake.zero").where("x = 0 AND y = -0.0D").collect()] == ["-0.0"] * 5


def partitioned_without_statistics(lake, name: str, rows: pa.Table):
    table = lake.catalog.create_table(name, rows.schema, properties={"write.metadata.metrics.default": "none"})
    table.update_spec().add_identity("p").add_identity("q").commit()
    return table


def filter_null_partition(lake, part: str) -> None:
    """Spark's "p < 2 OR q = 7" selects and deletes the partition (null, 8) if its manifest also has p = 1 or q = 7."""
    name, rows = "lake.nulls_" + part, pa.table({"p": [None, None, 1], "q": [8, 7, 1]})
    table = partitioned_without_statistics(lake, name, rows)
    for i in range(15):
        table.append(rows.slice(i % 3, 1))
    assert "ed 15 " in lake.command("table", "maintain", name, "--only", part)
    assert sorted(row.q for row in lake.spark.table("floeberg." + name).where("p < 2 OR q = 7").collect()) == [1] * 5 + [7] * 5
    lake.spark.sql(f"DELETE FROM floeberg.{name} WHERE p < 2 OR q = 7")
    assert table.refresh().scan().to_arrow()["q"].to_pylist() == [8] * 5


def filter_nan_partition(lake) -> None:
    """Spark's "p > 3" selects the partition NaN only while its manifest also has a greater value than 3."""
    name = "lake.nan_partition"
    partitioned_without_statistics(lake, name, pa.table({"p": [0.0], "q": [0]}))
    for _ in range(5):
        lake.spark.sql(f"INSERT INTO floeberg.{name} VALUES (5, NULL), (double('NaN'), NULL)")
    printed = lake.command("table", "maintain", name)
    assert "the partition NaN" in printed and "--maintenance-engine" not in printed, printed
    assert len(lake.spark.table("floeberg." + name).where("p > 3").collect()) == 10


def filter_uuid_partition(lake) -> None:
    """Java compares UUIDs as signed numbers, so Spark finds no partition in a manifest with the summaries 00… to f0…."""
    name, keys = "lake.uuid_partition", KINDS["uuid"].values[::3]
    lake.catalog.create_table(name, Schema(NestedField(1, "p", UUIDType()))).update_spec().add_identity("p").commit()
    for key in keys * 5:
        lake.spark.sql(f"INSERT INTO floeberg.{name} VALUES ({key})")
    for part in ("manifests", "compact"):
        assert "ed 10 " in lake.command("table", "maintain", name, "--only", part)
        assert [len(lake.spark.table("floeberg." + name).where("p = " + key).collect()) for key in keys] == [5, 5], part


def filter_only_zeros(lake) -> None:
    """PyIceberg's "x in (0, 2)" would skip a row group with the bounds -0.0 and 0.0."""
    table = five_files(lake, "lake.zeros", pa.table({"x": [0.0]}))
    assert "compacted 5" in lake.command("table", "maintain", "lake.zeros")
    assert table.refresh().scan("x in (0, 2)").to_arrow().num_rows == 5


def publish_branch(lake) -> None:
    """A long-lived audit branch can be published after each run. Maintenance waits while it is ahead of main."""
    name = "lake.audited"
    table = five_files(lake, name, pa.table({"id": [1]}))
    lake.spark.sql(f"ALTER TABLE floeberg.{name} CREATE BRANCH audit")
    assert "compacted 5" in lake.command("table", "maintain", name)
    lake.spark.sql(f"INSERT INTO floeberg.{name}.branch_audit VALUES (2)")
    assert 'fast-forward to the branch "audit"' in lake.command("table", "maintain", name)
    lake.spark.sql(f"CALL floeberg.system.fast_forward('{name}', 'main', 'audit')").collect()
    assert sorted(table.refresh().scan().to_arrow()["id"].to_pylist()) == [1, 1, 1, 1, 1, 2]


def resume_reader(lake, folder: Path) -> None:
    """A stream of Spark that has read all of a quiet table goes on after a compaction and an expiry."""
    name, output = "lake.quiet", str(folder / "output")
    table = five_files(lake, name, pa.table({"id": [1]}))

    def stream() -> None:
        query = lake.spark.readStream.table("floeberg." + name).writeStream.start(output, "json", checkpointLocation=str(folder / "checkpoint"))
        query.processAllAvailable()
        query.stop()

    stream()
    for _ in range(2):
        lake.command("table", "maintain", name)
    assert data_files(table.refresh()) == 1
    table.append(pa.table({"id": [2]}))
    stream()
    assert sorted(row.id for row in lake.spark.read.json(output).collect()) == [1] * 5 + [2]


def filter_added_column(lake) -> None:
    """PyIceberg's "x != 1" selects the rows of a file without x, but no stored null."""
    table = five_files(lake, "lake.added", pa.table({"id": [1]}))
    table.update_schema().add_column("x", LongType()).commit()
    table.append(pa.table({"id": [2], "x": [2]}))
    lake.check("lake.added", ["x != 1", "x is null"], [])
    assert data_files(table.refresh()) == 1


def filter_nan(lake) -> None:
    """Spark's "x > 3" selects NaN, but skips files whose other values are lower. So each merge changes the result, unless the namespace opts out."""
    name = "stable.nan"
    lake.catalog.create_namespace("stable", {ALLOW: "false"})
    table = lake.catalog.create_table(name, pa.schema([("id", pa.int64()), ("x", pa.float64())]))
    for x in range(5):
        table.append(pa.table({"id": [x, x], "x": [float(x), float("nan")]}))
    assert "--ignore filter-changes" in lake.command("table", "maintain", name)
    table.transaction().set_properties({ALLOW: "true"}).commit_transaction()
    lake.check(name, ["x > 3"], [])
    assert len(lake.spark.table("floeberg." + name).where("x > 3").collect()) == 6


def append_late(lake, merge: bool) -> None:
    """An append that has missed a compaction succeeds without a retry, also if it merges the manifests that it has seen."""
    name = f"lake.late_{merge}".lower()
    rows = [pa.table({"id": [i], "part": [i % 2]}) for i in range(11)]
    table = lake.catalog.create_table(name, rows[0].schema, properties={"commit.retry.num-retries": 0})
    table.update_spec().add_identity("part").commit()
    for batch in rows[:10]:
        table.append(batch)
    table.transaction().set_properties({"commit.manifest-merge.enabled": merge, "commit.manifest.min-count-to-merge": 2}).commit_transaction()
    lake.command("table", "maintain", name)
    table.append(rows[10])
    ids = sorted(row.id for row in lake.spark.table("floeberg." + name).collect())
    assert ids == sorted(table.scan().to_arrow()["id"].to_pylist()) == list(range(11)), ids
    assert data_files(table) == 3, "the append has undone the compaction"
    assert "-rebased-" in table.current_snapshot().manifest_list


def resume_writer(lake, folder: Path) -> None:
    """A stream of Spark that died between its commit and its checkpoint must find that commit after a compaction and an expiry."""
    name, source, checkpoint = "lake.stream", folder / "source", folder / "checkpoint"
    table = lake.catalog.create_table(name, pa.schema([("value", pa.string())]), properties=SHORT_AGE | {"history.expire.min-snapshots-to-keep": 1})
    for letter in "abcd":
        table.append(pa.table({"value": [letter]}))
    source.mkdir()
    (source / "rows.txt").write_text("e")

    def stream() -> None:
        writer = lake.spark.readStream.text(str(source)).writeStream.trigger(availableNow=True)
        writer.toTable("floeberg." + name, checkpointLocation=str(checkpoint)).awaitTermination()

    stream()
    shutil.rmtree(checkpoint / "commits")
    for _ in range(2):
        lake.command("table", "maintain", name)
    assert data_files(table.refresh()) == 1
    stream()
    values = sorted(table.refresh().scan().to_arrow()["value"].to_pylist())
    assert values == list("abcde"), values


def data_files(table) -> int:
    return sum(m.added_files_count + m.existing_files_count for m in table.current_snapshot().manifests(table.io) if m.content == 0)
