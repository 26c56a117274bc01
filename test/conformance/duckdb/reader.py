"""Answers queries for maintenance/readers.py, whose Python has no DuckDB.

usage: reader.py ATTACH

ATTACH is the program that attaches the catalog floeberg. Each line of the input is SQL in JSON. Each line of the output is
the first column of its result as a list in JSON, or an error as a string.
"""

import json
import sys
import tempfile

import duckdb
from job import connect

with tempfile.TemporaryDirectory() as folder:
    con = connect(folder).execute(sys.argv[1]).execute("SET TimeZone = 'UTC'")
    for line in sys.stdin:
        try:
            print(json.dumps([row[0] for row in con.execute(json.loads(line)).fetchall()]), flush=True)
        except duckdb.FatalException, duckdb.InternalException:
            raise  # The database can't be used any more.
        except duckdb.Error as e:
            print(json.dumps(str(e)), flush=True)
