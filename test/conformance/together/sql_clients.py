"""Spark and DuckDB. Each method is one statement, and has the same arguments as in python_client.py."""

import json
from collections.abc import Callable

import readers
from catalog import Column, Metadata, warehouse
from model import Row, Value
from pyspark.sql import SparkSession

# A partition field has a transform and a column.
Field = tuple[str, str]


class SqlClient:
    types: dict[str, str]
    sql: Callable[[str], list]

    def literal(self, value: Value, column: Column) -> str:
        return f"CAST({'NULL' if value is None else repr(value if isinstance(value, int) else str(value))} AS {self.types[column.type]})"

    def values(self, columns: list[Column], rows: list[Row]) -> str:
        tuples = ", ".join("(" + ", ".join(self.literal(row[c.name], c) for c in columns) + ")" for row in rows)
        return f"SELECT * FROM (VALUES {tuples}) AS v({', '.join(c.name for c in columns)})"

    def declare(self, columns: list[Column]) -> str:
        return ", ".join(f"{c.name} {self.types[c.type]}{' NOT NULL' * c.required}" for c in columns)

    @staticmethod
    def transform(field: Field) -> str:
        return {"identity": field[1], "month": f"month({field[1]})"}.get(field[0], f"{field[0]}(2, {field[1]})")

    def partitioned(self, field: Field | None) -> str:
        return f"PARTITIONED BY ({self.transform(field)})" if field else ""

    @staticmethod
    def listed(properties: dict[str, str]) -> str:
        return ", ".join(f"'{key}' = '{value}'" for key, value in properties.items())

    def alter(self, table: str, change: str) -> None:
        self.sql(f"ALTER TABLE floeberg.{table} {change}")

    def append(self, table: str, columns: list[Column], rows: list[Row]) -> None:
        self.sql(f"INSERT INTO floeberg.{table} {self.values(columns, rows)}")

    def delete(self, table: str, ids: list[int]) -> None:
        self.sql(f"DELETE FROM floeberg.{table} WHERE id IN ({', '.join(map(str, ids))})")

    def merge(self, table: str, columns: list[Column], rows: list[Row]) -> None:
        names = [c.name for c in columns]
        self.sql(
            f"MERGE INTO floeberg.{table} AS t USING ({self.values(columns, rows)}) AS s ON t.id = s.id "
            f"WHEN MATCHED THEN UPDATE SET {', '.join(f'{n} = s.{n}' for n in names[1:])} "
            f"WHEN NOT MATCHED THEN INSERT ({', '.join(names)}) VALUES ({', '.join('s.' + n for n in names)})"
        )

    def add_column(self, table: str, column: Column) -> None:
        self.alter(table, f"ADD COLUMN {self.declare([column])}")

    def drop_column(self, table: str, name: str) -> None:
        self.alter(table, f"DROP COLUMN {name}")

    def rename_column(self, table: str, name: str, new: str) -> None:
        self.alter(table, f"RENAME COLUMN {name} TO {new}")

    def widen(self, table: str, name: str) -> None:
        self.alter(table, f"ALTER COLUMN {name} TYPE BIGINT")

    def make_optional(self, table: str, name: str) -> None:
        self.alter(table, f"ALTER COLUMN {name} DROP NOT NULL")


class Spark(SqlClient):
    name, key, types = "Spark", "admin", {"int": "INT", "long": "BIGINT", "string": "STRING", "date": "DATE"}

    def __init__(self, session: SparkSession, conf: dict[str, str]) -> None:
        self.session, self.conf, self.catalogs = session, conf, set()

    def sql(self, statement: str) -> list:
        return self.session.sql(statement).collect()

    def catalog(self, name: str, settings: dict[str, str]) -> str:
        """Defines a catalog that differs from floeberg by some settings."""
        if name not in self.catalogs:
            self.catalogs.add(name)
            ours, prefix = "spark.sql.catalog.floeberg", f"spark.sql.catalog.{name}"
            copied = {key.replace(ours, prefix): value for key, value in self.conf.items() if key.startswith(ours)}
            for key, value in (copied | {f"{prefix}.{key}": value for key, value in settings.items()}).items():
                self.session.conf.set(key, value)
        return name

    def read(self, table: str, revision: int | None) -> list[Row]:
        catalog = "floeberg" if revision is None else self.catalog(f"r{revision}", {"warehouse": warehouse(revision)})
        return [row.asDict() for row in self.sql(f"SELECT * FROM {catalog}.{table}")]

    def create(self, table: str, columns: list[Column], field: Field | None, properties: dict[str, str]) -> None:
        self.sql(f"CREATE TABLE floeberg.{table} ({self.declare(columns)}) USING iceberg {self.partitioned(field)} TBLPROPERTIES ({self.listed(properties)})")

    def replace(self, table: str, columns: list[Column], field: Field | None, version: int, rows: list[Row]) -> None:
        self.sql(
            f"CREATE OR REPLACE TABLE floeberg.{table} USING iceberg {self.partitioned(field)} "
            f"TBLPROPERTIES ('format-version' = '{version}') AS {self.values(columns, rows)}"
        )

    def partition(self, table: str, metadata: Metadata, field: Field) -> None:
        change = f"REPLACE PARTITION FIELD {metadata.partition[0]['name']} WITH" if metadata.partition else "ADD PARTITION FIELD"
        self.alter(table, f"{change} {self.transform(field)}")

    def tag(self, table: str, name: str, snapshot: int) -> None:
        self.alter(table, f"CREATE OR REPLACE TAG {name} AS OF VERSION {snapshot}")

    def rename(self, table: str, new: str) -> None:
        self.alter(table, f"RENAME TO {new}")

    def drop(self, table: str, purge: bool) -> None:
        self.sql(f"DROP TABLE floeberg.{table}{' PURGE' * purge}")


class DuckDB(SqlClient):
    name, types = "DuckDB", {"int": "INT", "long": "BIGINT", "string": "VARCHAR", "date": "DATE"}

    def __init__(self, config: dict, key: str) -> None:
        self.key, self.uri = key, config["uri"]
        self.sql = readers.DuckDB(config["duckdb"], config["attach"] + "; SET threads = 1").query

    def attach(self, token: str) -> None:
        self.token = token
        self.sql(
            f"DETACH floeberg; CREATE OR REPLACE SECRET floeberg_key (TYPE iceberg, TOKEN '{token}'); "
            f"ATTACH 'default' AS floeberg (TYPE iceberg, ENDPOINT '{self.uri}', SECRET floeberg_key)"
        )

    def read(self, table: str, revision: int | None) -> list[Row]:
        catalog, attach = "floeberg", ""
        if revision is not None:
            catalog = "past"
            attach = f"DETACH DATABASE IF EXISTS past; ATTACH '{warehouse(revision)}' AS past (TYPE iceberg, ENDPOINT '{self.uri}', SECRET floeberg_key);"
        return [json.loads(row) for row in self.sql(f"{attach} SELECT to_json(t) FROM {catalog}.{table} t")]

    def create(self, table: str, columns: list[Column], field: Field | None, properties: dict[str, str]) -> None:
        self.sql(f"CREATE TABLE floeberg.{table} ({self.declare(columns)}) {self.partitioned(field)} WITH ({self.listed(properties)})")

    def partition(self, table: str, _: Metadata, field: Field) -> None:
        self.alter(table, f"SET {self.partitioned(field)}")

    def rename(self, table: str, new: str) -> None:
        # DuckDB remembers the names that it has seen, and reports an error after a successful rename to one of them.
        self.attach(self.token)
        self.alter(table, f"RENAME TO {new.partition('.')[2]}")

    def drop(self, table: str, purge: bool) -> None:
        assert not purge
        self.sql(f"DROP TABLE floeberg.{table}")
