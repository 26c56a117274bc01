"""Appends to one table from many writers at once and compacts it meanwhile, without retries, and reads the table.

usage: appends.py CONFIG

CONFIG is a JSON file: "session" has the arguments for session.py.
"""

import json
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pyarrow as pa
from pyiceberg.catalog import load_catalog
from pyspark.sql import SparkSession
from session import start

# The writers of each client, and the appends of each writer.
WRITERS, APPENDS = 8, 4


def append_with_spark(spark: SparkSession, table: str, writer: int) -> None:
    for i in range(APPENDS):
        first = 1000 * writer + 10 * i
        spark.sql(f"INSERT INTO {table} SELECT id, id % 3 FROM range({first}, {first + 10})")


def append_with_pyiceberg(spark: SparkSession, table: str, writer: int) -> None:
    names = ("uri", "token", "header.Floeberg-Rebase-Appends")
    catalog = load_catalog("floeberg", type="rest", **{name: spark.conf.get(f"spark.sql.catalog.floeberg.{name}") for name in names})
    target = catalog.load_table(table.removeprefix("floeberg."))
    for i in range(APPENDS):
        ids = range(1000 * writer + 10 * i, 1000 * writer + 10 * i + 10)
        target.append(pa.table({"id": pa.array(ids, pa.int64()), "part": pa.array([n % 3 for n in ids], pa.int64())}))


def compact(spark: SparkSession, table: str) -> int:
    """Compacts the table's files meanwhile, and returns the number of snapshots that made."""
    done = 0
    while spark.sql(f"SELECT count(*) FROM {table}.snapshots").first()[0] < APPENDS * WRITERS / 2 or not done:
        done += spark.sql(f"CALL floeberg.system.rewrite_data_files(table => '{table}', options => map('min-input-files', '2'))").first()[0] > 0
        spark.sql(f"REFRESH TABLE {table}")
    return done


def check(spark: SparkSession, table: str, writers: int, compactions: int) -> None:
    rows = 10 * APPENDS * writers
    found = spark.sql(f"SELECT count(*), count(DISTINCT id) FROM {table}").first()
    assert tuple(found) == (rows, rows), found
    snapshots = spark.sql(f"SELECT operation, summary, parent_id, snapshot_id FROM {table}.snapshots").collect()
    operations = Counter(s.operation for s in snapshots)
    assert operations == {"append": APPENDS * writers, "replace": compactions}, (operations, compactions)
    assert len({s.parent_id for s in snapshots}) == len(snapshots), "two snapshots have the same parent"
    totals = {int(s.summary["total-records"]) for s in snapshots}
    assert totals == set(range(10, rows + 1, 10)), totals
    files = spark.sql(f"SELECT count(*), sum(file_size_in_bytes) FROM {table}.files").first()
    [last] = [s.summary for s in snapshots if s.snapshot_id not in {s.parent_id for s in snapshots}]
    assert (int(last["total-data-files"]), int(last["total-files-size"])) == tuple(files), (last, files)


def main() -> None:
    with open(sys.argv[1]) as f:
        spark = start(**json.load(f)["session"])
    spark.sql("CREATE NAMESPACE floeberg.appends")
    for version in (2, 3):
        table = f"floeberg.appends.v{version}"
        spark.sql(f"""CREATE TABLE {table} (id bigint, part bigint) USING iceberg PARTITIONED BY (part) TBLPROPERTIES (
            'format-version'='{version}', 'commit.retry.num-retries'='0')""")
        # PyIceberg can't write format version 3.
        clients = [append_with_spark, append_with_pyiceberg] if version == 2 else [append_with_spark]
        with ThreadPoolExecutor(len(clients) * WRITERS) as pool:
            writing = [pool.submit(client, spark, table, WRITERS * n + i) for n, client in enumerate(clients) for i in range(WRITERS)]
            compactions = compact(spark, table)
            for w in writing:
                w.result()
        spark.sql(f"REFRESH TABLE {table}")
        check(spark, table, len(writing), compactions)
        if version == 3:
            ids = spark.sql(f"SELECT count(DISTINCT _row_id) FROM {table}").first()[0]
            assert ids == 10 * APPENDS * WRITERS, ids


if __name__ == "__main__":
    main()
