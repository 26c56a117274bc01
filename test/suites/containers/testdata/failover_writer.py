"""Appends rows to two tables with PyIceberg and DuckDB, and checks that both clients read each row once.

It creates the file NAMESPACE.writing after the first rows, and ends a few rows after the file leader.killed appears.
"""

import os
import sys
from pathlib import Path

import duckdb
import pyarrow as pa
from pyiceberg.catalog import load_catalog

ROWS_AFTER_THE_KILL = 6


def main(namespace: str) -> None:
    address, key = os.environ["FLOEBERG_ADDR"], os.environ["FLOEBERG_KEY"]
    catalog = load_catalog("floeberg", type="rest", uri=address, warehouse="default", token=key)
    catalog.create_namespace(namespace)
    schema = pa.schema([("id", pa.int64())])
    table = catalog.create_table(f"{namespace}.pyiceberg", schema)
    catalog.create_table(f"{namespace}.duckdb", schema)
    duckdb.sql("LOAD iceberg")
    duckdb.sql(f"CREATE SECRET (TYPE iceberg, TOKEN '{key}')")
    duckdb.sql(f"ATTACH 'default' AS lake (TYPE iceberg, ENDPOINT '{address}', REMOVE_FILES_ON_DELETE false)")

    written = 0
    remaining = ROWS_AFTER_THE_KILL
    while remaining:
        table.append(pa.table({"id": [written]}))
        duckdb.sql(f"INSERT INTO lake.{namespace}.duckdb VALUES ({written})")
        written += 1
        Path(f"{namespace}.writing").touch()
        if Path("leader.killed").exists():
            remaining -= 1

    for name in (f"{namespace}.pyiceberg", f"{namespace}.duckdb"):
        by_pyiceberg = catalog.load_table(name).scan().to_arrow()["id"].to_pylist()
        by_duckdb = [row[0] for row in duckdb.sql(f"SELECT id FROM lake.{name}").fetchall()]
        for ids in (by_pyiceberg, by_duckdb):
            assert sorted(ids) == list(range(written)), (name, written, ids)
    print(f"{namespace}: each of {2 * written} rows is there once")


main(sys.argv[1])
