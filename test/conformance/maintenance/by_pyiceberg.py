"""Writes drawn tables with PyIceberg, with types that Spark lacks and with imported files that have no field ids."""

import random
import uuid

import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg.io.pyarrow import schema_to_pyarrow
from pyiceberg.schema import Schema
from pyiceberg.transforms import parse_transform
from pyiceberg.types import DoubleType, IntegerType, ListType, LongType, MapType, NestedField, StringType
from tables import COLUMNS

_PARTITIONS = [
    ("flag", "identity"),
    ("small", "identity"),
    ("small", "bucket[2]"),
    ("big", "truncate[10]"),
    ("price", "identity"),
    ("day", "month"),
    ("clock", "identity"),
    ("at", "day"),
    ("instant", "hour"),
    ("name", "truncate[2]"),
]
_NESTED = {
    "items": (ListType(101, StringType(), False), [[], ["a", None], ["b"]]),
    "dict": (MapType(102, StringType(), 103, DoubleType(), False), [[], [("a", None), ("b", 1.5)]]),
}


class PyIcebergTable:
    def __init__(self, catalog, name: str, seed: int):
        self.name, self.rng, self.rows = name, random.Random(seed), 0
        self.log: list[str] = []
        # Spark can't read a table with a time.
        columns = {column: kind for column, kind in COLUMNS.items() if column != "clock" or seed % 4 == 0} | _NESTED
        fields = [NestedField(i + 2, column, kind, required=False) for i, (column, (kind, _)) in enumerate(columns.items())]
        schema = Schema(NestedField(1, "id", IntegerType(), required=True), *fields)
        self.table = catalog.create_table(name, schema, properties={"format-version": 2 - seed % 2})
        self.values = {column: values for column, (_, values) in columns.items()}

    def write(self) -> list[str]:
        """Writes the table and returns filters for it."""
        for _ in range(3):
            self.append()
        self.add_files()
        self.table.manage_snapshots().create_tag(self.table.current_snapshot().snapshot_id, "middle").commit()
        column, transform = self.rng.choice([p for p in _PARTITIONS if p[0] in self.values])
        self.log.append(f"partition by {transform} of {column}")
        with self.table.update_spec() as update:
            update.add_field(column, parse_transform(transform), "part 1")
        self.values[column] = self.rng.sample(inner if len(inner := self.values[column][1:-1]) > 1 else self.values[column], 2)
        for i in range(6):
            self.append()
            if i == 2:
                self.table.delete(f"id = {self.rng.randrange(self.rows)}")
                with self.table.update_schema() as update:
                    update.rename_column("Ratio", "share").update_column("single", DoubleType()).add_column("later", LongType())
                self.values |= {"share": self.values["Ratio"], "later": [1, 2]}
        return ["small < 0", "name > 'a'", "share >= 0.1", "later is null", "later != 1", "small not in (0, 1)", "price = 0.01", "flag = true and big <= 0"]

    def batch(self, field_ids: bool) -> pa.Table:
        schema = schema_to_pyarrow(self.table.schema(), include_field_ids=field_ids)
        ids = range(self.rows, self.rows + 8)
        self.rows = ids.stop
        columns = [pa.array(ids, pa.int32())]
        for field in list(schema)[1:]:
            values = [None if self.rng.random() < 0.15 else self.rng.choice(self.values[field.name]) for _ in ids]
            columns.append(pa.array([v.bytes if isinstance(v, uuid.UUID) else v for v in values], field.type))
        return pa.table(columns, schema=schema)

    def append(self) -> None:
        self.table.append(self.batch(field_ids=True))

    def add_files(self) -> None:
        paths = [f"{self.table.location()}/data/imported-{i}.parquet" for i in range(2)]
        for path in paths:
            with self.table.io.new_output(path).create() as out:
                pq.write_table(self.batch(field_ids=False), out, store_decimal_as_integer=True)
        self.table.add_files(paths)
