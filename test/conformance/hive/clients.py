"""Uses a Hive metastore and floeberg with Spark and PyIceberg.

usage: clients.py CONFIG

CONFIG is JSON. Each line of the input is a JSON list with the name of a method of Clients and its arguments. Each line of the
output is the result as a list of strings, or the error as one string.
"""

import json
import sys
import threading
from collections.abc import Callable
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
from hive_metastore import ThriftHiveMetastore, ttypes
from pyiceberg.catalog import MetastoreCatalog, load_catalog
from session import start

SCHEMA = pa.schema([("id", pa.int64())])


def get_table(client: ThriftHiveMetastore.Client, dbname: str, tbl_name: str) -> ttypes.Table:
    """Replaces the call of PyIceberg that Hive 4.0.1 has removed."""
    return client.get_table_req(ttypes.GetTableRequest(dbName=dbname, tblName=tbl_name)).table


class Writer(threading.Thread):
    """Appends the ids from 1 on, one in each commit. It makes one more attempt after it was asked to stop."""

    def __init__(self, append: Callable[[int], object], pause: float = 0) -> None:
        super().__init__(daemon=True)
        self.append = append
        self.pause = pause
        self.acknowledged: list[int] = []
        self.failed: list[int] = []
        self.running = threading.Event()
        self.stopping = threading.Event()
        self.error = ""

    def run(self) -> None:
        last = False
        while not last:
            last = self.stopping.is_set()
            number = len(self.acknowledged) + len(self.failed) + 1
            try:
                self.append(number)
                self.acknowledged.append(number)
                self.stopping.wait(self.pause)
            except Exception as e:
                self.failed.append(number)
                self.error = str(e)
                self.stopping.wait(0.5)  # failures are quick, and would take a whole processor
            if len(self.acknowledged) == 2 or len(self.failed) == 5:
                self.running.set()
        if self.failed[-1:] != [number]:
            self.error = ""


class Clients:
    def __init__(self, config: dict[str, Any]) -> None:
        self.spark = start(**config["session"])
        self.catalogs = {name: load_catalog(name, **properties) for name, properties in config["catalogs"].items()}
        self.old = self.catalogs["old"]
        self.writers: dict[str, Writer] = {}
        self.prepared: tuple[Any, Any] = (None, None)
        if config["hive4"]:
            ThriftHiveMetastore.Client.get_table = get_table

    def fails(self, method: str, *args: Any) -> list[str]:
        """Returns the error of another method, or nothing."""
        try:
            getattr(self, method)(*args)
        except Exception as e:
            return [f"{type(e).__name__}: {e}"]
        return []

    def sql(self, text: str) -> list[str]:
        return [str(row[0]) for row in self.spark.sql(text).collect()]

    def create(self, name: str, catalog: str = "old") -> None:
        self.catalogs[catalog].create_namespace_if_not_exists(name.split(".")[0])
        self.catalogs[catalog].create_table(name, SCHEMA)

    def append(self, catalog: str, name: str, number: int) -> None:
        self.catalogs[catalog].load_table(name).append(pa.table({"id": [number]}, SCHEMA))

    def add_file(self, name: str, location: str, number: int) -> None:
        table = self.old.load_table(name)
        with table.io.new_output(location).create() as file:
            pq.write_table(pa.table({"id": [number]}, SCHEMA), file)
        table.add_files([location])

    def rows(self, catalog: str, name: str) -> list[str]:
        return [str(number) for number in self.catalogs[catalog].load_table(name).scan().to_arrow()["id"].to_pylist()]

    def drop(self, name: str) -> None:
        self.old.drop_table(name)

    def purge(self, name: str) -> None:
        """Drops a table with its files, which PyIceberg's class for Hive does not offer."""
        MetastoreCatalog.purge_table(self.old, name)

    def rename(self, name: str, to: str) -> None:
        self.old.rename_table(name, to)

    def count_files(self, name: str) -> list[str]:
        return [str(len(list(self.old.load_table(name).scan().plan_files())))]

    def call(self, method: str, *args: Any) -> list[str]:
        """Calls the metastore itself, as the SQL of Hive and of Spark's session catalog does."""
        with self.old._client as client:
            return [repr(getattr(client, method)(*args))]

    def entry(self, name: str) -> list[str]:
        with self.old._client as client:
            table = client.get_table(*name.split("."))
        table.parameters = sorted(table.parameters.items())
        return [repr(table)]

    def copy_entry(self, name: str, changes: dict[str, str], parameters: dict[str, str]) -> None:
        """Creates an entry like another one. It makes the entry's catalog and database if it has another catalog."""
        with self.old._client as client:
            table = client.get_table(*name.split("."))
            vars(table).update(changes, id=None)
            table.parameters = {key: value for key, value in (table.parameters | parameters).items() if value}
            table.sd.location = f"s3a://lake/hive/{table.tableName}"
            if "catName" in changes:
                client.create_catalog(ttypes.CreateCatalogRequest(ttypes.Catalog(name=table.catName, locationUri="s3a://lake/other")))
                client.create_database(ttypes.Database(name=table.dbName, catalogName=table.catName))
            client.create_table(table)

    def prepare_commit(self, name: str) -> None:
        """Brings a commit of Java to the point after its last refresh."""
        operations = self.spark._jvm.org.apache.iceberg.spark.Spark3Util.loadIcebergTable(self.spark._jsparkSession, name).operations()
        self.prepared = (operations, operations.current())

    def finish_commit(self) -> None:
        operations, base = self.prepared
        operations.commit(base, base.replaceProperties({"late": "true"}))

    def start_writer(self, engine: str, name: str, catalog: str = "old", pause: float = 0) -> None:
        if engine == "Spark":
            writer = Writer(lambda number: self.sql(f"INSERT INTO {catalog}.{name} VALUES ({number})"), pause)
        else:
            table = self.catalogs[catalog].load_table(name)
            writer = Writer(lambda number: table.append(pa.table({"id": [number]}, SCHEMA)), pause)
        self.writers[name] = writer
        writer.start()

    def start_listing_writer(self, name: str) -> None:
        """Starts a writer with its own connection, which reads all entries of the database before each commit."""
        catalog = load_catalog("old", **self.old.properties)
        database, table = name.split(".")

        def append(number: int) -> None:
            with catalog._client as client:
                request = ttypes.GetTablesRequest(dbName=database, tblNames=client.get_all_tables(database))
                locations = {entry.tableName: entry.sd.location for entry in client.get_table_objects_by_name_req(request).tables}
            assert table in locations
            assert "" not in locations.values()  # Hive's client in Spark fails on that
            catalog.load_table(name).append(pa.table({"id": [number]}, SCHEMA))

        self.writers[name] = Writer(append, pause=1)
        self.writers[name].start()

    def await_writers(self) -> None:
        for writer in self.writers.values():
            writer.running.wait()
            assert writer.acknowledged, writer.error

    def stop_writer(self, name: str) -> list[str]:
        """Returns the acknowledged ids, the failed ones, and the error of the last attempt."""
        writer = self.writers[name]
        writer.stopping.set()
        writer.join()
        return [" ".join(map(str, writer.acknowledged)), " ".join(map(str, writer.failed)), writer.error]


def main() -> None:
    clients = Clients(json.loads(sys.argv[1]))
    for line in sys.stdin:
        method, *args = json.loads(line)
        try:
            answer = getattr(clients, method)(*args) or []
        except Exception as e:
            answer = f"{type(e).__name__}: {e}"
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    main()
