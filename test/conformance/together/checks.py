"""Compares each table, now and at each point in time of the model, with the rows that two clients read."""

import json
import os
import time
import zlib
from collections import Counter

from lake import Client, Lake
from model import Fault, Moment, Row, Table

# The share of the readings in which Spark takes part without a reason.
SPARK_SHARE = 0.04

Files = frozenset[tuple[str, int, int]]


def files_below(folder: str) -> Files:
    """Returns the path, size and time of each file that a reading may need. Clients get the metadata from the catalog."""
    found = []
    try:
        for entry in os.scandir(folder):
            if entry.is_dir():
                found += files_below(entry.path)
            elif not entry.name.endswith((".metadata.json", ".crc")):
                try:
                    found.append((entry.path, entry.stat().st_size, entry.stat().st_mtime_ns))
                except FileNotFoundError:
                    continue
    except FileNotFoundError:
        pass
    return frozenset(found)


def texts(rows: list[Row]) -> list[str]:
    return sorted(json.dumps(row, default=str) for row in rows)


class Checks:
    def __init__(self, lake: Lake) -> None:
        self.lake, self.counts = lake, Counter[str]()
        # The files that a table had before its last reading, by its metadata and its expected rows.
        self.read: dict[str, Files] = {}
        self.earlier: dict[str, Files] = {}
        self.files: dict[str, Files] = {}

    def all(self) -> None:
        self.earlier, self.read, self.files = self.read, {}, {}
        for moment in (None, *self.lake.model.moments):
            tables, revision = (moment.tables, moment.revision) if moment else (self.lake.model.tables, None)
            if (not moment or not moment.snapshots) and (names := self.lake.catalog.names(revision)) != set(tables):
                raise Fault(f"the tables at {revision or 'present'} are {sorted(names)}, want {sorted(tables)}")
            for name, table in tables.items():
                self.table(name, table, moment)
        self.lake.for_spark.clear()

    def table(self, name: str, table: Table, moment: Moment | None, clients: list[Client] | None = None) -> bool:
        """Checks one table, and reports whether the catalog offers it. With clients, no reading is skipped."""
        lake, revision = self.lake, moment and moment.revision
        what = f"{name} at {revision or 'present'}"
        metadata = lake.catalog.load(name, revision)
        if metadata is None:
            if lake.promised(table, moment):
                raise Fault(f"{what} is refused, although its files must be there")
            self.counts["refused loads"] += 1
            return False
        if metadata.uuid != table.uuid or tuple(c.name for c in metadata.columns) != table.columns:
            raise Fault(f"{what} is {metadata.uuid} with {metadata.columns}, want {table}")
        if ("floeberg.retain-rows" in metadata.raw.get("properties", {})) != table.has_retention:
            raise Fault(f"{what} has the properties {metadata.raw.get('properties')}, want {table}")
        if moment:
            moment.snapshots[table.uuid] = metadata.current
        elif metadata.tags != {tag: t.snapshot for tag, t in table.tags.items()}:
            raise Fault(f"{what} has the tags {metadata.tags}, want {table.tags}")

        if metadata.folder not in self.files:
            self.files[metadata.folder] = files_below(metadata.folder)
        key, files = json.dumps([metadata.raw, texts(list(table.rows.values()))]), self.files[metadata.folder]
        before, for_spark = self.read.get(key, self.earlier.get(key)), not moment and name in lake.for_spark
        if before is not None and before <= files and not clients and not for_spark:
            self.read[key] = before
            self.counts["skipped readings"] += 1
            return True
        try:
            self.compare(name, table, revision, clients or self.readers(key, for_spark))
        except Fault as e:
            raise Fault(f"{what}: {e}\n{json.dumps(metadata.raw)}") from None
        except Exception as e:
            # Maintenance may have removed the snapshot since the load.
            again = lake.catalog.load(name, revision)
            if again is None or again.current != metadata.current:
                return self.table(name, table, moment, clients)
            raise Fault(f"{what} can't be read: {str(e)[:2000]}\n{json.dumps(metadata.raw)}") from e
        self.read[key] = files
        return True

    def readers(self, key: str, for_spark: bool) -> list[Client]:
        lake = self.lake
        # The number of readings depends on timing, so they must not draw from the seed.
        return [lake.python["admin"], lake.duckdb["admin"]] + [lake.spark] * (for_spark or zlib.crc32(key.encode()) % 100 < 100 * SPARK_SHARE)

    def compare(self, name: str, table: Table, revision: int | None, clients: list[Client]) -> None:
        path, want = self.lake.path(name), texts(list(table.rows.values()))
        for client in clients:
            began = time.monotonic()
            if (got := texts(client.read(path, revision))) != want:
                raise Fault(f"{client.name} reads {got}, want {want}")
            self.counts.update({f"readings of {client.name}": 1, f"ms of {client.name}": round(1000 * (time.monotonic() - began))})
        for tag, t in table.tags.items() if revision is None else ():
            if (ids := sorted(self.lake.python["admin"].ids_at(path, t.snapshot))) != sorted(t.ids):
                raise Fault(f"the tag {tag} has the ids {ids}, want {sorted(t.ids)}")
