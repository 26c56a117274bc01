"""Runs the steps of TestClones with PyIceberg.

usage: clone_steps.py CONNECT

CONNECT is the output of floeberg connect. Each line of the input has a step's name and a table, as a list in JSON. Each line of the output
has the step's rows as a list in JSON, or an error as a string.
"""

import json
import sys
import traceback

import pyarrow as pa

connected = {}
exec(sys.argv[1], connected)
catalog = connected["catalog"]


def run(step: str, name: str) -> list[str]:
    table = catalog.load_table(name)

    def rows(*named: tuple[int, str]) -> pa.Table:
        return pa.Table.from_pylist([{"id": n, "name": text, "region": f"r{n % 2}"} for n, text in named], table.schema().as_arrow())

    match step:
        case "read":
            return ["{id}:{name}:{region}".format(**row) for row in table.scan().to_arrow().to_pylist()]
        case "insert":
            table.append(rows((102, "added")))
        case "delete":
            table.delete("id = 3")
        case "merge":
            table.upsert(rows((4, "merged"), (100, "new")), join_cols=["id"])
            table.delete("id = 5")
        case "replace":
            table.overwrite(table.scan("id != 6").to_arrow())
        case "drop":
            catalog.purge_table(name)
        case _:
            raise ValueError(f"unknown step {step}")
    return []


for line in sys.stdin:
    try:
        print(json.dumps(run(*json.loads(line))), flush=True)
    except Exception:
        print(json.dumps(traceback.format_exc()), flush=True)
