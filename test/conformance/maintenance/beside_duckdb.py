"""Compacts tables in turns with floeberg and with DuckDB, and prints each side's turn with the least CPU time.

usage: beside_duckdb.py PROGRAM PID TURNS [narrow] [wide] [nested] [partitioned]

FLOEBERG_ADDR and FLOEBERG_KEY lead to a cluster whose processes all descend from PID. Its warehouse is a directory, or on MinIO at
AWS_ENDPOINT_URL with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. The tables stay in the namespace "measure" for the next run.

floeberg plans, rewrites, reads its files back and commits. DuckDB copies the same files to one with zstd on one thread, and reads
it back. Both must have the same rows. The wall time of "partitioned" shows the effect of --worker-cpus.
"""

import os
import sys
import time
from typing import NamedTuple
from urllib.parse import urlsplit

import duckdb
import duckdb_extension_httpfs
import pyarrow.parquet as pq
from processes import measure_command
from pyiceberg.catalog import load_catalog
from pyiceberg.io.pyarrow import parquet_files_to_data_files
from pyiceberg.table import Table
from pyiceberg.transforms import IdentityTransform

FILE_ROWS = 5000
KEYS = "i id, (hash(i) % 1000000)::int customer"
ORDERS = """(hash(i, 1) % 50)::int shop, (hash(i, 2) % 100000) / 100 amount, ((hash(i, 3) % 100000) / 100)::decimal(12, 2) tax,
    timestamp '2026-01-01' + to_seconds(i) created, date '2026-01-01' + (i // 86400)::int created_day, hash(i, 4) % 2 = 0 paid,
    ['new', 'sent', 'done', 'void'][(hash(i, 5) % 4)::int + 1] state, 'user' || hash(i, 6) % 200000 || '@example.com' email,
    md5(i::varchar) token, case when hash(i, 7) % 3 = 0 then 'note ' || hash(i, 8) % 5000 end note"""
FEATURES = ["({} % 100)::int", "({} % 1000000) / 100", "'label ' || {} % 300", "nullif({} % 3, 0)::bigint"]
NESTED = """{'city': 'city ' || hash(i, 1) % 5000, 'zip': (hash(i, 2) % 99999)::int} address,
    [{'product': (hash(i + k, 3) % 100000)::int, 'price': (hash(i + k, 4) % 10000) / 100} for k in range((hash(i, 5) % 6)::int)] items,
    map {'source': 'site ' || hash(i, 6) % 20, 'campaign': 'c' || hash(i, 7) % 2000} tags"""
# The number of files and the columns of each table.
SHAPES = {
    "narrow": (400, ORDERS),
    "wide": (60, ", ".join(FEATURES[n % 4].format(f"hash(100 * i + {n})") + f" c{n}" for n in range(98))),
    "nested": (200, NESTED),
    "partitioned": (400, f"{ORDERS}, (i // {FILE_ROWS} % 8)::int part"),
}


class Turn(NamedTuple):
    cpu: float
    wall: float
    size: int
    checksum: list[tuple[int, ...]]

    def __str__(self) -> str:
        return f"{self.cpu:.2f} s of CPU in {self.wall:.1f} s, {self.size / 1e6:.1f} MB"


program, cluster, turns = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
catalog = load_catalog("python", type="rest", uri=os.environ["FLOEBERG_ADDR"], token=os.environ["FLOEBERG_KEY"])
# With its cache of files, DuckDB would read from the store only in the first round.
db = duckdb.connect(config={"threads": 1, "enable_external_file_cache": False})
db.sql("SET enable_progress_bar = false")
if endpoint := os.environ.get("AWS_ENDPOINT_URL"):
    db.load_extension(f"{duckdb_extension_httpfs.__path__[0]}/extensions/v{duckdb.__version__}/httpfs.duckdb_extension")
    secret = [urlsplit(endpoint).netloc, os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]]
    db.execute("CREATE SECRET (TYPE s3, URL_STYLE path, USE_SSL false, ENDPOINT ?, KEY_ID ?, SECRET ?)", secret)


def create(shape: str) -> Table:
    files, columns = SHAPES[shape]
    rows = db.sql(f"SELECT {KEYS}, {columns} FROM range({files * FILE_ROWS}) t(i)").to_arrow_table()
    # Without maintenance, no scheduled run disturbs the turns.
    table = catalog.create_table(f"measure.{shape}", rows.schema, properties={"floeberg.maintenance": "off"})
    if "part" in rows.schema.names:
        table.update_spec().add_identity("part").commit()
    paths, schema = [f"{table.location()}/data/in-{i:03}.parquet" for i in range(files)], table.schema().as_arrow()
    for i, path in enumerate(paths):
        with table.io.new_output(path).create() as file:
            pq.write_table(rows.slice(i * FILE_ROWS, FILE_ROWS).cast(schema), file, compression="zstd", store_decimal_as_integer=True)
    with table.transaction() as change, change.update_snapshot().fast_append() as append:
        for data_file in parquet_files_to_data_files(table.io, table.metadata, iter(paths)):
            append.append_data_file(data_file)
    return table


def checksum(paths: list[str]) -> list[tuple[int, ...]]:
    return db.sql(f"SELECT sum(hash(columns(*))) FROM read_parquet({paths})").fetchall()


def with_floeberg(table: Table) -> Turn:
    original, began = table.metadata.current_snapshot_id, time.monotonic()
    cpu, _, printed = measure_command(cluster, [program, "table", "maintain", ".".join(table.name()), "--only", "compact"])
    wall = time.monotonic() - began
    files = [task.file for task in table.refresh().scan().plan_files()]
    assert not any("/in-" in f.file_path for f in files), printed
    table.manage_snapshots().set_current_snapshot(original).commit()
    return Turn(cpu, wall, sum(f.file_size_in_bytes for f in files), checksum([f.file_path for f in files]))


def with_duckdb(table: Table, order: str) -> Turn:
    data, cpu, began = table.location().removeprefix("file://") + "/data", time.process_time(), time.monotonic()
    copy = f"{data}/duckdb.parquet"
    db.sql(f"COPY (FROM read_parquet('{data}/in-*') {order}) TO '{copy}' (COMPRESSION zstd)")
    sums = checksum([copy])
    turn = Turn(time.process_time() - cpu, time.monotonic() - began, len(table.io.new_input(copy)), sums)
    return turn


def compare(table: Table, order: str) -> str:
    ours, theirs = map(min, zip(*((with_floeberg(table), with_duckdb(table, order)) for _ in range(turns)), strict=True))
    assert ours.checksum == theirs.checksum, "the rows differ"
    return f"ratio {ours.cpu / theirs.cpu:.2f}; floeberg {ours}; DuckDB {theirs}"


catalog.create_namespace_if_not_exists("measure")
for shape in sys.argv[4:] or SHAPES:
    table = catalog.load_table(f"measure.{shape}") if catalog.table_exists(f"measure.{shape}") else create(shape)
    print(f"{shape}, unsorted: {compare(table, '')}", flush=True)
    table.update_sort_order().asc("customer", IdentityTransform()).commit()
    try:
        print(f"{shape}, sorted: {compare(table, 'ORDER BY part, customer' if table.spec().fields else 'ORDER BY customer')}", flush=True)
    finally:
        table.refresh().update_sort_order().commit()
