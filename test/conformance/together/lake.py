"""The state of one round: the model, the clients, and the steps so far."""

import itertools
import random
import time
from collections.abc import Callable
from datetime import date, timedelta
from typing import TypeVar

from catalog import Catalog, Column, Metadata
from model import DELETE_DELAY, Model, Moment, Row, Table, Unfit, Value
from python_client import PyIceberg
from session import start
from sql_clients import DuckDB, Spark

T = TypeVar("T")
Client = PyIceberg | DuckDB | Spark
# The number of points in time that are read after each step.
MOMENTS = 4
DONE = "done"
TODAY = date.today()


class Engines:
    """The clients that take seconds to start, and so serve all rounds."""

    def __init__(self, config: dict) -> None:
        self.duckdb = {key: DuckDB(config, key) for key in ("admin", "writer")}
        # This connection keeps a transaction open over several steps.
        self.slow_duckdb = DuckDB(config, "admin")
        self.spark = Spark(start(**config["session"]), config["session"]["conf"])
        for client in (*self.duckdb.values(), self.slow_duckdb):
            client.attach(config["token"])


class Lake:
    # The job sets this function. It runs a drawn step with its checks, for steps that happen around others.
    nested_step: Callable[[], None]

    def __init__(self, config: dict, engines: Engines, seed: int) -> None:
        self.catalog = catalog = Catalog(config, f"lake{seed}")
        catalog.request("POST", "/v1/default/namespaces", {"namespace": [catalog.namespace]})
        catalog.manage("PATCH", "/maintenance", {"interval_seconds": 2, "delete_delay_seconds": DELETE_DELAY})
        catalog.must_run("warehouse", "update", "default", "--maintenance", "all")
        catalog.keys["writer"] = catalog.must_run("key", "create", "writer", "--group", "writer")["key"]
        self.spark, self.duckdb, self.slow_duckdb = engines.spark, engines.duckdb, engines.slow_duckdb
        self.duckdb["writer"].attach(catalog.keys["writer"])
        self.model, self.draw = Model(), random.Random(seed)
        self.python = {key: PyIceberg(config["uri"], key, token) for key, token in catalog.keys.items()}
        self.log: list[str] = []
        self.numbers = itertools.count(1)
        # The writers that have loaded a table and commit later, by the name of their client.
        self.stale: dict = {}
        # The tables that Spark must read after this step.
        self.for_spark: set[str] = set()
        # A backup that will be restored needs its files, so nothing may be deleted.
        self.backed_up = False
        # Maintenance may fail while a node dies.
        self.killing = False
        # The seconds for which a step waits for maintenance. The task of a killed node waits much longer for its lease.
        self.patience = 3

    def client(self, name: str, key: str | None = None) -> Client:
        key = key or self.draw.choice(list(self.catalog.keys))
        return {"PyIceberg": self.python[key], "DuckDB": self.duckdb[key], "Spark": self.spark}[name]

    def path(self, name: str) -> str:
        return f"{self.catalog.namespace}.{name}"

    def note(self, text: str) -> None:
        self.log.append("      " + text)

    def choose(self, choices: list[T]) -> T:
        if not choices:
            raise Unfit
        return self.draw.choice(choices)

    def pick(self, client: Client | None = None) -> tuple[str, Table, Metadata]:
        """Draws a table that a client can write."""
        name = self.choose(sorted(self.model.tables))
        metadata = self.catalog.load(name)
        if isinstance(client, PyIceberg) and metadata.format > 2:
            raise Unfit
        return name, self.model.tables[name], metadata

    def rows(self, columns: list[Column], ids: list[int]) -> list[Row]:
        """Draws rows. A long needs more than 32 bits, and an optional column has nulls."""

        def value(column: Column) -> Value:
            if not column.required and self.draw.random() < 0.25:
                return None
            n = self.draw.randrange(6)
            return {"int": n, "long": 2**40 + n, "string": f"{n}s", "date": TODAY - timedelta(days=100 * n)}[column.type]

        return [{c.name: i if c.name == "id" else value(c) for c in columns} for i in ids]

    def new_rows(self, columns: list[Column], count: int = 2) -> list[Row]:
        return self.rows(columns, [next(self.numbers) for _ in range(count)])

    def remember(self) -> None:
        """Records the present as a point in time. A random one is evicted, so that some grow old."""
        moments, now = self.model.moments, time.monotonic()
        if moments and moments[-1].changes == len(self.model.changes):
            return
        if len(moments) == MOMENTS:
            del moments[self.draw.choices(range(MOMENTS), [1 + i * i for i in range(MOMENTS)])[0]]
        moments.append(Moment(self.catalog.revision(), now, dict(self.model.tables), len(self.model.changes)))

    def promised(self, table: Table, moment: Moment) -> bool:
        """Reports whether the catalog must still have a table as it was. Call it after a refusal, because promises end."""
        if self.model.keeps_files(table, moment):
            return True
        name = self.model.name_of(table.uuid)
        return name is not None and moment.snapshots.get(table.uuid, 0) in (None, *self.catalog.load(name).snapshots)
