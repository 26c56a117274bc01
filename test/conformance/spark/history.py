"""Changes tables with random statements, then reads and restores earlier points in time. Spark and PyIceberg must get the rows of that time.

usage: history.py CONFIG

CONFIG is a JSON file: "session" has the arguments for session.py, "uri" and "token" lead to the catalog, "moments" is the file
of duckdb/transfers.py, and "seed" and "rounds" draw the statements.
"""

import json
import random
import sys

import requests
from pyiceberg.catalog import load_catalog
from pyspark.sql import SparkSession
from session import start

CATALOG = "spark.sql.catalog.floeberg"
STATEMENTS = 7  # of a round


class Lake:
    def __init__(self, spark: SparkSession, config: dict) -> None:
        self.spark, self.config, self.draw, self.made = spark, config, random.Random(config["seed"]), 0

    def manage(self, path: str, body: dict | None = None) -> dict:
        headers = {"Authorization": "Bearer " + self.config["token"]}
        answer = requests.request("POST" if body else "GET", self.config["uri"] + "/management/v1" + path, json=body, headers=headers, timeout=60)
        assert answer.ok, answer.text
        return answer.json()

    def revision(self) -> int:
        return self.manage("/history")["newest_revision"]

    def undo(self, to: int) -> dict:
        return self.manage("/warehouses/default/undo", {"path": ["lake"], "to": f"r{to}", "unchanged_since": self.revision()})

    def number(self) -> int:
        self.made += 1
        return self.made

    def catalog_at(self, moment: str) -> str:
        """Returns the name of a new Spark catalog for a point in time."""
        name = f"past{self.number()}"
        for key, value in self.config["session"]["conf"].items():
            if key.startswith(CATALOG):
                self.spark.conf.set(key.replace(CATALOG, "spark.sql.catalog." + name), value)
        self.spark.conf.set(f"spark.sql.catalog.{name}.warehouse", "default@" + moment)
        return name

    def names(self, catalog: str) -> list[str]:
        return sorted(row.tableName for row in self.spark.sql(f"SHOW TABLES IN {catalog}.lake").collect())

    def content(self, catalog: str, warehouse: str) -> dict:
        """Returns the columns, partitioning, branches and rows of all tables, after comparing the rows of both clients."""
        python = load_catalog("python", type="rest", uri=self.config["uri"], token=self.config["token"], warehouse=warehouse)
        tables = {}
        for name in self.names(catalog):
            frame, table = self.spark.table(f"{catalog}.lake.{name}"), python.load_table(f"lake.{name}")
            rows = sorted((tuple(row) for row in frame.collect()), key=repr)
            assert rows == sorted((tuple(row.values()) for row in table.scan().to_arrow().to_pylist()), key=repr), (warehouse, name)
            # An undo leaves a widened column wide.
            tables[name] = (frame.columns, str(table.spec()), table.refs(), table.properties, rows)
        return tables

    def create(self, name: str, how: str = "CREATE") -> str:
        version = 3 if how != "CREATE" else self.draw.choice((2, 3))
        return f"{how} TABLE floeberg.lake.{name} USING iceberg TBLPROPERTIES ('format-version'='{version}') AS SELECT id, int(id) AS small FROM range(5)"

    def statement(self) -> str:
        names = self.names("floeberg")
        if len(names) < 2:
            return self.create(f"t{self.number()}")
        name, n = self.draw.choice(names), self.number()
        table = "floeberg.lake." + name
        columns = [column for column, _ in self.spark.table(table).dtypes]
        rows = f"SELECT {', '.join(['id'] + ['int(id)'] * (len(columns) - 1))} FROM range({10 * n}, {10 * n + 4})"
        return self.draw.choice(
            [
                f"INSERT INTO {table} {rows}",
                f"INSERT INTO {table} {rows}",
                f"INSERT OVERWRITE {table} {rows}",
                f"DELETE FROM {table} WHERE id % 2 = {n % 2}",
                f"UPDATE {table} SET id = id + 1000 WHERE id % 3 = 0",
                f"ALTER TABLE {table} ADD COLUMN c{n} int",
                f"ALTER TABLE {table} RENAME COLUMN {columns[1]} TO c{n}",
                f"ALTER TABLE {table} ALTER COLUMN {columns[1]} TYPE bigint",
                f"ALTER TABLE {table} ADD PARTITION FIELD bucket({n + 1}, id)",
                f"ALTER TABLE {table} SET TBLPROPERTIES ('p{n}'='x')",
                f"ALTER TABLE {table} CREATE BRANCH b{n}",
                f"ALTER TABLE {table} RENAME TO lake.t{n}",
                f"DROP TABLE {table}",
                self.create(name, "REPLACE"),
            ]
        )


def undo_first_insert(lake: Lake) -> None:
    """The tables of all formats get an empty snapshot, which both clients must read, and Spark must append to."""
    for version in (1, 2, 3):
        lake.spark.sql(f"CREATE TABLE floeberg.lake.v{version} (id bigint) USING iceberg TBLPROPERTIES ('format-version'='{version}')")
    to = lake.revision()
    for undone in (True, False):
        for version in (1, 2, 3):
            lake.spark.sql(f"INSERT INTO floeberg.lake.v{version} VALUES ({version})")
        if undone:
            lake.undo(to)
        rows = [table[-1] for table in lake.content("floeberg", "default").values()]
        assert rows == ([[], [], []] if undone else [[(1,)], [(2,)], [(3,)]]), rows
    for version in (1, 2, 3):
        lake.spark.sql(f"DROP TABLE floeberg.lake.v{version}")


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    lake = Lake(start(**config["session"]), config)
    with open(config["moments"]) as f:
        for moment, balance in list(json.load(f).items())[::4]:
            past = lake.catalog_at(moment)
            sums = [lake.spark.sql(f"SELECT sum(amount) FROM {past}.bank.{table}").first()[0] for table in "ab"]
            assert sums == [balance, 1000 - balance], (moment, sums, balance)

    lake.spark.sql("CREATE NAMESPACE floeberg.lake")
    undo_first_insert(lake)
    for _ in range(2):
        lake.spark.sql(lake.statement())
    seen = {lake.revision(): lake.content("floeberg", "default")}
    for _ in range(config["rounds"]):
        for _ in range(STATEMENTS):
            print(statement := lake.statement(), flush=True)
            lake.spark.sql(statement)
        to = lake.draw.choice(list(seen))
        seen[lake.revision()] = lake.content("floeberg", "default")
        print("undo to", to, lake.undo(to), flush=True)
        now = lake.content("floeberg", "default")
        assert now == seen[to], (now, seen[to])
    for revision, then in seen.items():
        past = lake.content(lake.catalog_at(f"r{revision}"), f"default@r{revision}")
        assert past == then, (revision, past, then)


if __name__ == "__main__":
    main()
