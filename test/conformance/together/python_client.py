"""PyIceberg. It reads formats 2 and 3, and writes format 2."""

from functools import lru_cache

import pyarrow as pa
from catalog import Column, Metadata, warehouse
from model import Row
from pyiceberg.catalog import Catalog, load_catalog
from pyiceberg.expressions import In
from pyiceberg.partitioning import PartitionField, PartitionSpec
from pyiceberg.schema import Schema
from pyiceberg.table import Table
from pyiceberg.transforms import BucketTransform, IdentityTransform, MonthTransform, TruncateTransform
from pyiceberg.types import DateType, IntegerType, LongType, NestedField, StringType
from sql_clients import Field

TYPES = {"int": IntegerType(), "long": LongType(), "string": StringType(), "date": DateType()}
ARROW_TYPES = {"int": pa.int32(), "long": pa.int64(), "string": pa.string(), "date": pa.date32()}
TRANSFORMS = {"identity": IdentityTransform(), "bucket": BucketTransform(2), "truncate": TruncateTransform(2), "month": MonthTransform()}


@lru_cache(maxsize=16)
def connect(uri: str, token: str, revision: int | None) -> Catalog:
    return load_catalog("python", type="rest", uri=uri, token=token, warehouse=warehouse(revision))


def arrow(columns: list[Column], rows: list[Row]) -> pa.Table:
    return pa.Table.from_pylist(rows, pa.schema([pa.field(c.name, ARROW_TYPES[c.type], not c.required) for c in columns]))


class PyIceberg:
    name = "PyIceberg"

    def __init__(self, uri: str, key: str, token: str) -> None:
        self.uri, self.key, self.token = uri, key, token
        self.catalog = connect(uri, token, None)

    def table(self, table: str) -> Table:
        return self.catalog.load_table(table)

    def read(self, table: str, revision: int | None) -> list[Row]:
        return connect(self.uri, self.token, revision).load_table(table).scan().to_arrow().to_pylist()

    def ids_at(self, table: str, snapshot: int) -> list[int]:
        return self.table(table).scan(snapshot_id=snapshot, selected_fields=("id",)).to_arrow()["id"].to_pylist()

    def create(self, table: str, columns: list[Column], field: Field | None, properties: dict[str, str]) -> None:
        schema = Schema(*(NestedField(i, c.name, TYPES[c.type], c.required) for i, c in enumerate(columns, 1)))
        fields = []
        if field:
            transform, name = field
            fields = [PartitionField(schema.find_field(name).field_id, 1000, TRANSFORMS[transform], name if transform == "identity" else f"{name}_{transform}")]
        self.catalog.create_table(table, schema, partition_spec=PartitionSpec(*fields), properties=dict(properties))

    def append(self, table: str, columns: list[Column], rows: list[Row]) -> None:
        self.table(table).append(arrow(columns, rows))

    def delete(self, table: str, ids: list[int]) -> None:
        self.table(table).delete(In("id", ids))

    def merge(self, table: str, columns: list[Column], rows: list[Row]) -> None:
        self.table(table).overwrite(arrow(columns, rows), In("id", [row["id"] for row in rows]))

    def add_column(self, table: str, column: Column) -> None:
        self.table(table).update_schema().add_column(column.name, TYPES[column.type]).commit()

    def drop_column(self, table: str, name: str) -> None:
        self.table(table).update_schema().delete_column(name).commit()

    def rename_column(self, table: str, name: str, new: str) -> None:
        self.table(table).update_schema().rename_column(name, new).commit()

    def widen(self, table: str, name: str) -> None:
        self.table(table).update_schema().update_column(name, LongType()).commit()

    def make_optional(self, table: str, name: str) -> None:
        self.table(table).update_schema().make_column_optional(name).commit()

    def partition(self, table: str, metadata: Metadata, field: Field) -> None:
        with self.table(table).update_spec() as update:
            for old in metadata.partition:
                update.remove_field(old["name"])
            update.add_field(field[1], TRANSFORMS[field[0]])

    def tag(self, table: str, name: str, snapshot: int) -> None:
        self.table(table).manage_snapshots().create_tag(snapshot, name).commit()

    def rename(self, table: str, new: str) -> None:
        self.catalog.rename_table(table, new)

    def drop(self, table: str, purge: bool) -> None:
        self.catalog.drop_table(table, purge_requested=purge)
