"""Usage: create|check TABLE COLUMNS [FILES]. Writes a table in small files with vended credentials, or compares its rows and counts its files."""

import os
import sys

import pyarrow as pa
import pyarrow.compute as pc
from pyiceberg.catalog import load_catalog

# With 300 columns, this is too much for a worker of 256 MB.
FILES = 6
ROWS_PER_FILE = 8000


def make_rows(columns: int) -> pa.Table:
    count = FILES * ROWS_PER_FILE
    data = {"id": pa.array(range(count))}
    for column in range(1, columns):
        numbers = pc.random(count, initializer=column)
        data[f"c{column}"] = numbers.cast(pa.string()) if column % 3 == 0 else numbers
    return pa.table(data)


action, name, rows = sys.argv[1], "chart." + sys.argv[2], make_rows(int(sys.argv[3]))
os.environ["REQUESTS_CA_BUNDLE"] = os.environ["SSL_CERT_FILE"]
catalog = load_catalog("floeberg", type="rest", uri=os.environ["FLOEBERG_ADDR"], warehouse="default", token=os.environ["FLOEBERG_KEY"])
if action == "create":
    catalog.create_namespace_if_not_exists("chart")
    table = catalog.create_table(name, rows.schema)
    for file in range(FILES):
        table.append(rows.slice(file * ROWS_PER_FILE, ROWS_PER_FILE))
else:
    scan = catalog.load_table(name).scan()
    assert scan.to_arrow().sort_by("id").cast(rows.schema).equals(rows), "the rows differ"
    if len(sys.argv) > 4:
        files = len(list(scan.plan_files()))
        assert files == int(sys.argv[4]), f"the table has {files} files"
