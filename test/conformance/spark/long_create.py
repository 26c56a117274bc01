"""Creates and replaces tables with queries that outlast their first credentials.

usage: long_create.py CONFIG

CONFIG is a JSON file: "session" has the arguments for session.py, and "millis" is how long each query takes.
"""

import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from session import start


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    spark = start(**config["session"])
    spark.sql("CREATE NAMESPACE floeberg.loads")
    spark.sql("CREATE TABLE floeberg.loads.replaced USING iceberg AS SELECT 7L AS id")
    statements = {
        "created": "CREATE TABLE {} USING iceberg",
        "elsewhere": "CREATE TABLE {} USING iceberg LOCATION 's3a://lake/warehouse/a b+c'",
        "split": "CREATE TABLE {} USING iceberg TBLPROPERTIES ('write.data.path' = 's3://lake/warehouse/rows')",
        "missing": "CREATE OR REPLACE TABLE {} USING iceberg",
        "replaced": "CREATE OR REPLACE TABLE {} USING iceberg",
    }
    # The first of two tasks writes at once.
    query = f"SELECT id, reflect('java.lang.Thread', 'sleep', id * {config['millis']}) AS pause FROM range(0, 2, 1, 2)"

    def load(name: str) -> None:
        table, begun = "floeberg.loads." + name, time.monotonic()
        spark.sql(f"{statements[name].format(table)} AS {query}")
        took = time.monotonic() - begun
        assert took * 1000 > config["millis"], f"{name} took only {took} s"
        ids = [row.id for row in spark.sql(f"SELECT id FROM {table} ORDER BY id").collect()]
        assert ids == [0, 1], f"{name} has {ids}"
        print(f"{name} committed after {took:.0f} s")

    with ThreadPoolExecutor(len(statements)) as pool:
        list(pool.map(load, statements))


if __name__ == "__main__":
    main()
