"""The faults and limits of clients that the test works around. Each would be the same with any other catalog."""

import re

from catalog import Metadata

# A commit that loses against maintenance fails with one of these, and is repeated.
CONFLICT = re.compile(r"CommitFailedException|ValidationException|Conflict_409")

# A client refuses a statement with one of these, and commits nothing.
REFUSALS: dict[str, list[str]] = {
    "PyIceberg": [],
    "DuckDB": [
        "only supports merge-on-read",
        # It takes the id after that of the current schema, which an undo or a return to an earlier schema has made a used one.
        "Attempted to add schema with id",
        # It converts a partition value to the type that the column has in another schema.
        r"Could not convert string '\w+' to INT(32|64)",
    ],
    "Spark": [],
}

# The clients or the catalog refuse a column that has the name of a partition field.
NAME_TAKEN = "Cannot create identity partition sourced from different field"


def refuses(client: str, error: str) -> bool:
    return any(re.search(pattern, error) for pattern in (NAME_TAKEN, *REFUSALS[client]))


def cannot_delete(client: str, metadata: Metadata) -> bool:
    """DuckDB files its deletes under the current partition spec, so other clients don't apply them to files of earlier specs.

    It also removes all deletion vectors of a Puffin file to replace one. Only manifests show whether Spark has put two into one file.
    """
    delete_files = int(metadata.snapshots[metadata.current]["summary"].get("total-delete-files", 0))
    return client == "DuckDB" and (len(metadata.raw["partition-specs"]) > 1 or metadata.format == 3 and delete_files > 1)


def cannot_merge(client: str, metadata: Metadata) -> bool:
    """DuckDB matches no row without a row id, so it inserts them again."""
    return client == "DuckDB" and metadata.format == 3 and "first-row-id" not in metadata.snapshots[metadata.current]


def spoils_late_commit(client: str, loaded: Metadata, today: Metadata, deletes: bool) -> bool:
    """Reports whether a client would commit wrong files, because the table has changed since it was loaded."""
    if client != "PyIceberg":
        return False
    # A retry files the partition values of the old spec under the new one. A delete rewrites files without the new columns.
    return loaded.partition != today.partition or deletes and not {c.id for c in today.columns} <= {c.id for c in loaded.columns}
