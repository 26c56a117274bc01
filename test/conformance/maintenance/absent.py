"""Writes tables whose files lack columns. Clients read a default or a partition's value there, which a compaction then stores."""

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING

import pyarrow as pa
import pyarrow.parquet as pq
import requests
from each_filter import ICEBERG_TYPES
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat
from pyiceberg.schema import Schema
from pyiceberg.types import IntegerType, NestedField
from statements import KINDS

if TYPE_CHECKING:
    from job import Lake

# The second value of each type, in JSON.
_DEFAULTS = {
    "boolean": False,
    "int": -10,
    "bigint": -11,
    "float": -1.5,
    "double": -1.5,
    "decimal(9, 2)": "-1.00",
    "decimal(20, 2)": "-0.01",
    "date": "1969-12-31",
    "timestamp": "1969-12-31T00:00:00+00:00",
    "timestamp_ntz": "1969-12-31T00:00:00",
    "string": "a",
    "binary": "00",
    "uuid": "70000000-0000-0000-0000-000000000001",
    "fixed[2]": "6162",
}


def tables_with_absent_columns(lake: Lake, pattern: str) -> Iterator[tuple[str, list[str]]]:
    """Yields the name and the filters of some tables for each type that matches."""
    for kind, about in KINDS.items():
        if not re.fullmatch(pattern, kind):
            continue
        prefix, value = "lake.absent_" + re.sub(r"\W+", "", kind), about.values[1]
        partitioned(lake, prefix, kind)
        yield prefix, [f"x = {value}", f"x != {value}"]
        for parent in (None, "s", "l"):
            with_default(lake, f"{prefix}_{parent}".lower(), kind, parent)
            yield f"{prefix}_{parent}".lower(), [] if parent == "l" else [f"{'s.' if parent else ''}x {operator} {value}" for operator in ("=", "!=")]


def partitioned(lake: Lake, name: str, kind: str) -> None:
    """Each of three partitions has a file of Spark, and four files without the column, as after an import from Hive."""
    table = lake.catalog.create_table(name, Schema(NestedField(1, "id", IntegerType()), NestedField(2, "x", ICEBERG_TYPES.get(kind, kind))))
    table.update_spec().add_identity("x").commit()
    values = KINDS[kind].values
    lake.spark.sql(f"INSERT INTO floeberg.{name} VALUES (0, NULL), (1, {values[0]}), (2, {values[1]})")
    rows = pa.table([[3]], schema=pa.schema([pa.field("id", pa.int32(), metadata={"PARQUET:field_id": "1"})]))
    partitions = [task.file.partition for task in table.refresh().scan().plan_files()]
    with table.transaction() as transaction, transaction.update_snapshot().fast_append() as append:
        for i, partition in enumerate(partitions * 4):
            file = table.io.new_output(f"{table.location()}/data/imported-{i}.parquet")
            with file.create() as out:
                pq.write_table(rows, out)
            sizes = {"record_count": 1, "file_size_in_bytes": len(file)}
            append.append_data_file(
                DataFile.from_args(content=DataFileContent.DATA, file_path=file.location, file_format=FileFormat.PARQUET, partition=partition, **sizes)
            )


def with_default(lake: Lake, name: str, kind: str, parent: str | None) -> None:
    """Adds the column x with a default: to the row, to a struct, or to the structs in a list."""
    sql = lake.spark.sql
    sql(f"CREATE TABLE floeberg.{name} (id int, s struct<a: int>, l array<struct<a: int>>) TBLPROPERTIES ('format-version' = '3')")
    for _ in range(2):
        sql(f"INSERT INTO floeberg.{name} VALUES (0, NULL, NULL), (1, struct(1), array(struct(1), NULL)), (2, struct(NULL), array())")
    table = lake.catalog.load_table(name)
    schema = table.schema().model_dump(mode="json", by_alias=True, exclude_none=True)
    _, s, items = schema["fields"]
    struct = {None: schema, "s": s["type"], "l": items["type"]["element"]}[parent]
    struct["fields"].append({"id": 99, "name": "x", "required": False, "type": ICEBERG_TYPES.get(kind, kind), "initial-default": _DEFAULTS[kind]})
    updates = [{"action": "add-schema", "schema": schema | {"schema-id": 1}}, {"action": "set-current-schema", "schema-id": -1}]
    url = "{}/v1/default/namespaces/{}/tables/{}".format(lake.config["uri"], *name.split("."))
    requests.post(url, json={"requirements": [], "updates": updates}, headers={"Authorization": "Bearer " + lake.config["token"]}).raise_for_status()
