"""The steps in which a client changes a table."""

from dataclasses import replace

from catalog import Column, Metadata
from lake import DONE, Client, Lake
from limits import CONFLICT, cannot_delete, cannot_merge, refuses
from model import Fault, Table, Tag, Unfit
from python_client import PyIceberg
from sql_clients import DuckDB, Field

NAMES = ("a", "b", "c")
MAX_COLUMNS = 5
ATTEMPTS = 5


class Refused(Exception):
    """A client has refused a statement because of its own limits."""


def send(lake: Lake, client: Client, statement: str, name: str, *args: object) -> None:
    """Has a client run a statement, again if maintenance came first."""
    lake.note(f"{client.name} as {client.key}: {statement} {name} {[arg for arg in args if not isinstance(arg, Metadata)]}")

    def load() -> Metadata | None:
        return lake.catalog.load(name) if name in lake.model.tables else None

    for _ in range(ATTEMPTS):
        before = load()
        try:
            return getattr(client, statement)(lake.path(name), *args)
        except Exception as e:
            error = f"{type(e).__name__}: {str(e)[:1500]}"
            lake.note(error[:300].replace("\n", " "))
            if refuses(client.name, error):
                raise Refused from e
            # A slow statement can also outlast the files of a snapshot that a compaction has replaced.
            if not CONFLICT.search(error) and (not before or before.current == load().current):
                break
    raise Fault(f"{client.name} can't {statement} {name}: {error}\n{before and before.raw}")


def change(lake: Lake, client: Client, name: str, result: Table, statement: str, *args: object) -> str:
    send(lake, client, statement, name, *args)
    lake.model.put(name, result, client.key)
    return DONE


def draw_field(lake: Lake, columns: list[Column]) -> Field:
    column = lake.choose(columns)
    if column.type == "date":
        return lake.draw.choice(["identity", "month"]), column.name
    return "bucket" if column.name == "id" else lake.draw.choice(["identity", "bucket", "truncate"]), column.name


def create_as(lake: Lake, client: Client, name: str, dated: bool = False) -> None:
    draw = lake.draw
    columns = [Column("id", "long"), Column("x", "int", required=True), Column("y", draw.choice(["int", "string"]))]
    brief, mode = draw.random() < 0.6, "copy-on-write" if draw.random() < 0.2 else "merge-on-read"
    properties = {"format-version": "2" if isinstance(client, PyIceberg) else draw.choice("23"), "commit.retry.min-wait-ms": "1"}
    properties |= {f"write.{statement}.mode": mode for statement in ("delete", "update", "merge")}
    if brief:
        properties |= {"history.expire.max-snapshot-age-ms": "1", "history.expire.min-snapshots-to-keep": "1"}
    field = draw_field(lake, columns) if draw.random() < 0.25 else None
    if dated:
        columns.append(Column("d", "date"))
        field = draw_field(lake, columns[-1:])
    send(lake, client, "create", name, columns, field, properties)
    metadata = lake.catalog.load(name)
    lake.model.put(name, Table(metadata.uuid, metadata.folder, brief, 0, tuple(c.name for c in columns), {}), client.key)


def create(lake: Lake, client: Client, dated: bool = False) -> str:
    if len(lake.model.tables) >= len(NAMES):
        raise Unfit
    create_as(lake, client, lake.choose([name for name in NAMES if name not in lake.model.tables]), dated)
    return DONE


def append_to(lake: Lake, client: Client, name: str) -> str:
    columns = lake.catalog.load(name).columns
    rows = lake.new_rows(columns)
    return change(lake, client, name, lake.model.tables[name].with_rows(rows), "append", columns, rows)


def append(lake: Lake, client: Client) -> str:
    return append_to(lake, client, lake.pick(client)[0])


def ids_to_delete(lake: Lake, client: Client, table: Table, metadata: Metadata) -> list[int]:
    if not table.rows or cannot_delete(client.name, metadata):
        raise Unfit
    return lake.draw.sample(sorted(table.rows), lake.draw.randint(1, (len(table.rows) + 1) // 2))


def delete(lake: Lake, client: Client) -> str:
    name, table, metadata = lake.pick(client)
    ids = ids_to_delete(lake, client, table, metadata)
    return change(lake, client, name, table.without_rows(ids), "delete", ids)


def merge(lake: Lake, client: Client) -> str:
    name, table, metadata = lake.pick(client)
    rows = lake.rows(metadata.columns, ids_to_delete(lake, client, table, metadata)[:2]) + lake.new_rows(metadata.columns, 1)
    if cannot_merge(client.name, metadata):
        raise Unfit
    return change(lake, client, name, table.with_rows(rows), "merge", metadata.columns, rows)


def add_column(lake: Lake, client: Client) -> str:
    name, table, _ = lake.pick(client)
    if len(table.columns) >= MAX_COLUMNS:
        raise Unfit
    # A name that a dropped column had must not bring its values back.
    column = Column(lake.choose([c for c in "uvwxyz" if c not in table.columns]), lake.draw.choice(["int", "string"]))
    return change(lake, client, name, table.with_columns({c: c for c in (*table.columns, column.name)}), "add_column", column)


def drop_column(lake: Lake, client: Client) -> str:
    name, table, metadata = lake.pick(client)
    # Java can't use a table that has lost the column of any partition spec.
    column = lake.choose([c.name for c in metadata.columns[1:] if c.id not in metadata.sources and len(table.columns) > 2])
    return change(lake, client, name, table.with_columns({c: c for c in table.columns if c != column}), "drop_column", column)


def rename_column(lake: Lake, client: Client) -> str:
    name, table, _ = lake.pick(client)
    old, new = lake.choose(list(table.columns[1:])), f"c{next(lake.numbers)}"
    return change(lake, client, name, table.with_columns({new if c == old else c: c for c in table.columns}), "rename_column", old, new)


def widen(lake: Lake, client: Client) -> str:
    name, table, metadata = lake.pick(client)
    return change(lake, client, name, table, "widen", lake.choose([c.name for c in metadata.columns if c.type == "int"]))


def make_optional(lake: Lake, client: Client) -> str:
    name, table, metadata = lake.pick(client)
    return change(lake, client, name, table, "make_optional", lake.choose([c.name for c in metadata.columns if c.required]))


def partition(lake: Lake, client: Client) -> str:
    name, table, metadata = lake.pick(client)
    field = draw_field(lake, [c for c in metadata.columns if c.id not in [f["source-id"] for f in metadata.partition]])
    return change(lake, client, name, table, "partition", metadata, field)


def replace_table(lake: Lake, client: Client) -> str:
    """Runs CREATE OR REPLACE, mostly with another type for a column, and often with a partition on it."""
    name, table, metadata = lake.pick(client)
    columns, field = [Column(c.name, c.type) for c in metadata.columns], None
    # Java can't use a table whose earlier specs don't fit its columns.
    free = [i for i, c in enumerate(metadata.columns) if i and c.id not in metadata.sources]
    if free and lake.draw.random() < 0.8:
        i = lake.draw.choice(free)
        columns[i] = Column(columns[i].name, lake.draw.choice([t for t in ("int", "long", "string") if t != columns[i].type]))
        field = draw_field(lake, [columns[i]]) if lake.draw.random() < 0.6 else None
    rows = lake.new_rows(columns)
    result = replace(table, generation=next(lake.numbers), rows={}).with_rows(rows)
    return change(lake, client, name, result, "replace", columns, field, max(metadata.format, lake.draw.choice([2, 2, 2, 3])), rows)


def tag(lake: Lake, client: Client) -> str:
    """Sets a tag, or moves it."""
    name, table, metadata = lake.pick(client)
    if metadata.current is None or metadata.tags.get("mark") == metadata.current:
        raise Unfit
    try:
        return change(lake, client, name, replace(table, tags={"mark": Tag(metadata.current, frozenset(table.rows))}), "tag", "mark", metadata.current)
    except Fault:
        if metadata.current in lake.catalog.load(name).snapshots:
            raise
        return "the snapshot has expired"


def rename_to(lake: Lake, client: Client, name: str, new: str) -> None:
    send(lake, client, "rename", name, lake.path(new))
    lake.model.put(new, lake.model.tables.pop(name), client.key)


def drop_table(lake: Lake, client: Client, name: str, purge: bool) -> None:
    doomed = purge and lake.draw.random() < 0.6 and not lake.backed_up
    if purge:
        lake.catalog.must_run("warehouse", "update", "default", "--purge-delay", "2s" if doomed else "1d")
        lake.note(f"the purge is due in {'2s' if doomed else '1d'}")
    send(lake, client, "drop", name, purge)
    lake.model.drop(name, client.key, doomed)


def drop(lake: Lake, client: Client) -> str:
    drop_table(lake, client, lake.pick()[0], purge=False)
    return DONE


def purge(lake: Lake, client: Client) -> str:
    drop_table(lake, client, lake.pick()[0], purge=True)
    return DONE


def swap(lake: Lake, client: Client) -> str:
    """Builds a table anew as dbt does. The states in between become points in time too."""
    name = lake.choose([name for name in NAMES if name in lake.model.tables])
    new, old = name + "__tmp", name + "__backup"
    for leftover in (new, old):
        if leftover in lake.model.tables:
            drop_table(lake, client, leftover, purge=False)
    create_as(lake, client, new)
    append_to(lake, client, new)
    for source, target in ((name, old), (new, name)):
        if lake.draw.random() < 0.3:
            lake.remember()
        rename_to(lake, client, source, target)
    if lake.draw.random() < 0.8:
        drop_table(lake, client, old, purge=lake.draw.random() < 0.5 and not isinstance(client, DuckDB))
    return DONE
