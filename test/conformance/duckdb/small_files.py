"""Writes drawn tables with small files and deletes for maintenance/job.py.

usage: small_files.py CONFIG

CONFIG is a JSON file: "attach" is the program that attaches the catalog floeberg, "duckdb_tables" tables are drawn from
"seed" on, and "filters" is the file that gets their names and filters. "program" is the path of floeberg,
and "uri" and "token" lead to the catalog.
"""

import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

from job import connect

# The type of each column, its value in the row with the number i, and a literal that all three clients parse.
COLUMNS = {
    "id": ("INT", "i", "33"),
    "part": ("INT", "i % 2", "1"),
    "name": ("VARCHAR", "'n' || i % 7", "'n3'"),
    "flag": ("BOOLEAN", "i % 3 = 0", "true"),
    "big": ("BIGINT", "-(i % 4) * 10000000001", "-10000000001"),
    "ratio": ("DOUBLE", "(i - 0.5) / 8", "2.0625"),
    "price": ("DECIMAL(9, 2)", "i % 4 / 4", "0.25"),  # DuckDB crashes on its own partitions of negative decimals.
    "wide": ("DECIMAL(30, 3)", "-i / 8", "-2.125"),
    "day": ("DATE", "DATE '1969-12-30' + (i % 4)::INT", "'1969-12-31'"),
    "seen": ("TIMESTAMP", "TIMESTAMP '1969-12-31 23:00:00' + INTERVAL (i % 4 * 30) MINUTE", "'1969-12-31T23:30:00'"),
    "zoned": ("TIMESTAMPTZ", "to_timestamp(1798759800 + i % 4 * 1800)", "'2027-01-01T00:00:00+00:00'"),
    "raw": ("BLOB", "encode(i::VARCHAR)", None),
    "items": ("INT[]", "[i, NULL, 1][:i % 4]", None),
    "place": ("STRUCT(city VARCHAR, zip INT)", "{'city': 'c' || i % 2, 'zip': nullif(i % 3, 0)}", None),
    "dict": ("MAP(VARCHAR, INT)", "MAP {'a': i}", None),
}
# Half of the tables have one of these as the column "rare". Spark can't read them, or a compaction changes their filters.
RARE = [
    ("FLOAT", "i / 10", "2.1"),
    ("DOUBLE", "[0, 1, 'NaN'::DOUBLE][1 + i % 3]", "1"),
    ("UUID", "repeat(hex(i % 16), 32)::UUID", "'88888888-8888-8888-8888-888888888888'"),
    ("TIME", "TIME '00:00:00' + INTERVAL (i) MINUTE", "'00:30:00'"),
    ("TIMESTAMP_NS", "make_timestamp_ns(i * 1000000000 + i % 2)", "'1970-01-01T00:00:30'"),
]
PARTITIONS = ["part", "flag", "price", "day", "seen", "bucket(2, id)", "bucket(2, name)", "bucket(2, price)", "truncate(1, name)", "truncate(10, big)"]
PARTITIONS += ["truncate(50, price)", "year(day)", "month(day)", "day(seen)", "hour(seen)", "month(zoned)", "hour(zoned)"]


def alter(con, table: str, columns: dict, draw: random.Random) -> None:
    match draw.randrange(5):
        case 0:
            change, columns["added"] = "ADD COLUMN added INT", COLUMNS["part"]
        case 1:
            change, columns["renamed"] = "RENAME COLUMN wide TO renamed", columns.pop("wide")
        case 2:
            change = "DROP COLUMN ratio"
            del columns["ratio"]
        case 3:
            change = "ALTER COLUMN wide TYPE DECIMAL(38, 3)"
        case _:
            change = f"SET PARTITIONED BY ({draw.choice(PARTITIONS)})"
    con.execute(f"ALTER TABLE {table} {change}")


def write(con, table: str, seed: int) -> list[str]:
    """Returns filters for the table."""
    draw, version = random.Random(seed), 2 + seed % 2
    columns = COLUMNS | draw.choice([{}, {"rare": draw.choice(RARE if version > 2 else RARE[:-1])}])
    partitions = f"PARTITIONED BY ({draw.choice(PARTITIONS)})" if draw.randrange(5) else ""
    declared = ", ".join(f"{name} {kind}" for name, (kind, _, _) in columns.items())
    con.execute(f"CREATE TABLE {table} ({declared}) {partitions} WITH ('format-version' = {version})")
    for batch in range(7):
        values = [f"if(i % 5 = {5 if name == 'id' else draw.randrange(5)}, NULL, {value}) AS {name}" for name, (_, value, _) in columns.items()]
        con.execute(f"INSERT INTO {table} BY NAME SELECT {', '.join(values)} FROM range({10 * batch}, {10 * batch + 10}) t(i)")
        if batch in (2, 5):
            con.execute(f"DELETE FROM {table} WHERE id % 7 = {draw.randrange(7)}")
        if batch == 4:
            con.execute(f"UPDATE {table} SET name = 'updated' WHERE id % 9 = {draw.randrange(9)}")
        if batch == 5:
            alter(con, table, columns, draw)
    literals = {name: literal for name, (_, _, literal) in columns.items() if literal}
    filters = [f"{name} {draw.choice(['=', '!=', '<', '>='])} {literals[name]}" for name in draw.sample(list(literals), 2)]
    special = [name for name in literals if name not in COLUMNS or name + ")" in partitions]
    return filters + [f"{name} {operator} {literals[name]}" for name in special for operator in ("=", "!=", "<", ">=")]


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
    seeds = range(config["seed"], config["seed"] + config["duckdb_tables"])
    with tempfile.TemporaryDirectory() as folder:
        con = connect(folder).execute(config["attach"]).execute("CREATE SCHEMA floeberg.duck")
        Path(config["filters"]).write_text(json.dumps({f"duck.t{seed}": write(con, f"floeberg.duck.t{seed}", seed) for seed in seeds}))
        for version in (2, 3) if config["seed"] == 1 else ():
            insert_late(con, config, version)


if __name__ == "__main__":
    main()
