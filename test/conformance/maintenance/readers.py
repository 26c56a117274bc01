"""Reads a table with Spark, PyIceberg and DuckDB. A reading is a sorted list of rows as texts."""

import json
import re
import subprocess
from collections.abc import Callable, Iterable
from functools import partial

from pyiceberg.catalog import Catalog
from pyiceberg.expressions.parser import parse
from pyiceberg.expressions.visitors import bind
from pyiceberg.io.pyarrow import expression_to_pyarrow
from pyiceberg.table import Table
from pyspark.sql import SparkSession

ENGINES = ("Spark", "PyIceberg", "DuckDB")
# A query has an engine, a snapshot and a filter. The snapshot is None for the current one with the current schema.
Query = tuple[str, int | None, str]
# A reading is an exception if the engine can't read the table.
Readings = dict[Query, list[str] | Exception]


class DuckDBError(Exception):
    pass


class DuckDB:
    """A process of duckdb/reader.py. A new one follows if DuckDB has crashed."""

    def __init__(self, python: str, attach: str):
        self.command = [python, "duckdb/reader.py", attach]
        self.process = self.start()

    def start(self) -> subprocess.Popen[str]:
        return subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)

    def query(self, sql: str) -> list[str]:
        print(json.dumps(sql), file=self.process.stdin, flush=True)
        assert self.process.stdout
        if not (line := self.process.stdout.readline()):
            self.process.wait()
            self.process = self.start()
            raise DuckDBError("DuckDB has crashed")
        if isinstance(answer := json.loads(line), str):
            raise DuckDBError(answer)
        return answer


class Readers:
    def __init__(self, spark: SparkSession, catalog: Catalog, duckdb: DuckDB, name: str):
        self.spark, self.catalog, self.duckdb, self.name = spark, catalog, duckdb, name

    def read(self, queries: Iterable[Query]) -> Readings:
        table, by = self.catalog.load_table(self.name), {"Spark": self.with_spark, "PyIceberg": self.with_pyiceberg, "DuckDB": self.with_duckdb}
        return {(engine, snapshot, where): attempt(partial(by[engine], table, snapshot, where)) for engine, snapshot, where in queries}

    def with_spark(self, table: Table, snapshot: int | None, where: str) -> list[str]:
        source = f"floeberg.{self.name}" + (f" VERSION AS OF {snapshot}" if snapshot else "")
        return [row[0] for row in self.spark.sql(f"SELECT {row_text(table)} FROM {source} WHERE {where}").collect()]

    @staticmethod
    def with_pyiceberg(table: Table, snapshot: int | None, where: str) -> list[str]:
        return [repr(row) for row in table.scan(plain_literals(where), snapshot_id=snapshot).to_arrow().to_pylist()]

    def with_duckdb(self, _: Table, snapshot: int | None, where: str) -> list[str]:
        version = f"AT (VERSION => {snapshot})" if snapshot else ""
        return self.duckdb.query(f"SELECT t::VARCHAR FROM floeberg.{self.name} t {version} WHERE {duckdb_literals(where)}")

    def without_pruning(self, engine: str, where: str) -> list[str]:
        """Applies a filter to all rows that an engine reads, so that it sees neither partitions nor statistics."""
        table = self.catalog.load_table(self.name)
        if engine == "Spark":
            frame = self.spark.sql(f"SELECT *, {row_text(table)} AS text FROM floeberg.{self.name}")
            return [row.text for row in frame.localCheckpoint().where(where).select("text").collect()]
        if engine == "DuckDB":
            # Without CASE, the optimizer would use the statistics of the copy.
            copy = f"CREATE OR REPLACE TEMP TABLE copied AS FROM floeberg.{self.name}"
            return self.duckdb.query(f"{copy}; SELECT t::VARCHAR FROM copied t WHERE CASE WHEN {duckdb_literals(where)} THEN true END")
        selects = expression_to_pyarrow(bind(table.schema(), parse(plain_literals(where)), case_sensitive=True), table.schema())
        return [repr(row) for row in table.scan().to_arrow().filter(selects).to_pylist()]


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


def duckdb_literals(where: str) -> str:
    return plain_literals(re.sub(r"X('\w*')", r"unhex(\1)", re.sub(r"(float|double)\(('[^']+')\)", r"\2::\1", where)))


def row_text(table: Table) -> str:
    return "to_json(struct(*, _row_id, _last_updated_sequence_number))" if table.format_version > 2 else "to_json(struct(*))"


def attempt(read: Callable[[], list[str]]) -> list[str] | Exception:
    try:
        return sorted(read())
    except Exception as e:
        return e
