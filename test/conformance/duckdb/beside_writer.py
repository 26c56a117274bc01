"""Uses a table in a transaction that began before another client's commit to it.

usage: beside_writer.py CONFIG

CONFIG is a JSON file: "attach" is the program that attaches the catalog floeberg, and "elsewhere" is the
address that replaces AWS as DuckDB's default store.
"""

import json
import sys
import tempfile

import duckdb
from job import connect

TABLE = "floeberg.shop.orders"


def ids(con: duckdb.DuckDBPyConnection) -> list[int]:
    return [row[0] for row in con.execute(f"SELECT id FROM {TABLE} ORDER BY id").fetchall()]


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    with tempfile.TemporaryDirectory() as folder:
        default_store = f"LOAD httpfs; SET GLOBAL s3_endpoint = '{config['elsewhere']}'; SET GLOBAL s3_url_style = 'path'; SET GLOBAL s3_use_ssl = false;"
        writer, database = (connect(folder).execute(default_store + config["attach"]) for _ in range(2))
        late = database.cursor()  # Each thread of a program has its own.
        writer.execute("CREATE SCHEMA floeberg.shop")
        for table in ("floeberg.shop.customers", TABLE):
            writer.execute(f"CREATE TABLE {table} AS SELECT 0 AS id")

        def begin_before(statement: str) -> None:
            late.execute("BEGIN; SELECT * FROM floeberg.shop.customers").fetchall()
            writer.execute(statement)

        begin_before(f"INSERT INTO {TABLE} VALUES (1)")
        assert ids(late) == [0], ids(late)
        late.execute("COMMIT")

        # A change that has not seen the other commit must not overwrite it.
        for n, change in enumerate((f"INSERT INTO {TABLE} VALUES (-1)", f"DELETE FROM {TABLE}", f"UPDATE {TABLE} SET id = -1"), 2):
            begin_before(f"INSERT INTO {TABLE} VALUES ({n})")
            late.execute(change)
            try:
                late.execute("COMMIT")
            except duckdb.TransactionException as e:
                assert "409" in str(e), e
            else:
                raise AssertionError(f"{change} was committed")
            assert ids(late) == list(range(n + 1)), ids(late)


if __name__ == "__main__":
    main()
