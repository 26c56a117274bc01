"""Tries each filter with each literal on a column of each type, in files that clients prune in all ways."""

import re
from collections.abc import Iterator

from pyiceberg.io.pyarrow import schema_to_pyarrow
from pyiceberg.schema import Schema
from pyiceberg.types import IntegerType, NestedField
from statements import KINDS

ICEBERG_TYPES = {"bigint": "long", "timestamp": "timestamptz", "timestamp_ntz": "timestamp"}


def tables_of_each_type(lake, pattern: str) -> Iterator[tuple[str, list[str]]]:
    """Yields the name and the filters of a table for each type that matches, and of one in which that type was widened."""
    for kind, about in KINDS.items():
        if not re.fullmatch(pattern, kind):
            continue
        for final in filter(None, [kind, about.promoted]):
            name = "lake.each_" + re.sub(r"\W+", "", f"{kind}_{final}")
            write(lake, name, kind)
            if final != kind:
                lake.spark.sql(f"ALTER TABLE floeberg.{name} ALTER COLUMN x TYPE {final}")
            yield name, list(filters(final))


def write(lake, name: str, kind: str) -> None:
    """Spark and PyIceberg each write a file for each value alone, with a null, and with the previous value."""
    table = lake.catalog.create_table(name, Schema(NestedField(1, "id", IntegerType()), NestedField(2, "x", ICEBERG_TYPES.get(kind, kind))))
    values = KINDS[kind].values
    files = [("NULL", "NULL")] + [(one, other) for i, one in enumerate(values) for other in (one, "NULL", values[i - 1])]
    for i, pair in enumerate(files):
        rows = ", ".join(f"({i}, {value})" for value in pair * 3)
        lake.spark.sql(f"INSERT INTO floeberg.{name} SELECT /*+ COALESCE(1) */ * FROM VALUES {rows}")
    written = table.refresh().scan().to_arrow().cast(schema_to_pyarrow(table.schema(), include_field_ids=False))
    with table.transaction() as transaction:
        for first in range(0, len(written), 6):
            transaction.append(written.slice(first, 6))


def filters(kind: str) -> Iterator[str]:
    values = KINDS[kind].values
    yield from ("x IS NULL", "x IS NOT NULL")
    for i, one in enumerate(values):
        yield from (f"x {operator} {one}" for operator in ("=", "!=", "<", "<=", ">", ">="))
        yield from (f"x {operator} ({one}, {values[i - 3 % len(values)]})" for operator in ("IN", "NOT IN"))
        if kind == "string":
            yield from (f"x {operator} {one[:-1]}%'" for operator in ("LIKE", "NOT LIKE"))
