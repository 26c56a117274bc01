"""Compacts one table in turns with floeberg and with Spark, and prints their processor time, memory and output.

usage: measure.py PROGRAM PID TABLE COLUMN JARS

FLOEBERG_ADDR and FLOEBERG_KEY lead to a cluster whose processes all descend from PID, as those of "floeberg dev" do. JARS is
the folder that test/tools/maven.sh prints for test/conformance/spark/pom.xml; "-" leaves Spark out. After each turn the table
is rolled back. The table has no sort order for three turns, and is then sorted by COLUMN for two. The last turn measures the
commits to another table before and during a compaction. Spark needs the JAVA_HOME of Java 17 or 21.
"""

import http.client
import json
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from urllib.parse import urlsplit

from processes import measure_command, peak_mib, seconds
from pyiceberg.catalog import load_catalog
from pyiceberg.transforms import IdentityTransform
from pyspark.sql import SparkSession

program, cluster, name, column, jars = sys.argv[1], int(sys.argv[2]), sys.argv[3], sys.argv[4], sys.argv[5]
uri, key = os.environ["FLOEBERG_ADDR"], os.environ["FLOEBERG_KEY"]
catalog = load_catalog("python", type="rest", uri=uri, token=key)
table = catalog.load_table(name)
original = table.metadata.current_snapshot_id
COMPACT = [program, "table", "maintain", name, "--only", "compact"]


def report(who: str, cpu: float, mib: int, began: float) -> None:
    summary = table.refresh().current_snapshot().summary
    assert table.metadata.current_snapshot_id != original, f"{who} has not compacted the table"
    size, who = int(summary["total-files-size"]) / 1e6, who if table.sort_order().is_unsorted else f"{who}, sorted"
    print(f"{who}: {cpu:.1f} s of CPU, {mib} MiB, {time.monotonic() - began:.0f} s; {summary['total-data-files']} files, {size:.1f} MB", flush=True)
    table.manage_snapshots().set_current_snapshot(original).commit()


@contextmanager
def sort_order() -> Iterator[None]:
    table.update_sort_order().asc(column, IdentityTransform()).commit()
    try:
        yield
    finally:
        table.refresh().update_sort_order().commit()


def with_floeberg() -> None:
    began = time.monotonic()
    cpu, mib, _ = measure_command(cluster, COMPACT)
    report("floeberg", cpu, mib, began)


def with_spark(spark: SparkSession) -> None:
    jvm = spark.sparkContext._gateway.proc.pid
    cpu, began = seconds(jvm), time.monotonic()
    strategy = "binpack" if table.sort_order().is_unsorted else "sort"
    spark.sql(f"CALL floeberg.system.rewrite_data_files(table => '{name}', strategy => '{strategy}')").collect()
    report("Spark", seconds(jvm) - cpu, peak_mib(jvm), began)


def commits(goes_on) -> str:
    """Commits 50 times a second, and returns the percentiles of their durations."""
    connection, took = http.client.HTTPConnection(urlsplit(uri).netloc), []
    while goes_on():
        body, began = {"requirements": [], "updates": [{"action": "set-properties", "updates": {"n": str(time.time())}}]}, time.monotonic()
        connection.request("POST", "/v1/namespaces/measure/tables/other", json.dumps(body), {"Authorization": "Bearer " + key})
        with connection.getresponse() as answer:
            assert answer.read() and answer.status == 200
        took.append((time.monotonic() - began) * 1000)
        time.sleep(0.02)
    took.sort()
    return f"P50 {took[len(took) // 2]:.1f} ms, P99 {took[len(took) * 99 // 100]:.1f} ms of {len(took)} commits"


if jars == "-":
    with_floeberg()
    with sort_order():
        with_floeberg()
else:
    conf = {"type": "rest", "uri": uri, "token": key, "cache-enabled": "false"}
    conf = {f"spark.sql.catalog.floeberg.{setting}": value for setting, value in conf.items()} | {
        "spark.sql.catalog.floeberg": "org.apache.iceberg.spark.SparkCatalog",
        "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions",
        "spark.driver.extraClassPath": jars + "/*",
        "spark.driver.host": "127.0.0.1",
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
        "spark.log.level": "ERROR",
    }
    session = SparkSession.builder.master("local[2]").config(map=conf).getOrCreate()
    for _ in range(3):
        with_floeberg()
        with_spark(session)
    with sort_order():
        for _ in range(2):
            with_floeberg()
            with_spark(session)
    session.stop()
    catalog.create_namespace_if_not_exists("measure")
    catalog.create_table_if_not_exists("measure.other", table.schema())
    end = time.monotonic() + 15
    print("idle:", commits(lambda: time.monotonic() < end))
    with subprocess.Popen(COMPACT) as running:
        print("during a compaction:", commits(lambda: running.poll() is None))
    table.refresh().manage_snapshots().set_current_snapshot(original).commit()
