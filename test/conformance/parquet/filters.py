"""Reads a new file with filters, in engines that skip rows by its bounds, its page index and its Bloom filters."""

import datetime
import math
import operator
import struct
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

import pyarrow as pa
from columns import COLUMNS
from engines import Engines

OPERATORS = {"=": operator.eq, "<": operator.lt, ">=": operator.ge, ">": operator.gt}
SPARK_TYPES = {"int8": "INT", "int32": "INT", "int64": "BIGINT", "bool": "BOOLEAN", "date32[day]": "DATE", "timestamp[us, tz=UTC]": "TIMESTAMP"}
SPARK_TYPES |= {"fixed_size_binary[5]": "BINARY"}


@dataclass
class Filter:
    column: str
    operator: str
    # None stands for IS NULL.
    value: Any

    def selects(self, value: Any, engine: str) -> bool:
        if value is None or self.value is None:
            return value is self.value
        if isinstance(value, float) and engine != "ClickHouse":  # NaN is equal to itself, and above all numbers.
            return OPERATORS[self.operator](*((True, 0) if math.isnan(f) else (False, f) for f in (value, self.value)))
        return OPERATORS[self.operator](value, self.value)

    def sql(self, engine: str) -> str:
        if self.value is None:
            return f"{self.column} IS NULL"
        return f"{self.column} {self.operator} {literal(self.value, COLUMNS[self.column].type, engine)}"


def spark_type(kind: pa.DataType) -> str:
    return SPARK_TYPES.get(str(kind), str(kind).replace("decimal128", "decimal"))


def literal(value: Any, kind: pa.DataType, engine: str) -> str:
    clickhouse = engine == "ClickHouse"
    if kind == pa.uuid():
        return f"'{uuid.UUID(bytes=value)}'"
    if isinstance(value, bytes):
        return f"unhex('{value.hex()}')"
    if isinstance(value, str):
        return {"DuckDB": "decode({})"}.get(engine, "CAST({} AS String)").format(f"unhex('{value.encode().hex()}')")
    if isinstance(value, float) and clickhouse:  # Its parser of numbers is not exact.
        return f"reinterpretAsFloat{kind.bit_width}(unhex('{struct.pack('<f' if kind.bit_width == 32 else '<d', value).hex()}'))"
    name = spark_type(kind)
    if name == "DATE":
        value, name = datetime.date(1970, 1, 1) + datetime.timedelta(days=value), "Date32" if clickhouse else name
    elif name == "TIMESTAMP":
        value = datetime.datetime(1970, 1, 1) + datetime.timedelta(microseconds=value)
        name = {"ClickHouse": "DateTime64(6, 'UTC')", "DuckDB": "TIMESTAMPTZ"}.get(engine, name)
    text = f"{value:f}" if pa.types.is_decimal(kind) else str(value).lower()
    return f"CAST('{text}' AS {name})"


def draw_filters(rng: Random, values: dict[str, list[Any]], count: int) -> list[Filter]:
    """Returns filters for each primitive column in turn. Their literals are values of the column, or a zero."""
    names = [name for name in values if name in COLUMNS and not pa.types.is_nested(COLUMNS[name].type)]
    rng.shuffle(names)
    filters = []
    for i in range(count):
        name = names[i % len(names)]
        value = rng.choice(values[name])
        if isinstance(value, float) and rng.random() < 0.3:
            value = rng.choice([0.0, -0.0])
        # Engines differ in the order of UUIDs.
        filters.append(Filter(name, "=" if name == "uid" or rng.random() < 0.4 else rng.choice(list(OPERATORS)), value))
    return filters


def read(engines: Engines, table: str, path: Path, filters: list[Filter], spark_filters: int) -> Iterator[tuple[str, Filter, list[int]]]:
    """Yields the ids that an engine selects with a filter."""
    for f in filters:
        yield "DuckDB", f, [row[0] for row in engines.duckdb.execute(f"SELECT id FROM '{path}' WHERE {f.sql('DuckDB')}").fetchall()]
        printed = engines.clickhouse.query(f"SELECT id FROM file('{path}', Parquet) WHERE {f.sql('ClickHouse')}", "CSV")
        yield "ClickHouse", f, [int(n) for n in str(printed).split()]
    # Spark is slow. Its own reader uses the page index, but has no UUIDs. Iceberg's reader uses the manifest and the Bloom filters.
    spark, some = engines.spark, filters[:spark_filters]
    columns = ", ".join({f"{f.column} {spark_type(COLUMNS[f.column].type)}" for f in some if f.column != "uid"})
    spark.read.schema("id BIGINT, " + columns).parquet(str(path)).createOrReplaceTempView("new_file")
    for engine, source, chosen in (
        ("Spark", "new_file", [f for f in some if f.column != "uid"]),
        ("Iceberg", "floeberg." + table, [f for f in some if f.operator == "="]),
    ):
        found = spark.sql(" UNION ALL ".join(f"SELECT {i}, id FROM {source} WHERE {f.sql(engine)}" for i, f in enumerate(chosen))).collect() if chosen else []
        for i, f in enumerate(chosen):
            yield engine, f, [row[1] for row in found if row[0] == i]


def check_bloom_filters(engines: Engines, path: Path, values: dict[str, list[Any]]) -> list[str]:
    """DuckDB must find that the filters exclude absent ids. Otherwise the filtered reads would prove nothing about them."""
    probes = " UNION ALL ".join(f"FROM parquet_bloom_probe('{path}', 'id', {len(values['id']) + n}::BIGINT)" for n in range(20))
    (share,) = engines.duckdb.execute(f"SELECT avg(bloom_filter_excludes::INT) FROM ({probes})").fetchall()[0]
    return [] if share > 0.8 else [f"the Bloom filters exclude only {share:.0%} of absent values"]
