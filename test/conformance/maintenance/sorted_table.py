"""Writes a table with a sort order, has the catalog hand it to an engine, and checks the rows and their order.

usage: sorted_table.py CONFIG

CONFIG is a JSON file: "uri" and "token" lead to the catalog, "program" is the path of floeberg, "table" the name of the new table,
"engine" the URL of the engine, and "wrong" one with a catalog that the engine does not have.
"""

import json
import os
import random
import subprocess
import sys

import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg.catalog import load_catalog
from pyiceberg.schema import Schema
from pyiceberg.table.sorting import SortField, SortOrder
from pyiceberg.transforms import IdentityTransform
from pyiceberg.types import LongType, NestedField

with open(sys.argv[1]) as f:
    config = json.load(f)


def command(*args: str, code: int = 0) -> str:
    env = os.environ | {"FLOEBERG_ADDR": config["uri"], "FLOEBERG_KEY": config["token"]}
    done = subprocess.run([config["program"], *args], env=env, capture_output=True, text=True, check=False)
    assert done.returncode == code, f"{args}: {done.stdout}{done.stderr}"
    print(done.stdout)
    return done.stdout


catalog = load_catalog("python", type="rest", uri=config["uri"], token=config["token"])
catalog.create_namespace_if_not_exists("sorted")
order = SortOrder(SortField(source_id=1, transform=IdentityTransform()))
table = catalog.create_table(("sorted", config["table"]), Schema(NestedField(1, "n", LongType())), sort_order=order)
numbers = random.Random(1).sample(range(600), 600)
for first in range(0, 600, 100):
    table.append(pa.table({"n": numbers[first : first + 100]}))
maintain = ["table", "maintain", f'sorted."{config["table"]}"']

command("warehouse", "update", "default", "--maintenance-engine", "")
assert "--maintenance-engine" in command(*maintain, "--only", "compact")

command("warehouse", "update", "default", "--maintenance-engine", config["wrong"])
assert "would hand the table" in command(*maintain, "--dry-run")
failed = json.loads(command(*maintain, "--only", "compact", "-o", "json", code=1))
error = failed["results"][0]["message"]
assert ("absent" in error or "spark_catalog" in error) and error in command("task", "show", failed["id"]), error

command("warehouse", "update", "default", "--maintenance-engine", config["engine"])
results = json.loads(command(*maintain, "-o", "json"))["results"]
assert [r["outcome"] for r in results] == ["done"] * 4, results
assert (results[0]["files_before"], results[0]["files_after"]) == (6, 1), results
(task,) = table.refresh().scan().plan_files()
with table.io.new_input(task.file.file_path).open() as file:
    assert pq.read_table(file)["n"].to_pylist() == list(range(600))
