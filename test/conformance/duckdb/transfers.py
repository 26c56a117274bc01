"""Moves money between two tables in transactions, and meanwhile sums both as they were at random points in time. Then undoes the transfers.

usage: transfers.py CONFIG

CONFIG is a JSON file: "attach" is the program that attaches the catalog floeberg, "uri" and "token" lead to it, and
"moments" is the file that gets the moments, each with the balance of the first table.
"""

import json
import random
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

import requests
from job import connect
from pyiceberg.catalog import load_catalog

TOTAL, TRANSFERS = 1000, 12


def manage(config: dict, path: str, body: dict | None = None) -> dict:
    headers = {"Authorization": "Bearer " + config["token"]}
    answer = requests.request("POST" if body else "GET", config["uri"] + "/management/v1" + path, json=body, headers=headers, timeout=60)
    assert answer.ok, answer.text
    return answer.json()


def revision(config: dict) -> int:
    return manage(config, "/history")["newest_revision"]


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    draw = random.Random(config["seed"])
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(1) as pool:
        bank = connect(folder).execute(config["attach"])
        bank.execute("CREATE SCHEMA floeberg.bank")
        for table in "ab":
            bank.execute(f"CREATE TABLE floeberg.bank.{table} (amount BIGINT)")
        empty = revision(config)
        for table, amount in (("a", TOTAL), ("b", 0)):
            bank.execute(f"INSERT INTO floeberg.bank.{table} VALUES ({amount})")
        opened = revision(config)

        def transfer() -> None:
            bank.execute("BEGIN; INSERT INTO floeberg.bank.a VALUES (-7); INSERT INTO floeberg.bank.b VALUES (7); COMMIT")

        balances = {}
        for _ in range(TRANSFERS):
            began = datetime.now(UTC)
            pool.submit(transfer).result()
            running = pool.submit(transfer)
            moment = (began + draw.random() * (datetime.now(UTC) - began)).isoformat(timespec="milliseconds")
            past = connect(folder).execute(config["attach"].replace("'default'", f"'default@{moment}'"))
            duck = [past.execute(f"SELECT sum(amount) FROM floeberg.bank.{table}").fetchone()[0] for table in "ab"]
            catalog = load_catalog("past", type="rest", uri=config["uri"], token=config["token"], warehouse=f"default@{moment}")
            python = [sum(catalog.load_table(f"bank.{table}").scan().to_arrow()["amount"].to_pylist()) for table in "ab"]
            assert sum(duck) == TOTAL and python == duck, (moment, duck, python)
            balances[moment] = duck[0]
            running.result()
        for to, balance in ((revision(config), TOTAL - 14 * TRANSFERS), (empty, None), (opened, TOTAL))[::-1]:
            manage(config, "/warehouses/default/undo", {"path": ["bank"], "to": f"r{to}", "unchanged_since": revision(config)})
            read = connect(folder).execute(config["attach"]).execute("SELECT sum(amount) FROM floeberg.bank.a").fetchone()[0]
            assert read == balance, (to, read, balance)
    assert len(set(balances.values())) > TRANSFERS / 2, balances
    with open(config["moments"], "w") as f:
        json.dump(balances, f)


if __name__ == "__main__":
    main()
