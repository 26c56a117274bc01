"""Adds each Parquet file of a directory to the table raw.payments, unless the table has a file with that path.

usage: loader.py CONFIG

CONFIG is a JSON file: "uri" and "token" lead to the catalog, and "landing" is the directory. The run must add "adds" files, and
the table must then have "files" files.
"""

import json
import sys
import uuid
from pathlib import Path

from pyiceberg.catalog import load_catalog

with open(sys.argv[1]) as f:
    config = json.load(f)
table = load_catalog("python", type="rest", uri=config["uri"], token=config["token"]).load_table("raw.payments")
known = {task.file.file_path for task in table.scan().plan_files()}
landed = sorted(Path(config["landing"]).rglob("*.parquet"))
assert all(str(uuid.UUID(file.stem)) == file.stem for file in landed), landed
new = [f"file://{file}" for file in landed if f"file://{file}" not in known]
assert len(new) == config["adds"], new
if new:
    table.add_files(new)
files = [task.file.file_path for task in table.scan().plan_files()]
assert len(files) == config["files"], files
