"""Appends rows with one engine, to the table first.ENGINE.

usage: writer.py pyiceberg|duckdb|spark SETTINGS

SETTINGS is the text of floeberg connect. For Spark, it has the arguments of spark/session.py in JSON, or is empty for a Spark
with its own configuration directory.

Input and output are lines of JSON. A name becomes a row, and gets an empty list. null gets all names in the table.
A failure gets a string with the types of the exception and its causes, and the message.
"""

import json
import sys
import tempfile
import traceback
from collections.abc import Callable
from typing import Any, NamedTuple


class Writer(NamedTuple):
    append: Callable[[str], object]
    read: Callable[[], list[str]]


def with_sql(run: Callable[[str], list[Any]], table: str) -> Writer:
    run(f"CREATE TABLE IF NOT EXISTS {table} (name STRING)")
    return Writer(
        append=lambda name: run(f"INSERT INTO {table} VALUES ('{name}')"),
        read=lambda: [row[0] for row in run(f"SELECT name FROM {table}")],
    )


def with_duckdb(settings: str) -> Writer:
    from job import connect

    con = connect(tempfile.mkdtemp()).execute(settings)
    return with_sql(lambda sql: con.execute(sql).fetchall(), "floeberg.first.duckdb")


def with_spark(settings: str) -> Writer:
    from pyspark.sql import SparkSession

    if settings:
        from session import start

        spark = start(**json.loads(settings))
    else:
        spark = SparkSession.builder.getOrCreate()
    writer = with_sql(lambda sql: spark.sql(sql).collect(), "floeberg.first.spark")

    def read() -> list[str]:
        spark.sql("REFRESH TABLE floeberg.first.spark")
        return writer.read()

    return Writer(writer.append, read)


def with_pyiceberg(settings: str) -> Writer:
    import pyarrow as pa

    program: dict[str, Any] = {}
    exec(settings, program)
    catalog, table = program["catalog"], "first.pyiceberg"
    catalog.create_table_if_not_exists(table, pa.schema([("name", pa.string())]))
    return Writer(
        append=lambda name: catalog.load_table(table).append(pa.table({"name": [name]})),
        read=lambda: catalog.load_table(table).scan().to_arrow()["name"].to_pylist(),
    )


def describe(error: Exception) -> str:
    types = [type(error).__name__]
    cause = getattr(error, "java_exception", None)
    while cause is not None:
        types.append(cause.getClass().getSimpleName())
        cause = cause.getCause()
    return f"{' '.join(types)}: {str(error)[:500]}"


def respond(writer: Writer, name: str | None) -> list[str] | str:
    try:
        if name is None:
            return writer.read()
        writer.append(name)
    except Exception as error:
        traceback.print_exc()
        return describe(error)
    return []


def main() -> None:
    writer = {"pyiceberg": with_pyiceberg, "duckdb": with_duckdb, "spark": with_spark}[sys.argv[1]](sys.argv[2])
    for line in sys.stdin:
        print(json.dumps(respond(writer, json.loads(line))), flush=True)


if __name__ == "__main__":
    main()
