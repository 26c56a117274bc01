"""Appends rows with one engine, to the table first.ENGINE.

usage: writer.py pyiceberg|duckdb|spark SETTINGS

SETTINGS is the text of floeberg connect; Spark reads it from its own folder of settings instead. Each line of the input is
a name in JSON, which becomes a row. Each line of the output has all names in the table as a list in JSON.
"""

import json
import sys
import tempfile
from collections.abc import Callable
from typing import Any

Append = Callable[[str], list[str]]


def with_sql(run: Callable[[str], list[Any]], table: str) -> Append:
    run(f"CREATE TABLE {table} (name STRING)")

    def append(name: str) -> list[str]:
        run(f"INSERT INTO {table} VALUES ('{name}')")
        return [row[0] for row in run(f"SELECT name FROM {table}")]

    return append


def with_duckdb(settings: str) -> Append:
    from job import connect

    con = connect(tempfile.mkdtemp()).execute(settings)
    return with_sql(lambda sql: con.execute(sql).fetchall(), "floeberg.first.duckdb")


def with_spark(_: str) -> Append:
    from pyspark.sql import SparkSession

    spark = SparkSession.builder.getOrCreate()
    return with_sql(lambda sql: spark.sql(sql).collect(), "floeberg.first.spark")


def with_pyiceberg(settings: str) -> Append:
    import pyarrow as pa

    program: dict[str, Any] = {}
    exec(settings, program)
    program["catalog"].create_table("first.pyiceberg", pa.schema([("name", pa.string())]))

    def append(name: str) -> list[str]:
        program["catalog"].load_table("first.pyiceberg").append(pa.table({"name": [name]}))
        return [row["name"] for row in program["catalog"].load_table("first.pyiceberg").scan().to_arrow().to_pylist()]

    return append


def main() -> None:
    append = {"pyiceberg": with_pyiceberg, "duckdb": with_duckdb, "spark": with_spark}[sys.argv[1]](sys.argv[2])
    for line in sys.stdin:
        print(json.dumps(append(json.loads(line))), flush=True)


if __name__ == "__main__":
    main()
