"""Draws tables and SQL statements for Spark. In their texts, @ stands for the table and % for its catalog."""

import random
from dataclasses import dataclass, replace

_TIMES = [
    "1968-12-31 23:59:59",
    "1969-12-31 00:00:00",
    "1969-12-31 23:59:59.999999",
    "1970-01-01 00:00:00",
    "1970-01-01 01:00:00",
    "1970-01-02 00:00:00",
    "2024-02-01 00:00:00",
    "2024-02-29 12:30:00",
    "2025-01-01 00:00:00",
]
_NUMBERS = ["-Infinity", "-1.5", "-0.0", "0.0", "0.1", "1.5", "Infinity", "NaN"]
_LONG = "the same first sixteen characters, "
_BUCKETS = ["bucket(2, {})", "bucket(3, {})"]
_DAYS = ["years({})", "months({})", "days({})"]


@dataclass(frozen=True)
class Kind:
    """A type with its literals, and its transforms other than the identity."""

    values: list[str]
    transforms: list[str]
    promoted: str | None = None


def _each(form: str, values: list) -> list[str]:
    return [form.format(value) for value in values]


KINDS = {
    "boolean": Kind(["true", "false"], []),
    "int": Kind(_each("{}", [-11, -10, -1, 0, 1, 9, 10, 20, 2**31 - 1]), [*_BUCKETS, "truncate(10, {})", "truncate(4, {})"], "bigint"),
    "bigint": Kind(_each("{}L", [-(2**63) + 8, -11, -10, -1, 0, 1, 10, 2**31, 2**63 - 1]), [*_BUCKETS, "truncate(10, {})", "truncate(4, {})"]),
    "float": Kind(_each("float('{}')", _NUMBERS), [], "double"),
    "double": Kind(_each("double('{}')", _NUMBERS), []),
    "decimal(9, 2)": Kind(_each("{}BD", ["-10.01", "-1.00", "-0.01", "0.00", "0.99", "1.00", "10.50"]), [*_BUCKETS, "truncate(100, {})"], "decimal(20, 2)"),
    "decimal(20, 2)": Kind(_each("{}BD", ["-1.00", "-0.01", "0.00", "1.00", "123456789012345678.90"]), [*_BUCKETS, "truncate(100, {})"]),
    "date": Kind(_each("DATE '{}'", sorted({time[:10] for time in _TIMES})), _BUCKETS + _DAYS),
    "timestamp": Kind(_each("TIMESTAMP '{}'", _TIMES), [*_BUCKETS, *_DAYS, "hours({})"]),
    "timestamp_ntz": Kind(_each("TIMESTAMP_NTZ '{}'", _TIMES), [*_BUCKETS, *_DAYS, "hours({})"]),
    "string": Kind(
        _each("'{}'", ["", "a", "ab", "abc", "b", "null", "a/b=&", _LONG + "a", _LONG + "b"]) + ["'\\u00e9'", "'\\uffff'", "'\\U00010348x'"],
        [*_BUCKETS, "truncate(1, {})", "truncate(2, {})"],
    ),
    "binary": Kind(_each("X'{}'", ["", "00", "61", "6162", "7F", "80", "FFFF"]), [*_BUCKETS, "truncate(1, {})"]),
    "uuid": Kind(_each("'{}0000000-0000-0000-0000-000000000001'", list("078f")), _BUCKETS),
    "fixed[2]": Kind(_each("X'{}'", ["0000", "6162", "8000", "FFFF"]), _BUCKETS),
}
# Spark reads and writes these types, but its SQL has no names for them.
UNNAMED = ("uuid", "fixed[2]")


@dataclass(frozen=True)
class Column:
    name: str
    kind: str
    # The column is a struct whose only field, x, has the type.
    nested: bool = False

    @property
    def path(self) -> str:
        return self.name + ".x" * self.nested

    @property
    def definition(self) -> str:
        return f"{self.name} struct<x: {self.kind}>" if self.nested else f"{self.name} {self.kind}"


class Drawn:
    """A table with the columns id, which is unique, and n, which counts the updates of a row, and with drawn ones."""

    def __init__(self, rng: random.Random):
        self.rng = rng
        self.version = rng.choice([2, 2, 2, 2, 3])
        self.columns: list[Column] = []
        # The partition fields: a transform and its column.
        self.fields: list[tuple[str, Column]] = []
        self.rows = 0
        for _ in range(3):
            self.columns.append(self.new_column(named=True))

    def new_column(self, named: bool = False) -> Column:
        kind = self.rng.choice([kind for kind in KINDS if not named or kind not in UNNAMED])
        return Column(self.free_name(), kind, kind not in UNNAMED and self.rng.random() < 0.1)

    def free_name(self) -> str:
        """There are few names, so that a new column often gets that of an earlier one."""
        return self.rng.choice([name for name in "abcde" if all(c.name != name for c in self.columns)])

    def create(self) -> str:
        rng = self.rng
        for column in rng.sample(self.columns, rng.choice([0, 1, 1, 1, 2, 2])):
            self.fields.append((self.transform(column), column))
        properties = {
            "format-version": self.version,
            "write.format.default": rng.choice(["parquet", "parquet", "parquet", "orc", "avro"]),
            "write.metadata.metrics.default": rng.choice(["truncate(16)", "full", "counts", "none"]),
            "write.delete.granularity": rng.choice(["file", "partition"]),
            "write.parquet.compression-codec": "uncompressed",
        } | {f"write.{what}.mode": rng.choice(["copy-on-write", "merge-on-read"]) for what in ("delete", "update", "merge")}
        partitions = ", ".join(transform.format(column.path) for transform, column in self.fields)
        return (
            f"CREATE TABLE @ (id int, n int, {', '.join(c.definition for c in self.columns)}) USING iceberg "
            + (f"PARTITIONED BY ({partitions}) " if partitions else "")
            + f"TBLPROPERTIES ({', '.join(f'{key!r} = {str(value)!r}' for key, value in properties.items())})"
        )

    def transform(self, column: Column) -> str:
        others = KINDS[column.kind].transforms
        return self.rng.choice(others) if others and self.rng.random() < 0.7 else "{}"

    def value(self, column: Column) -> str:
        values = KINDS[column.kind].values
        # Java can't read a plan with a partition of NaN, so most tables should have none.
        if self.rng.random() < 0.9 and any(c == column for _, c in self.fields):
            values = [v for v in values if "NaN" not in v]
        value = "NULL" if self.rng.random() < 0.15 else self.rng.choice(values)
        return f"named_struct('x', {value})" if column.nested else value

    def row(self) -> str:
        self.rows += 1
        return f"({self.rows}, 0, {', '.join(map(self.value, self.columns))})"

    def insert(self, count: int) -> str:
        return f"INSERT INTO @ VALUES {', '.join(self.row() for _ in range(count))}"

    def condition(self, columns: list[Column], depth: int = 2) -> str:
        """Most conditions are on partition fields, because Spark leaves those to the planner."""
        rng = self.rng
        if depth and rng.random() < 0.3:
            form = rng.choice(["({} AND {})", "({} OR {})", "({} OR {})", "NOT ({} OR {})"])
            return form.format(self.condition(columns, depth - 1), self.condition(columns, depth - 1))
        fields = [field for field in self.fields if field[1] in columns]
        transform, column = rng.choice(fields) if fields and rng.random() < 0.7 else ("{}", rng.choice(columns))
        transform = rng.choice([transform, transform, "{}", "{}", self.transform(column)])
        term = "{}" if transform == "{}" else "%.system." + transform
        left = term.format(column.path)
        one, two = (term.format(rng.choice(KINDS[column.kind].values)) for _ in range(2))
        forms = [f"{left} {op} {one}" for op in ("=", "=", "!=", "<", "<", "<=", ">", ">=", ">=")]
        forms += [f"{left} IN ({one}, {two})", f"{left} NOT IN ({one}, {two})", f"NOT ({left} <=> {one})", f"{left} IS NULL", f"{left} IS NOT NULL"]
        if column.kind == "string" and "bucket" not in transform:
            forms += [f"startswith({left}, {one})", f"NOT startswith({left}, {one})"] * 2
        return rng.choice(forms)

    def change_rows(self, condition: str) -> str:
        column = self.rng.choice(self.columns)
        merge = "MERGE INTO @ t USING (SELECT CAST(id AS int) AS k FROM range(1000)) s ON t.id = s.k AND " + condition
        return self.rng.choice(
            [
                f"DELETE FROM @ WHERE {condition}",
                f"DELETE FROM @ WHERE {condition}",
                f"UPDATE @ SET n = n + 1 WHERE {condition}",
                f"UPDATE @ SET n = n + 1, {column.name} = {self.value(column)} WHERE {condition}",
                f"{merge} WHEN MATCHED AND t.id IN (1, 4, 9) THEN DELETE WHEN MATCHED THEN UPDATE SET n = n + 1",
            ]
        )

    def maintain(self) -> str:
        return self.rng.choice(
            [
                "CALL %.system.rewrite_data_files(table => '@', options => map('rewrite-all', 'true'))",
                "CALL %.system.rewrite_data_files(table => '@', options => map('rewrite-all', 'true'))",
                "CALL %.system.rewrite_position_delete_files(table => '@', options => map('rewrite-all', 'true'))",
                "CALL %.system.rewrite_manifests('@')",
            ]
        )

    def alter(self) -> list[str | Column]:
        """Returns changes of the schema or the partitions. A column stands for adding it through Java's library."""
        rng, column = self.rng, self.rng.choice(self.columns)
        match rng.choice(["add", "add", "drop", "again", "rename", "swap", "promote", "promote", "partition", "partition", "partition", "unpartition"]):
            case "add" if len(self.columns) < 4:
                return self._add(self.new_column())
            case "drop" if len(self.columns) > 2:
                return self._drop(column)
            case "again":
                return self._drop(column) + self._add(column)
            case "rename":
                return self._rename(column, self.free_name())
            case "swap":
                other, free = rng.choice([c for c in self.columns if c != column]), self.free_name()
                return self._rename(column, free) + self._rename(other, column.name) + self._rename(replace(column, name=free), other.name)
            case "promote" if promoted := KINDS[column.kind].promoted:
                self._replace(column, replace(column, kind=promoted))
                return [f"ALTER TABLE @ ALTER COLUMN {column.path} TYPE {promoted}"]
            case "unpartition" if self.fields:
                return self._unpartition(rng.choice(self.fields)[1])
        changes, transform = self._unpartition(column), self.transform(column)
        self.fields.append((transform, column))
        return [*changes, f"ALTER TABLE @ ADD PARTITION FIELD {transform.format(column.path)} AS p{rng.getrandbits(24)}"]

    def _add(self, column: Column) -> list[str | Column]:
        self.columns.append(column)
        return [column if column.kind in UNNAMED else f"ALTER TABLE @ ADD COLUMN {column.definition}"]

    def _drop(self, column: Column) -> list[str | Column]:
        self.columns.remove(column)
        return [*self._unpartition(column), f"ALTER TABLE @ DROP COLUMN {column.name}"]

    def _rename(self, column: Column, name: str) -> list[str | Column]:
        self._replace(column, replace(column, name=name))
        return [f"ALTER TABLE @ RENAME COLUMN {column.name} TO {name}"]

    def _replace(self, old: Column, new: Column) -> None:
        self.columns = [new if c == old else c for c in self.columns]
        self.fields = [(transform, new if c == old else c) for transform, c in self.fields]

    def _unpartition(self, column: Column) -> list[str | Column]:
        gone = [transform for transform, c in self.fields if c == column]
        self.fields = [field for field in self.fields if field[1] != column]
        return [f"ALTER TABLE @ DROP PARTITION FIELD {transform.format(column.path)}" for transform in gone]
