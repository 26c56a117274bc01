"""Answers queries with Spark, like duckdb/reader.py.

usage: reader.py SESSION

SESSION has the arguments for session.py in JSON. Each line of the input is SQL in JSON. Each line of the output is the first
column of its result as a list in JSON, or an error as a string.
"""

import json
import sys

from py4j.protocol import Py4JJavaError
from pyspark.errors import PySparkException
from session import start

spark = start(**json.loads(sys.argv[1]))
for line in sys.stdin:
    try:
        print(json.dumps([None if row[0] is None else str(row[0]) for row in spark.sql(json.loads(line)).collect()]), flush=True)
    except (Py4JJavaError, PySparkException) as e:
        print(json.dumps(str(e)), flush=True)
