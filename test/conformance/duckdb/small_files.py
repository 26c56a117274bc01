"""Writes drawn tables with small files and deletes. A second run checks that they still have their rows.

usage: small_files.py CONFIG

CONFIG is a JSON file: "attach" is the program that attaches the catalog floeberg, "duckdb_tables" tables are drawn from
"seed" on, and "rows" is the file in which the first run leaves their rows. "program" is the path of floeberg, and "uri"
and "token" lead to the catalog.
"""

import json
import os
import random
import subprocess
import sys
import tempfile

from job import connect

# The type of each column, and its value in the row with the number i.
COLUMNS = {
    "id": ("INT", "i"),
    "part": ("INT", "i % 2"),
    "name": ("VARCHAR", "'n' || i % 7"),
    "flag": ("BOOLEAN", "i % 3 = 0"),
    "big": ("BIGINT", "-i * 10000000000"),
    "ratio": ("DOUBLE", "i / 8"),
    "price": ("DECIMAL(9, 2)", "i / 4"),
    "wide": ("DECIMAL(30, 3)", "-i / 8"),
    "day": ("DATE", "DATE '1969-12-30' + (i % 5)::INT"),
    "seen": ("TIMESTAMP", "TIMESTAMP '1969-12-31 23:00:00' + INTERVAL (i) MINUTE"),
    "raw": ("BLOB", "encode(i::VARCHAR)"),
    "items": ("INT[]", "[i, NULL, 1][:i % 4]"),
    "place": ("STRUCT(city VARCHAR, zip INT)", "{'city': 'c' || i % 2, 'zip': nullif(i % 3, 0)}"),
    "dict": ("MAP(VARCHAR, INT)", "MAP {'a': i}"),
}


def write(con, table: str, seed: int) -> None:
    draw = random.Random(seed)
    partitions = draw.choice(["", "PARTITIONED BY (part)", "PARTITIONED BY (part)"])
    columns = ", ".join(f"{name} {kind}" for name, (kind, _) in COLUMNS.items())
    con.execute(f"CREATE TABLE {table} ({columns}) {partitions} WITH ('format-version' = {2 + seed % 2})")
    for batch in range(7):
        values = [value if name in ("id", "part") else f"if(i % 5 = {draw.randrange(5)}, NULL, {value})" for name, (_, value) in COLUMNS.items()]
        con.execute(f"INSERT INTO {table} SELECT {', '.join(values)} FROM range({10 * batch}, {10 * batch + 10}) t(i)")
        if batch in (2, 5):
            con.execute(f"DELETE FROM {table} WHERE id % 7 = {draw.randrange(7)}")
        if batch == 4:
            con.execute(f"UPDATE {table} SET name = 'updated' WHERE id % 9 = {draw.randrange(9)}")


def insert_late(con, config: dict, version: int) -> None:
    """A transaction with several inserts succeeds although a compaction has come first."""
    name = f"duck.late{version}"
    con.execute(f"CREATE TABLE floeberg.{name} (id INT) WITH ('format-version' = {version})")
    for i in range(8):
        if i == 5:
            con.execute("BEGIN")
        con.execute(f"INSERT INTO floeberg.{name} VALUES ({i})")
    env = os.environ | {"FLOEBERG_ADDR": config["uri"], "FLOEBERG_KEY": config["token"]}
    assert "compacted 5 data files" in subprocess.check_output([config["program"], "table", "maintain", name], env=env, text=True)
    con.execute("COMMIT")
    rows = con.execute(f"SELECT id, {'_row_id' if version > 2 else 'id'} FROM floeberg.{name} ORDER BY id").fetchall()
    assert [i for i, _ in rows] == list(range(8)) and len({row_id for _, row_id in rows}) == 8, rows


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    tables = {f"floeberg.duck.t{seed}": seed for seed in range(config["seed"], config["seed"] + config["duckdb_tables"])}
    with tempfile.TemporaryDirectory() as folder:
        con = connect(folder).execute(config["attach"])
        if first := not os.path.exists(config["rows"]):
            con.execute("CREATE SCHEMA floeberg.duck")
            for table, seed in tables.items():
                write(con, table, seed)
        else:
            for version in (2, 3):
                insert_late(con, config, version)
        queries = [f"SELECT * FROM {table} WHERE {where} ORDER BY id" for table in tables for where in ("true", "part = 1", "price > 5 AND name < 'n3'")]
        rows = {query: repr(con.execute(query).fetchall()) for query in queries}
    with open(config["rows"], "w" if first else "r") as f:
        if first:
            json.dump(rows, f)
            return
        for query, want in json.load(f).items():
            assert rows[query] == want, (query, rows[query], want)


if __name__ == "__main__":
    main()
