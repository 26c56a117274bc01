"""Appends rows to db.events with PyIceberg, and loads the table after each append.

    ADDR=http://127.0.0.1:8181 KEY=fb_... python append.py 100

It creates the table if it is missing, and keeps it. Needs pyiceberg[pyarrow].
"""

import os
import statistics
import sys
import time

import pyarrow as pa  # type: ignore[import-untyped]
from pyiceberg.catalog import load_catalog

count = int(sys.argv[1]) if len(sys.argv) > 1 else 100
catalog = load_catalog("load", type="rest", uri=os.environ["ADDR"], token=os.environ["KEY"])
rows = pa.table({"id": list(range(1000)), "kind": ["click"] * 1000})
catalog.create_namespace_if_not_exists("db")
table = catalog.create_table_if_not_exists("db.events", schema=rows.schema)

times: dict[str, list[float]] = {"append": [], "load": []}
for _ in range(count):
    began = time.perf_counter()
    table.append(rows)
    appended = time.perf_counter()
    table = catalog.load_table("db.events")
    times["append"].append(appended - began)
    times["load"].append(time.perf_counter() - appended)
for name, took in times.items():
    took.sort()
    print(f"{name}: median {statistics.median(took) * 1000:.1f} ms, P99 {took[int(len(took) * 0.99)] * 1000:.1f} ms")
