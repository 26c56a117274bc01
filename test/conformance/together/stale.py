"""The steps in which a client loads a table, and commits some steps later. The catalog may refuse that commit."""

from collections.abc import Callable
from dataclasses import dataclass

from catalog import Metadata
from lake import DONE, Client, Lake
from limits import spoils_late_commit
from model import Row, Table, Unfit
from pyiceberg.expressions import In
from python_client import PyIceberg, arrow
from sql_clients import DuckDB
from writes import ids_to_delete, send


@dataclass
class Writer:
    table: Table
    metadata: Metadata
    key: str
    added: list[Row]
    deleted: list[int]
    commit: Callable[[], object]
    abort: Callable[[], object] = lambda: None


def prepare(lake: Lake, client: Client) -> str:
    if client.name in lake.stale:
        raise Unfit
    name, table, metadata = lake.pick(client)
    path, columns = lake.path(name), metadata.columns
    rows, ids = ([], ids_to_delete(lake, client, table, metadata)) if lake.draw.random() < 0.25 and client.name != "Spark" else (lake.new_rows(columns), [])
    lake.note(f"{client.name} will add {rows} to {name}, and delete {ids}")
    if isinstance(client, PyIceberg):
        loaded = client.table(path)
        writer = Writer(table, metadata, client.key, rows, ids, lambda: loaded.delete(In("id", ids)) if ids else loaded.append(arrow(columns, rows)))
    elif isinstance(client, DuckDB):
        slow = lake.slow_duckdb
        writer = Writer(table, metadata, slow.key, rows, ids, lambda: slow.sql("COMMIT"), lambda: slow.sql("ROLLBACK"))
        slow.sql("BEGIN")
        try:
            send(lake, slow, "delete", name, ids) if ids else send(lake, slow, "append", name, columns, rows)
        except Exception:
            writer.abort()
            raise
    else:
        cached = client.catalog(f"cached{len(client.catalogs)}", {"cache-enabled": "true", "cache.expiration-interval-ms": "-1"}) + "." + path
        client.sql(f"DESCRIBE {cached}")
        writer = Writer(table, metadata, client.key, rows, ids, lambda: client.sql(f"INSERT INTO {cached} {client.values(columns, rows)}"))
    lake.stale[client.name] = writer
    return DONE


def commit(lake: Lake, client: Client) -> str:
    if client.name not in lake.stale:
        raise Unfit
    writer, model = lake.stale.pop(client.name), lake.model
    name = model.name_of(writer.table.uuid)
    today = name and lake.catalog.load(name)
    if today and spoils_late_commit(client.name, writer.metadata, today, deletes=bool(writer.deleted)):
        writer.abort()
        return "given up"
    try:
        writer.commit()
    except Exception as e:
        lake.note(f"{type(e).__name__}: {e}"[:300].replace("\n", " "))
        return "refused"
    if name:  # Otherwise the checks find the rows, if another table has got them.
        known = {c.id: c.name for c in writer.metadata.columns}
        rows = [{c.name: row.get(known.get(c.id)) for c in today.columns} for row in writer.added]
        model.put(name, model.tables[name].with_rows(rows).without_rows(writer.deleted), writer.key)
    return DONE


def give_up(lake: Lake, all_writers: bool = False) -> None:
    """Ends the writers whose table was replaced: Iceberg lets them commit files with other types."""
    for client, writer in list(lake.stale.items()):
        name = lake.model.name_of(writer.table.uuid)
        if all_writers or name and lake.model.tables[name].generation != writer.table.generation:
            lake.stale.pop(client).abort()
