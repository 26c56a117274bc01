"""Writes 1 GB of orders to the table lake.orders, with PyIceberg's default row groups and pages.

usage: large_table.py URI TOKEN
"""

import sys

import pyarrow as pa
import pyarrow.compute as pc
from pyiceberg.catalog import load_catalog

ROWS = 2 << 20


def numbers(distinct: int) -> pa.Array:
    return pc.floor(pc.multiply(pc.random(ROWS, initializer=distinct), float(distinct))).cast(pa.int64())


def texts(prefix: str, distinct: int) -> pa.Array:
    return pc.binary_join_element_wise(prefix, numbers(distinct).cast(pa.string()), "-")


orders = pa.table(
    {name: numbers(distinct) for name, distinct in {"id": 2**52, "customer": 10**7, "product": 10**5, "store": 500, "quantity": 20}.items()}
    | {name: texts(name, distinct) for name, distinct in {"session": 2**51, "email": 10**8, "url": 10**6, "city": 5000, "country": 50, "status": 4}.items()}
    | {name: pc.random(ROWS, initializer=i) for i, name in enumerate(["price", "latitude", "longitude"])}
    | {name: numbers(10**13 + i).cast(pa.timestamp("us")) for i, name in enumerate(["ordered", "shipped"])}
)
catalog = load_catalog("python", type="rest", uri=sys.argv[1], token=sys.argv[2], **{"s3.region": "us-east-1"})
catalog.create_namespace("lake")
table, size = catalog.create_table("lake.orders", orders.schema), 0
while size < 1e9:
    table.append(orders)
    summary = table.current_snapshot().summary
    size = int(summary["total-files-size"])
print(f"{size / 1e6:.0f} MB in {summary['total-data-files']} files, {summary['total-records']} rows, {orders.num_columns} columns")
