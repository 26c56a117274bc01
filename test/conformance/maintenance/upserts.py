"""Measures one run of maintenance after many checkpoints of an upsert stream, beside a rewrite of all rows and a fresh table.

usage: upserts.py PROGRAM PID ROWS CHECKPOINTS FORMAT

FLOEBERG_ADDR and FLOEBERG_KEY lead to a cluster on a local warehouse whose processes all descend from PID. The table has ROWS rows of
six columns in four files. Each checkpoint changes 200 random rows, with a data file and equality deletes, as Flink does. A hundred
checkpoints share a snapshot, each with its own sequence number. It needs a Python with PyIceberg and DuckDB.
"""

import json
import os
import sys
import tempfile
import time
import urllib.request
import uuid
from pathlib import Path
from random import Random

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
from delete_manifests import DeleteManifestWriter
from processes import measure_command
from pyiceberg import manifest
from pyiceberg.catalog import load_catalog
from pyiceberg.io.pyarrow import schema_to_pyarrow
from pyiceberg.manifest import DataFile, DataFileContent, ManifestEntry, ManifestEntryStatus
from pyiceberg.table import Table
from pyiceberg.typedef import Record

sys.path[:0] = [str(Path(__file__).parent.parent / folder) for folder in ("duckdb", "steps")]
CHANGED, FILES, PER_SNAPSHOT = 200, 4, 100
program, cluster, rows, checkpoints, version = sys.argv[1], *map(int, sys.argv[2:6])
uri, key = os.environ["FLOEBERG_ADDR"], os.environ["FLOEBERG_KEY"]
catalog, namespace = load_catalog("python", type="rest", uri=uri, token=key), "upserts_" + uuid.uuid4().hex[:8]


def orders(ids: pa.Array, changed: int) -> pa.Table:
    """Returns the rows with some ids, as the checkpoint with a number leaves them."""

    def scattered(factor: int, below: int) -> pa.Array:
        mixed = pc.bit_wise_and(pc.shift_right(pc.multiply(pc.multiply(ids, ids), factor), 20), (1 << 40) - 1)
        return pc.subtract(mixed, pc.multiply(pc.divide(mixed, below), below))

    return pa.table(
        {
            "id": ids,
            "changed": pa.repeat(changed, len(ids)),
            "customer": scattered(6364136223846793005, 1_000_000),
            "amount": pc.divide(scattered(2862933555777941757, 100_000).cast(pa.float64()), 100),
            "status": pa.array(["new", "paid", "sent", "returned"]).take(scattered(3935559000370003845, 4)),
            "reference": scattered(1181783497276652981, 10**12).cast(pa.string()),
        }
    )


def write_file(table: Table, content: DataFileContent, data: pa.Table) -> DataFile:
    path = f"{table.location()}/data/{uuid.uuid4()}.parquet"
    with table.io.new_output(path).create() as out:
        pq.write_table(data.cast(schema_to_pyarrow(table.schema().select(*data.column_names))), out, compression="zstd")
        size = out.tell()
    return DataFile.from_args(
        content=content,
        file_path=path,
        file_format=manifest.FileFormat.PARQUET,
        partition=Record(),
        record_count=len(data),
        file_size_in_bytes=size,
        column_sizes=dict.fromkeys(range(1, data.num_columns + 1), 1),
        equality_ids=None if content == DataFileContent.DATA else [1],
    )


def commit(table: Table, changes: list[pa.Table]) -> None:
    parent, snapshot, first = table.refresh().current_snapshot(), uuid.uuid4().int >> 66, table.metadata.last_sequence_number + 1
    manifests, last, folder = parent.manifests(table.io), first + len(changes) - 1, table.location() + "/metadata"
    for kind, content in (manifest.ManifestWriterV2, DataFileContent.DATA), (DeleteManifestWriter, DataFileContent.EQUALITY_DELETES):
        with kind(table.spec(), table.schema(), table.io.new_output(f"{folder}/{uuid.uuid4()}.avro"), snapshot, "deflate") as writer:
            for sequence, data in enumerate(changes, first):
                file = write_file(table, content, data if content == DataFileContent.DATA else data.select(["id"]))
                writer.add_entry(ManifestEntry.from_args(status=ManifestEntryStatus.ADDED, snapshot_id=snapshot, sequence_number=sequence, data_file=file))
        manifests = [*manifests, writer.to_manifest_file()]
        manifests[-1].min_sequence_number = first
    listed = f"{folder}/snap-{snapshot}.avro"
    with manifest.write_manifest_list(2, table.io.new_output(listed), snapshot, parent.snapshot_id, last, "deflate") as list_writer:
        list_writer.add_manifests(manifests)
    added = {"snapshot-id": snapshot, "parent-snapshot-id": parent.snapshot_id, "sequence-number": last, "manifest-list": listed}
    added |= {"timestamp-ms": int(time.time() * 1000), "summary": {"operation": "overwrite"}}
    update(table, {"action": "add-snapshot", "snapshot": added}, {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": snapshot})


def update(table: Table, *updates: dict) -> None:
    body = json.dumps({"requirements": [], "updates": updates}).encode()
    url = f"{uri}/v1/namespaces/{namespace}/tables/{table.name()[-1]}"
    urllib.request.urlopen(urllib.request.Request(url, body, {"Authorization": "Bearer " + key, "Content-Type": "application/json"})).close()


def load(name: str, files: int) -> Table:
    table = catalog.create_table((namespace, name), orders(pa.array([0]), 0).schema, properties={"write.target-file-size-bytes": 1 << 32})
    for i in range(files):
        table.append(orders(pa.array(range(rows * i // files, rows * (i + 1) // files)), 0))
    table.transaction().remove_properties("write.target-file-size-bytes").commit_transaction()
    return table


def maintain(what: str, table: Table) -> float:
    if version > 2:
        update(table, {"action": "upgrade-format-version", "format-version": version})
    began = time.monotonic()
    cpu, mib, printed = measure_command(cluster, [program, "table", "maintain", ".".join(table.name())])
    print(f"{what}: {cpu:.2f} s of CPU, {mib} MiB, {time.monotonic() - began:.1f} s:", *printed.splitlines()[1].split(), flush=True)
    return cpu


def scan(names: list[str]) -> list[tuple[float, tuple]]:
    """Returns for each table the processor time of DuckDB's fastest scan of all columns, and its result."""
    from job import connect  # The path is set above.

    with tempfile.TemporaryDirectory() as folder:
        duckdb = connect(folder).execute(f"CREATE SECRET (TYPE iceberg, TOKEN '{key}'); ATTACH 'default' AS lake (TYPE iceberg, ENDPOINT '{uri}')")
        turns: dict[str, list[tuple[float, tuple]]] = {name: [] for name in names}
        for name in names * 5:
            began = time.process_time()
            query = f"SELECT count(*), sum(changed), sum(id), sum(customer), max(amount), max(status), max(reference) FROM lake.{namespace}.{name}"
            result = duckdb.execute(query).fetchall()[0]
            turns[name].append((time.process_time() - began, result))
        return [min(turns[name]) for name in names]


def main() -> None:
    catalog.create_namespace(namespace)
    stream, draw, changed = load("stream", FILES), Random(1), {}
    for first in range(1, checkpoints + 1, PER_SNAPSHOT):
        changes = {number: draw.sample(range(rows), CHANGED) for number in range(first, min(first + PER_SNAPSHOT, checkpoints + 1))}
        changed |= {id: number for number, ids in changes.items() for id in ids}
        commit(stream, [orders(pa.array(ids), number) for number, ids in changes.items()])
    run, rewrite = maintain("after the checkpoints", stream), maintain("a rewrite of all rows", load("fresh", 20))
    (after, got), (fresh, want) = scan(["stream", "fresh"])
    assert got == (rows, sum(changed.values()), *want[2:]), f"DuckDB reads {got}"
    print(f"the run takes {run / rewrite:.2f} of a rewrite; DuckDB's scan takes {after:.2f} s, {after / fresh:.2f} of a fresh table's")


main()
