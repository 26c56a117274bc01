"""The tables as they must be, now and at earlier points in time. The model has names and values, but no types."""

import time
from dataclasses import dataclass, field, replace
from datetime import date

Value = int | str | date | None
Row = dict[str, Value]
# The seconds for which the files of an expired snapshot wait.
DELETE_DELAY = 4
# The seconds by which the cluster's time may lag.
CLOCK_LAG = 2


class Fault(Exception):
    """The catalog contradicts the model."""


class Unfit(Exception):
    """The drawn step does not fit the tables. It has changed nothing."""


@dataclass(frozen=True)
class Tag:
    snapshot: int
    ids: frozenset[int]


@dataclass(frozen=True)
class Table:
    uuid: str
    location: str
    # The snapshots of a brief table expire as soon as they are replaced. Those of other tables never do.
    brief: bool
    # Each CREATE OR REPLACE begins a generation.
    generation: int
    columns: tuple[str, ...]
    rows: dict[int, Row]
    tags: dict[str, Tag] = field(default_factory=dict)
    has_retention: bool = False

    def with_rows(self, rows: list[Row]) -> Table:
        return replace(self, rows=self.rows | {row["id"]: row for row in rows})

    def without_rows(self, ids: list[int]) -> Table:
        return replace(self, rows={i: row for i, row in self.rows.items() if i not in ids})

    def with_columns(self, sources: dict[str, str]) -> Table:
        """Returns the table with other columns. Each has the values of its source, or nulls."""
        return replace(self, columns=tuple(sources), rows={i: {new: row.get(old) for new, old in sources.items()} for i, row in self.rows.items()})

    def same_rows(self, other: Table | None) -> bool:
        return other is not None and (self.uuid, self.columns, self.rows) == (other.uuid, other.columns, other.rows)


@dataclass(frozen=True)
class Dropped:
    name: str
    table: Table
    by: str
    # The purge of a doomed table is due within the round.
    doomed: bool = False


@dataclass
class Moment:
    revision: int
    time: float
    tables: dict[str, Table]
    # The length of Model.changes at that time.
    changes: int
    # The current snapshot of each table by its UUID, as returned by a load at this point in time.
    snapshots: dict[str, int | None] = field(default_factory=dict)


@dataclass
class Model:
    tables: dict[str, Table] = field(default_factory=dict)
    dropped: dict[str, Dropped] = field(default_factory=dict)
    moments: list[Moment] = field(default_factory=list)
    # The UUID and the author of each change.
    changes: list[tuple[str, str]] = field(default_factory=list)
    # The last time at which a table may have lost snapshots early, by its UUID.
    cut: dict[str, float] = field(default_factory=dict)

    def put(self, name: str, table: Table, by: str) -> None:
        self.tables[name] = table
        self.dropped.pop(table.uuid, None)
        self.changes.append((table.uuid, by))

    def drop(self, name: str, by: str, doomed: bool = False) -> None:
        table = self.tables.pop(name)
        self.dropped[table.uuid] = Dropped(name, table, by, doomed)
        self.changes.append((table.uuid, by))

    def name_of(self, uuid: str) -> str | None:
        return next((name for name, table in self.tables.items() if table.uuid == uuid), None)

    def authors(self, uuid: str, since: Moment) -> set[str]:
        return {by for changed, by in self.changes[since.changes :] if changed == uuid}

    def keeps_files(self, table: Table, moment: Moment) -> bool:
        """Reports whether the settings promise that the files of a table at a point in time are still there."""
        if table.uuid in self.dropped and self.dropped[table.uuid].doomed or self.cut.get(table.uuid, 0) > moment.time:
            return False
        return not table.brief or time.monotonic() < moment.time + DELETE_DELAY - CLOCK_LAG
