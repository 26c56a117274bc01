"""The kinds of steps with their weights. A new feature joins the test with a function and a line here.

A step draws only from lake.draw, changes the catalog and lake.model alike, and returns its outcome: DONE if it has had its
effect. It raises Unfit before any change if it does not fit the tables, and Fault if the catalog breaks a promise.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

import operations
import stale
import undos
import writes
from checks import Checks
from lake import DONE, Lake


@dataclass(frozen=True)
class Kind:
    name: str
    weight: float
    step: Callable[[Lake], str]
    # Such a step runs other steps, and is never one of those.
    nests: bool = False
    # These kinds make a step fit that has not succeeded by the end of a run.
    after: tuple[str, ...] = ()


def by_clients(name: str, step: Callable, after: tuple[str, ...] = (), **weights: float) -> list[Kind]:
    return [
        Kind(f"{name} by {client}", weight, lambda lake, client=client: step(lake, lake.client(client)), after=tuple(a.format(client) for a in after))
        for client, weight in weights.items()
    ]


def read_past(lake: Lake) -> str:
    """Reads a table at a point in time with all clients, even if the checks would skip it."""
    moment = lake.choose(lake.model.moments)
    name = lake.choose(sorted(moment.tables))
    clients = [lake.python["admin"], lake.duckdb["admin"], lake.spark]
    return DONE if Checks(lake).table(name, moment.tables[name], moment, clients) else "refused"


NEW_TABLE = ("drop by PyIceberg", "create by PyIceberg")
NEW_ROWS = (*NEW_TABLE, "append by PyIceberg")

# Spark, kills and restores take ten times as long as other steps, so they are rare.
KINDS = [
    *by_clients("create", writes.create, NEW_TABLE[:1], PyIceberg=6, DuckDB=5, Spark=1),
    *by_clients("create dated", partial(writes.create, dated=True), NEW_TABLE[:1], PyIceberg=3, DuckDB=3),
    *by_clients("append", writes.append, PyIceberg=10, DuckDB=10, Spark=1),
    *by_clients("delete", writes.delete, NEW_ROWS, PyIceberg=4, DuckDB=5, Spark=0.7),
    *by_clients("merge", writes.merge, NEW_ROWS, PyIceberg=2, DuckDB=4, Spark=0.4),
    *by_clients("add column", writes.add_column, NEW_TABLE, PyIceberg=2, DuckDB=1.5, Spark=0.4),
    *by_clients("drop column", writes.drop_column, NEW_TABLE, PyIceberg=2, DuckDB=1.5, Spark=0.4),
    *by_clients("rename column", writes.rename_column, NEW_TABLE, PyIceberg=1, DuckDB=1, Spark=0.4),
    *by_clients("widen", writes.widen, NEW_TABLE, PyIceberg=2, DuckDB=1, Spark=0.4),
    *by_clients("make optional", writes.make_optional, NEW_TABLE, PyIceberg=2, Spark=0.4),
    *by_clients("partition", writes.partition, PyIceberg=1, DuckDB=0.7, Spark=0.4),
    *by_clients("replace", writes.replace_table, Spark=1.5),
    *by_clients("tag", writes.tag, PyIceberg=2, Spark=0.4),
    *by_clients("swap", writes.swap, PyIceberg=1, DuckDB=1, Spark=0.1),
    *by_clients("drop", writes.drop, PyIceberg=0.7, DuckDB=0.7, Spark=0.2),
    *by_clients("purge", writes.purge, PyIceberg=1.2, Spark=0.2),
    *by_clients("load for later", stale.prepare, PyIceberg=8, DuckDB=4, Spark=0.4),
    *by_clients("stale commit", stale.commit, ("load for later by {}",), PyIceberg=8, DuckDB=8, Spark=4),
    Kind("undrop", 2, undos.undrop, after=("drop by PyIceberg",)),
    Kind("undo", 6, undos.undo),
    Kind("undo --partial", 2, undos.undo_partial),
    Kind("undo --by", 2, undos.undo_by),
    Kind("undo as writer", 2, undos.undo_as_writer),
    Kind("read the past", 0.5, read_past),
    Kind("start maintenance", 2, operations.start_maintenance),
    Kind("compact", 1, operations.compact),
    Kind("retain rows", 6, operations.retain, after=("drop by PyIceberg", "create dated by DuckDB")),
    Kind("delete unused files", 0.7, operations.delete_unused),
    Kind("kill the leader", 0.4, operations.kill_leader, nests=True),
    Kind("restore", 0.3, operations.restore, nests=True),
]
