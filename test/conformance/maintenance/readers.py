"""Reads a table with Spark and PyIceberg. A reading is a sorted list of rows as texts."""

import re
from collections.abc import Callable
from functools import partial

# The readings by engine, snapshot and filter. The snapshot is None for the current one with the current schema. A reading
# is an exception if the engine can't read the table.
Readings = dict[tuple[str, int | None, str], list[str] | Exception]


class Readers:
    def __init__(self, spark, catalog, name: str):
        self.spark, self.catalog, self.name = spark, catalog, name

    def read(self, snapshots: list[int | None], filters: list[str]) -> Readings:
        """Reads snapshots without a filter and with one on the id, and the current one with more filters."""
        table, readings = self.catalog.load_table(self.name), {}
        for snapshot in snapshots:
            for where in ["true", "id > 20", *(filters if snapshot is None else [])]:
                readings["Spark", snapshot, where] = attempt(partial(self.with_spark, table, snapshot, where))
                readings["PyIceberg", snapshot, where] = attempt(partial(self.with_pyiceberg, table, snapshot, where))
        return readings

    def with_spark(self, table, snapshot: int | None, where: str) -> list[str]:
        source = f"floeberg.{self.name}" + (f" VERSION AS OF {snapshot}" if snapshot else "")
        return [row[0] for row in self.spark.sql(f"SELECT {row_text(table)} FROM {source} WHERE {where}").collect()]

    @staticmethod
    def with_pyiceberg(table, snapshot: int | None, where: str) -> list[str]:
        return [repr(row) for row in table.scan(plain_literals(where), snapshot_id=snapshot).to_arrow().to_pylist()]

    def without_pruning(self, where: str) -> list[str]:
        """Returns Spark's rows for a filter that sees neither partitions nor statistics."""
        frame = self.spark.sql(f"SELECT *, {row_text(self.catalog.load_table(self.name))} AS text FROM floeberg.{self.name}")
        return sorted(row.text for row in frame.localCheckpoint().where(where).select("text").collect())


def plain_literals(where: str) -> str:
    """Returns a filter of Spark with the literals that PyIceberg parses."""
    for typed, plain in [
        (r"(\d)(?:L|BD)\b", r"\1"),
        (r"(?:float|double)\('([-\d.]+)'\)", r"\1"),
        (r"DATE '", "'"),
        (r"TIMESTAMP_NTZ '(\S+) ", r"'\1T"),
        (r"TIMESTAMP '(\S+) ([^']+)", r"'\1T\2+00:00"),
    ]:
        where = re.sub(typed, plain, where)
    return where


def row_text(table) -> str:
    return "to_json(struct(*, _row_id, _last_updated_sequence_number))" if table.format_version > 2 else "to_json(struct(*))"


def attempt(read: Callable[[], list[str]]) -> list[str] | Exception:
    try:
        return sorted(read())
    except Exception as e:
        return e
