"""Has the catalog compact the Parquet files of five writers, and compares the new file with the drawn values.

start.py runs it. In the configuration, "session" has the arguments for session.py, "uri" and "token" lead to the catalog, and "program" is
the path of floeberg. "tables" tables are drawn from "seed" on, with up to "rows" rows in a file, and read with "filters" filters,
of which Spark gets "spark_filters".
"""

import os
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path
from random import Random
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
from columns import COLUMNS, draw_values, plain_values
from engines import Engines
from filters import check_bloom_filters, draw_filters, read
from pyiceberg.catalog import load_catalog
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat
from pyiceberg.table import Table
from pyiceberg.typedef import Record
from writers import WRITERS, Options, Writer, by_spark

FILES = 6
Values = dict[str, list[Any]]


class Job:
    def __init__(self, config: dict[str, Any]):
        self.config, self.engines = config, Engines(config["session"])
        self.catalog = load_catalog("python", type="rest", uri=config["uri"], token=config["token"])
        self.counts: Counter[str] = Counter()

    def compact(self, table: Table) -> tuple[str, set[Path]]:
        """Returns the printed text, and the data files afterwards."""
        env = os.environ | {"FLOEBERG_ADDR": self.config["uri"], "FLOEBERG_KEY": self.config["token"]}
        command = [self.config["program"], "table", "maintain", ".".join(table.name()), "--only", "compact"]
        done = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
        return done.stdout + done.stderr, {local(task.file.file_path) for task in table.refresh().scan().plan_files()}

    def check_table(self, seed: int) -> list[str]:
        rng, writer = Random(seed), WRITERS[seed % len(WRITERS)]
        schema = pa.schema([("id", pa.int64()), *((name, c.type) for name, c in COLUMNS.items() if name not in writer.lacks)])
        name, rows = f"files.{writer.name}{seed}", max(self.config["rows"] // rng.choice([1, 4, 20]), 150)
        table = self.catalog.create_table(name, schema, properties=draw_properties(rng, schema.names, rows))
        values, paths = write_files(writer, Options(rng, self.engines), table, schema, rows)
        chunks = (group.column(i) for m in map(pq.read_metadata, paths) for group in map(m.row_group, range(m.num_row_groups)) for i in range(m.num_columns))
        self.counts.update({f"{writer.name} {encoding}" for chunk in chunks for encoding in chunk.encodings})
        printed, files = self.compact(table)
        if len(files) > 1:
            return [f"{len(files)} files are left: {printed}"]
        (path,) = files
        faults = compare("PyArrow", pq.read_table(path), schema, values)
        columns = ", ".join("uid::BLOB AS uid" if column == "uid" else column for column in schema.names)
        faults += compare("DuckDB", self.engines.duckdb.execute(f"SELECT {columns} FROM '{path}'").to_arrow_table(), schema, values)
        for engine, f, ids in read(self.engines, name, path, draw_filters(rng, values, self.config["filters"]), self.config["spark_filters"]):
            want = [i for i, value in zip(values["id"], values[f.column], strict=True) if f.selects(value, engine)]
            self.counts[f"filters in {engine}"] += 1
            if sorted(ids) != want:
                faults.append(f"{engine} finds {len(ids)} rows instead of {len(want)} where {f.sql(engine)[:200]}")
        self.counts["rows"] += FILES * rows
        return faults + check_bloom_filters(self.engines, path, values)

    def check_kept_files(self) -> list[str]:
        """A file that the catalog can't read must stay, for a true reason, while the others are compacted."""
        rows, faults = pa.table({"at": pa.array(range(9), pa.timestamp("us", "UTC"))}), []
        before_1900 = pa.table({"at": [-(2**52)] * len(rows)}, rows.schema)
        for reason, write in {
            "INT96": lambda path: pq.write_table(before_1900, path, use_deprecated_int96_timestamps=True),
            "LZ4": lambda path: by_spark(rows, path, Options(Random(0), self.engines), "lz4"),
        }.items():
            table = self.catalog.create_table(f"files.with_{reason.lower()}", rows.schema)
            paths = new_paths(table)
            write(paths[0])
            for path in paths[1:]:
                pq.write_table(rows, path)
            add_files(table, paths, len(rows))
            printed, files = self.compact(table)
            if paths[0] not in files or len(files) != 2 or reason not in printed or "damaged" in printed:
                faults.append(f"a file with {reason}: {printed}")
        return faults


def local(location: str) -> Path:
    return Path(location.removeprefix("file://"))


def draw_properties(rng: Random, names: list[str], rows: int) -> dict[str, Any]:
    """New files get many pages, mostly several row groups, and Bloom filters."""
    return {
        "write.parquet.page-row-limit": rows // rng.choice([3, 20]),
        "write.parquet.row-group-size-bytes": rows * rng.choice([200, 500, 100_000]),
        "write.parquet.dict-size-bytes": rng.choice([300, 2**21]),
        "write.parquet.compression-codec": rng.choice(["zstd", "zstd", "snappy", "gzip", "uncompressed"]),
    } | {f"write.parquet.bloom-filter-enabled.column.{name}": "true" for name in names if name == "id" or rng.random() < 0.7}


def new_paths(table: Table) -> list[Path]:
    folder = local(table.location()) / "data"
    folder.mkdir(parents=True)
    return [folder / f"{i}.parquet" for i in range(FILES)]


def write_files(writer: Writer, options: Options, table: Table, schema: pa.Schema, rows: int) -> tuple[Values, list[Path]]:
    values: Values = {name: [] for name in schema.names}
    paths = new_paths(table)
    for i, path in enumerate(paths):
        drawn = {name: draw_values(options.rng, COLUMNS[name], rows, writer.null_groups) for name in schema.names[1:]}
        drawn["id"] = list(range(i * rows, (i + 1) * rows))
        writer.write(pa.table(drawn, schema), path, options)
        if writer.merges_zeros:
            drawn |= pq.read_table(path, columns=["single", "ratio", "pairs"]).to_pydict()
        for name in values:
            values[name] += drawn[name]
    add_files(table, paths, rows)
    return values, paths


def add_files(table: Table, paths: list[Path], rows: int) -> None:
    """Adds files without statistics, because PyIceberg's own import fails on extreme ones."""
    with table.transaction() as change:
        change.set_properties({"schema.name-mapping.default": table.schema().name_mapping.model_dump_json()})
        with change.update_snapshot().fast_append() as append:
            for path in paths:
                place = {"file_path": path.as_uri(), "file_format": FileFormat.PARQUET, "partition": Record(), "content": DataFileContent.DATA}
                file = DataFile.from_args(record_count=rows, file_size_in_bytes=path.stat().st_size, **place)
                file.spec_id = 0
                append.append_data_file(file)


def compare(reader: str, got: pa.Table, schema: pa.Schema, values: Values) -> list[str]:
    got, faults = got.sort_by("id"), []
    for field in schema:
        # The texts show the sign of a zero, and are equal for NaNs.
        pairs = zip(map(repr, plain_values(got[field.name], field.type)), map(repr, values[field.name]), strict=True)
        if wrong := next(((i, a, b) for i, (a, b) in enumerate(pairs) if a != b), None):
            faults.append(f"{reader} reads row {wrong[0]} of {field.name} as {wrong[1][:200]} instead of {wrong[2][:200]}")
    return faults


def main(config: dict[str, Any]) -> None:
    job = Job(config)
    job.catalog.create_namespace("files")
    faults = job.check_kept_files()
    for seed in range(config["seed"], config["seed"] + config["tables"]):
        began, name = time.monotonic(), WRITERS[seed % len(WRITERS)].name
        faults += [f"seed {seed}, {name}: {fault}" for fault in job.check_table(seed)]
        print(f"seed {seed}, {name}: {time.monotonic() - began:.1f} s", flush=True)
    print(dict(sorted(job.counts.items())))
    if config["tables"] >= len(WRITERS):
        faults += [f"{w.name} wrote no {encoding}" for w in WRITERS for encoding in w.encodings if not job.counts[f"{w.name} {encoding}"]]
    if faults:
        sys.exit("\n".join(faults[:60]))
