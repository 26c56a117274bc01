"""Makes PyIceberg write manifests of delete files."""

import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg import manifest
from pyiceberg.table import Table
from pyiceberg.table.snapshots import Operation, Snapshot, Summary
from pyiceberg.table.update import AddSnapshotUpdate, SetSnapshotRefUpdate
from pyiceberg.typedef import Record
from pyiceberg.types import IntegerType, ListType, NestedField, StructType

# PyIceberg would write the ids as longs, which Java can't read.
EQUALITY_IDS = NestedField(135, "equality_ids", ListType(136, IntegerType()))
manifest.DATA_FILE_TYPE[2] = StructType(*(EQUALITY_IDS if f.name == EQUALITY_IDS.name else f for f in manifest.DATA_FILE_TYPE[2].fields))


class DeleteManifestWriter(manifest.ManifestWriterV2):
    def content(self) -> manifest.ManifestContent:
        return manifest.ManifestContent.DELETES

    @property
    def _meta(self) -> dict[str, str]:
        return super()._meta | {"content": "deletes"}


def delete_equal(table: Table, values: pa.Table, field_id: int) -> None:
    """Commits equality deletes, which PyIceberg has no method for. It works once for a table."""
    parent = table.current_snapshot()
    snapshot, sequence = 1, table.metadata.next_sequence_number()
    rows, entries, listed = (table.io.new_output(f"{table.location()}/{name}") for name in ("data/d.parquet", "metadata/d.avro", "metadata/l.avro"))
    with rows.create() as out:
        pq.write_table(values, out)
    file = manifest.DataFile.from_args(
        content=manifest.DataFileContent.EQUALITY_DELETES,
        equality_ids=[field_id],
        file_path=rows.location,
        file_format=manifest.FileFormat.PARQUET,
        file_size_in_bytes=len(rows),
        partition=Record(),
        record_count=len(values),
    )
    with DeleteManifestWriter(table.spec(), table.schema(), entries, snapshot, "null") as deletes:
        deletes.add(manifest.ManifestEntry.from_args(status=manifest.ManifestEntryStatus.ADDED, snapshot_id=snapshot, data_file=file))
    with manifest.write_manifest_list(2, listed, snapshot, parent.snapshot_id, sequence, "null") as manifests:
        manifests.add_manifests([*parent.manifests(table.io), deletes.to_manifest_file()])
    added = Snapshot(
        snapshot_id=snapshot, parent_snapshot_id=parent.snapshot_id, sequence_number=sequence, manifest_list=listed.location, summary=Summary(Operation.DELETE)
    )
    table.catalog.commit_table(table, (), (AddSnapshotUpdate(snapshot=added), SetSnapshotRefUpdate(ref_name="main", type="branch", snapshot_id=snapshot)))
