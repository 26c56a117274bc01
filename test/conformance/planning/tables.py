"""Writes tables with Iceberg's Java library whose data files don't exist.

Planning reads metadata only. The values of a file exist only here; its bounds, counts and
partition are computed from them.
"""

import json
import math
import random
import uuid
from decimal import Decimal

from pyiceberg.conversions import to_bytes, to_json
from pyiceberg.partitioning import PartitionSpec
from pyiceberg.schema import Schema
from pyiceberg.types import DoubleType, FloatType, IcebergType, StringType

_HOUR = 3_600_000_000
_TIMES = [-62_135_596_800_000_000, -24 * _HOUR - 1, -24 * _HOUR, -_HOUR - 1, -1, 0, 1, _HOUR, 1_600_000_000_123_456]
_NUMBERS = [-math.inf, -1.5, -0.0, 0.0, 0.1, 1.5, math.inf, math.nan]
_LONG = "the same first sixteen characters, "

# The columns of each table: the type and the values that its rows have. The least integers are left
# out: partitions of truncated values have no place for smaller ones.
COLUMNS: dict[str, tuple[str, list]] = {
    "flag": ("boolean", [False, True]),
    "small": ("int", [-(2**31) + 8, -11, -10, -1, 0, 1, 9, 10, 2**31 - 1]),
    "big": ("long", [-(2**63) + 8, -10, -1, 0, 1, 2**31, 2**63 - 1]),
    "single": ("float", _NUMBERS),
    "Ratio": ("double", _NUMBERS),
    "price": ("decimal(9, 2)", [Decimal(t) for t in ("-9999900.00", "-10.01", "-0.01", "0.00", "0.01", "10.50", "1234567.89")]),
    "wide": ("decimal(38, 10)", [Decimal(t) for t in ("-9999999999999999999999999999.9999999999", "0.0000000000", "0.0000000001")]),
    "day": ("date", [-719162, -366, -365, -31, -1, 0, 1, 18000]),
    "clock": ("time", [0, 1, 24 * _HOUR - 1]),
    "at": ("timestamp", _TIMES),
    "instant": ("timestamptz", _TIMES),
    "name": ("string", ["", "a", "a/b %2F=é&", "ab", "b", "é", "\U00010348x", _LONG + "a", _LONG + "b", "\uffff" * 17, "\U0010ffff" * 17]),
    "key": ("uuid", [uuid.UUID(int=n) for n in (0, 1, 2**127 - 1, 2**127, 2**128 - 1)]),
    "hash": ("fixed[4]", [b"\0\0\0\0", b"abcd", b"\x7f\0\0\0", b"\x80\0\0\0", b"\xff\xff\xff\xff"]),
    "raw": ("binary", [b"", b"\0", b"a", b"\x7f", b"\x80", b"\xff" * 20]),
}
NESTED = {"city": ("string", ["Bergen", "Oslo", "Tromsø"]), "zip": ("int", [150, 5003, 9008])}


def schema_json() -> str:
    """Returns the schema of a new table. The catalog assigns other ids."""

    def field(number: int, name: str, kind) -> dict:
        return {"id": number, "name": name, "type": kind, "required": False}

    nested = {"type": "struct", "fields": [field(102 + i, name, kind) for i, (name, (kind, _)) in enumerate(NESTED.items())]}
    fields = [field(i + 1, name, kind) for i, (name, (kind, _)) in enumerate(COLUMNS.items())]
    return json.dumps({"type": "struct", "schema-id": 0, "fields": [*fields, field(100, "place", nested)]})


class Table:
    """A table that is written through Java's library."""

    def __init__(self, jvm, catalog, name: str, version: int, rng: random.Random):
        self.jvm, self.iceberg, self.name, self.rng = jvm, jvm.org.apache.iceberg, name, rng
        schema = self.iceberg.SchemaParser.fromJson(schema_json())
        self.java = catalog.createTable(
            self.iceberg.catalog.TableIdentifier.parse(name), schema, self.iceberg.PartitionSpec.unpartitioned(), {"format-version": str(version)}
        )
        self.files: list[dict] = []
        # The values of each column by its field id, by the path of the file.
        self.rows: dict[str, dict[int, list]] = {}
        # The possible values of a column by its field id, which stays the same if the column is renamed.
        self.values = {self.schema().find_field(column).field_id: values for column, (_, values) in COLUMNS.items()}
        self.values |= {self.schema().find_field(f"place.{column}").field_id: values for column, (_, values) in NESTED.items()}

    def schema(self) -> Schema:
        return Schema.model_validate_json(self.iceberg.SchemaParser.toJson(self.java.schema()))

    def columns(self) -> list[tuple[str, IcebergType, list]]:
        """Returns the name, type and values of each column that has values."""
        schema = self.schema()
        names = {number: schema.find_column_name(number) for number in self.values}
        return [(name, schema.find_type(name), self.values[number]) for number, name in names.items() if name]

    def primitive(self, name: str):
        """Returns Java's object for a type."""
        return self.iceberg.types.Types.fromPrimitiveString(name)

    def add_values(self, column: str, values: list) -> None:
        """Sets the values that rows have in a new column."""
        self.values[self.schema().find_field(column).field_id] = values

    def path(self, folder: str) -> str:
        """Returns the path of a new file."""
        return f"{self.java.location()}/{folder}/{self.rng.getrandbits(64):016x}.parquet"

    def partition_by(self, *terms: str) -> None:
        """Replaces the partition fields. A term is a transform and a column, such as "bucket[4] name"."""
        update = self.java.updateSpec()
        for field in self.java.spec().fields():
            if field.transform().toString() != "void":
                update.removeField(field.name())
        for term in terms:
            transform, column = term.split()
            name = f"{column}_{transform}_{self.java.spec().specId()}".replace(".", "_")
            update.addField(name, self.iceberg.expressions.Expressions.transform(column, self.iceberg.transforms.Transforms.fromString(transform)))
        update.commit()

    def append(self, count: int, branch: str = "main") -> list[dict]:
        """Adds data files in one snapshot and returns their descriptions."""
        files = [self._data_file() for _ in range(count)]
        operation = self.java.newFastAppend().toBranch(branch)
        for file in files:
            operation.appendFile(self.content(file))
        operation.commit()
        self.files += files
        return files

    def delete(self, *files: dict) -> None:
        """Adds delete files in one snapshot."""
        operation = self.java.newRowDelta()
        for file in files:
            operation.addDeletes(self.content(file))
        operation.commit()

    def content(self, file: dict):
        """Returns Java's object for a file that is described in the JSON of the REST specification."""
        node = self.iceberg.util.JsonUtil.mapper().readTree(json.dumps(file))
        return self.iceberg.ContentFileParser.fromJson(node, self.java.specs())

    def _data_file(self) -> dict:
        """Describes a file of up to four rows that share a partition."""
        spec = PartitionSpec.model_validate_json(self.iceberg.PartitionSpecParser.toJson(self.java.spec()))
        schema = self.schema()
        shared = {field.source_id: self._value(field.source_id) for field in spec.fields if str(field.transform) != "void"}
        partition = []
        for field in spec.fields:
            if field.source_id not in shared:
                partition.append(None)
                continue
            kind, value = schema.find_type(field.source_id), shared[field.source_id]
            value = field.transform.transform(kind)(value)
            partition.append(single(field.transform.result_type(kind), value))
        rows = self.rng.randint(1, 4)
        columns = {
            number: [shared[number]] * rows if number in shared else [self._value(number) for _ in range(rows)]
            for number in self.values
            if schema.find_column_name(number)
        }
        path = self.path("data")
        self.rows[path] = columns
        return described(path, spec.spec_id, partition, rows) | self._statistics(schema, columns)

    def _value(self, number: int):
        return None if self.rng.random() < 0.15 else self.rng.choice(self.values[number])

    def _statistics(self, schema: Schema, columns: dict[int, list]) -> dict:
        """Returns the statistics that a writer would keep. Some files and columns have none."""
        if self.rng.random() < 0.1:
            return {}
        counts, nulls, nans, lower, upper = {}, {}, {}, {}, {}
        for number, values in columns.items():
            if self.rng.random() < 0.05:
                continue
            kind = schema.find_type(number)
            present = [v for v in values if v is not None]
            counts[number], nulls[number] = len(values), len(values) - len(present)
            if isinstance(kind, (FloatType, DoubleType)):
                nans[number] = sum(math.isnan(v) for v in present)
                present = [v for v in present if not math.isnan(v)]
            if not present:
                continue
            # -0.0 comes before 0.0.
            present.sort(key=lambda v: (v, math.copysign(1, v)) if isinstance(v, float) else v)
            least, greatest = present[0], present[-1]
            if isinstance(kind, StringType):
                least, greatest = least[:16], above(greatest)
            if isinstance(least, bytes) and str(kind) == "binary":
                least, greatest = least[:16], greatest if len(greatest) <= 16 else None
            lower[number] = to_bytes(kind, least).hex().upper()
            if greatest is not None:
                upper[number] = to_bytes(kind, greatest).hex().upper()
        maps = {"value-counts": counts, "null-value-counts": nulls, "nan-value-counts": nans, "lower-bounds": lower, "upper-bounds": upper}
        return {name: {"keys": list(values), "values": list(values.values())} for name, values in maps.items()}


def described(path: str, spec: int, partition: list, rows: int, content: str = "data", **more) -> dict:
    """Describes a file in the JSON of the REST specification."""
    return {
        "spec-id": spec,
        "content": content,
        "file-path": path,
        "file-format": "parquet",
        "partition": partition,
        "file-size-in-bytes": 1000 + rows,
        "record-count": rows,
    } | {name.replace("_", "-"): value for name, value in more.items()}


def single(kind: IcebergType, value):
    """Returns a value in the JSON form of its type."""
    return None if value is None else to_json(kind, value)


def above(text: str) -> str | None:
    """Returns the upper bound that writers keep for a text: up to 16 characters, the last increased."""
    if len(text) <= 16:
        return text
    for end in range(16, 0, -1):
        if (code := ord(text[end - 1]) + 1) <= 0x10FFFF:
            return text[: end - 1] + chr(code if not 0xD800 <= code < 0xE000 else 0xE000)
    return None
