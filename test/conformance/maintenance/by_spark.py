"""Writes drawn tables with Spark, with many small files and three kinds of deletes."""

import random
import uuid

import pyarrow as pa
import pyarrow.parquet as pq
from statements import Column, Drawn

_NESTED = "items array<struct<x: int, y: string>>, dict map<string, array<double>>"
_ITEMS = ["NULL", "array()", "array(NULL, named_struct('x', 1, 'y', NULL))", "array(named_struct('x', NULL, 'y', 'b'), named_struct('x', -2, 'y', ''))"]
_DICTS = ["NULL", "map()", "map('a', NULL)", "map('a', array(), 'b', array(1.5D, NULL, double('NaN')))"]


class Crowded(Drawn):
    """A drawn Parquet table with a list and a map. Most rows are in two partitions."""

    def __init__(self, rng: random.Random, version: int):
        super().__init__(rng)
        self.version = version
        self.usual: dict[tuple[Column, int], str] = {}

    def create(self) -> str:
        return super().create().replace("n int,", f"n int, {_NESTED},", 1)

    def row(self) -> str:
        self.rows += 1
        values = [self.value(column) for column in self.columns]
        for i, column in enumerate(self.columns):
            if self.rows % 11 and any(c == column for _, c in self.fields):
                values[i] = self.usual.setdefault((column, self.rows % 2), values[i])
        return f"({self.rows}, 0, {self.rng.choice(_ITEMS)}, {self.rng.choice(_DICTS)}, {', '.join(values)})"


class SparkTable:
    def __init__(self, spark, catalog, name: str, seed: int):
        self.spark, self.catalog, self.name, self.rng = spark, catalog, name, random.Random(seed)
        self.iceberg = spark._jvm.org.apache.iceberg
        self.drawn = Crowded(self.rng, 1 if seed % 7 == 4 else 2 + seed % 2)
        # PyIceberg can't read equality deletes, so half of the tables have none.
        self.has_equality_deletes = seed % 4 >= 2 and self.drawn.version > 1
        self.has_like_manifests = seed % 5 >= 2
        self.log: list[str] = []

    def sql(self, statement: str) -> None:
        self.log.append(statement)
        self.spark.sql(statement.replace("%.system", "floeberg.system").replace("@", "floeberg." + self.name)).collect()

    def java(self):
        return self.iceberg.spark.Spark3Util.loadIcebergTable(self.spark._jsparkSession, "floeberg." + self.name)

    def write(self) -> list[str]:
        """Writes the table and returns filters for it."""
        rng, drawn = self.rng, self.drawn
        self.sql(drawn.create())
        properties = {
            "write.format.default": "parquet",
            "write.parquet.compression-codec": rng.choice(["zstd", "snappy", "gzip", "uncompressed"]),
            "write.distribution-mode": "none",
        } | {f"write.{what}.mode": "merge-on-read" if drawn.version > 1 else "copy-on-write" for what in ("delete", "update")}
        if drawn.version == 1:
            properties["write.merge.mode"] = "copy-on-write"
        self.sql(f"ALTER TABLE @ SET TBLPROPERTIES ({', '.join(f'{key!r} = {value!r}' for key, value in properties.items())})")
        for last in (False, True):
            steps = [self.insert, self.change_rows, self.delete_equal, self.delete_few]
            for step in [self.insert, self.insert, *rng.sample(steps, len(steps))]:
                step()
            if not last:
                self.sql("ALTER TABLE @ CREATE TAG middle")
            for _ in range(rng.randint(1 - last, 2)):
                self.alter()
        filters = [drawn.condition(drawn.columns).replace("%.system", "floeberg.system") for _ in range(4)]
        if self.has_like_manifests:
            self.repeat_rows()
        self.set_layout()
        return filters

    def set_layout(self) -> None:
        """Gives half of the tables a sort order, and half Bloom filters."""
        rng, columns = self.rng, self.drawn.columns
        if rng.random() < 0.5:
            terms = [self.drawn.transform(column).format(column.path) for column in rng.sample(columns, 2)]
            self.sql(
                "ALTER TABLE @ WRITE LOCALLY ORDERED BY "
                + ", ".join(f"{term} {rng.choice(['ASC', 'DESC'])} NULLS {rng.choice(['FIRST', 'LAST'])}" for term in terms)
            )
        if rng.random() < 0.5:
            properties = ", ".join(f"'write.parquet.bloom-filter-enabled.column.{column.path}' = 'true'" for column in columns)
            self.sql(f"ALTER TABLE @ SET TBLPROPERTIES ({properties})")

    def repeat_rows(self) -> None:
        """Appends two rows five times, because manifests with a null partition are merged only if their summaries are the same."""
        statement = self.drawn.insert(2)
        for _ in range(5):
            self.sql(statement)

    def insert(self) -> None:
        self.sql(self.drawn.insert(12))

    def change_rows(self) -> None:
        self.sql(self.drawn.change_rows(f"id % 7 = {self.rng.randrange(7)}"))

    def delete_few(self) -> None:
        self.sql(f"DELETE FROM @ WHERE id % 9 = {self.rng.randrange(9)}")

    def alter(self) -> None:
        for change in self.drawn.alter():
            if isinstance(change, Column):
                self.log.append(f"add {change}")
                self.java().updateSchema().addColumn(change.name, self.iceberg.types.Types.fromPrimitiveString(change.kind)).commit()
            else:
                self.sql(change)
        if self.drawn.version == 2 and self.rng.random() < 0.1:
            self.drawn.version = 3
            self.sql("ALTER TABLE @ SET TBLPROPERTIES ('format-version' = '3')")
            self.insert()  # It assigns the row ids.

    def delete_equal(self) -> None:
        """Deletes ids in the partition of a drawn file, as Flink does."""
        if not self.has_equality_deletes:
            return
        java, files = self.java(), []
        tasks = java.newScan().planFiles().iterator()
        while tasks.hasNext():
            files.append(tasks.next().file())
        like = self.rng.choice(sorted(files, key=lambda f: (f.dataSequenceNumber(), f.partition().toString())))
        ids = self.rng.sample(range(1, self.drawn.rows + 10), 6)
        self.log.append(f"equality deletes of {ids} in {like.partition().toString()}")
        field = java.schema().findField("id").fieldId()
        schema = pa.schema([pa.field("id", pa.int32(), metadata={"PARQUET:field_id": str(field)})])
        file = self.catalog.load_table(self.name).io.new_output(f"{java.location()}/data/{uuid.uuid4()}.parquet")
        with file.create() as out:
            pq.write_table(pa.table([ids], schema=schema), out)
        fields = self.spark.sparkContext._gateway.new_array(self.spark._jvm.int, 1)
        fields[0] = field
        builder = self.iceberg.FileMetadata.deleteFileBuilder(java.specs()[like.specId()]).ofEqualityDeletes(fields)
        builder.withPath(file.location).withFormat("parquet").withFileSizeInBytes(len(file)).withRecordCount(len(ids))
        java.newRowDelta().addDeletes(builder.withPartition(like.partition()).build()).commit()
