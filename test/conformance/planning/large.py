"""Writes a table with many files, or plans scans of it with PyIceberg.

usage: large.py CONFIG

CONFIG is a JSON file: "uri" and "token" are the catalog's address and key, "manifests" and
"files" the number of manifests and of files in each, "filters" the scans to plan. With
"write", the table is written first.
"""

import json
import random
import sys
import time

from pyiceberg.catalog import load_catalog
from pyiceberg.conversions import to_bytes
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat, ManifestEntry, ManifestEntryStatus, write_manifest
from pyiceberg.partitioning import PartitionField, PartitionSpec
from pyiceberg.schema import Schema
from pyiceberg.transforms import IdentityTransform
from pyiceberg.typedef import Record
from pyiceberg.types import DoubleType, IntegerType, LongType, NestedField, StringType

_SCHEMA = Schema(
    NestedField(1, "id", LongType()),
    NestedField(2, "day", IntegerType()),
    NestedField(3, "kind", IntegerType()),
    NestedField(4, "name", StringType()),
    NestedField(5, "value", DoubleType()),
    NestedField(6, "note", StringType()),
)
_SPEC = PartitionSpec(PartitionField(2, 1000, IdentityTransform(), "day"), PartitionField(3, 1001, IdentityTransform(), "kind"))


def write(catalog, manifests: int, files: int) -> None:
    """Writes a manifest for each day, with a file for each kind. The data files don't exist."""
    catalog.create_namespace("planning")
    table = catalog.create_table("planning.large", _SCHEMA, partition_spec=_SPEC, properties={"format-version": "2"})
    rng = random.Random(1)
    with table.transaction() as transaction:
        append = transaction.update_snapshot().fast_append()
        written = []
        for day in range(manifests):
            output = table.io.new_output(f"{table.location()}/metadata/{day:05}.avro")
            with write_manifest(2, table.spec(), table.schema(), output, append.snapshot_id, "gzip") as writer:
                for kind in range(files):
                    file = _file(table.location(), day, kind, rng)
                    writer.add(ManifestEntry.from_args(status=ManifestEntryStatus.ADDED, snapshot_id=append.snapshot_id, data_file=file))
            written.append(writer.to_manifest_file())
        # The snapshot lists these manifests as if an earlier one had added them.
        append._existing_manifests = lambda: written
        append.commit()


def _file(location: str, day: int, kind: int, rng: random.Random) -> DataFile:
    least = [day * 1_000_000 + kind * 10_000, day, kind, f"name {rng.getrandbits(32):08x}", rng.random(), "a"]
    greatest = [least[0] + 9_999, day, kind, "name z", 1 + rng.random(), "z"]
    file = DataFile.from_args(
        content=DataFileContent.DATA,
        file_path=f"{location}/data/day={day}/kind={kind}/{rng.getrandbits(128):032x}.parquet",
        file_format=FileFormat.PARQUET,
        partition=Record(day, kind),
        record_count=10_000,
        file_size_in_bytes=400_000,
        sort_order_id=0,
        split_offsets=[4],
        column_sizes={n: 60_000 for n in range(1, 7)},
        value_counts={n: 10_000 for n in range(1, 7)},
        null_value_counts={n: 0 for n in range(1, 7)},
        nan_value_counts={5: 0},
        lower_bounds={f.field_id: to_bytes(f.field_type, v) for f, v in zip(_SCHEMA.fields, least, strict=True)},
        upper_bounds={f.field_id: to_bytes(f.field_type, v) for f, v in zip(_SCHEMA.fields, greatest, strict=True)},
    )
    file.spec_id = 0
    return file


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    catalog = load_catalog("large", type="rest", uri=config["uri"], token=config["token"])
    if config.get("write"):
        write(catalog, config["manifests"], config["files"])
        return
    table = catalog.load_table("planning.large")
    for row_filter in config["filters"]:
        began = time.monotonic()
        count = len(list(table.scan(row_filter).plan_files()))
        with open("/proc/self/status") as f:
            peak = next(int(line.split()[1]) // 1024 for line in f if line.startswith("VmHWM"))
        print(f"PyIceberg, {row_filter}: {count} files in {time.monotonic() - began:.3f} s, peak memory {peak} MiB")


if __name__ == "__main__":
    main()
