"""The steps of an operator, and accidents of the cluster."""

import copy
import os
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import stale
from lake import DONE, TODAY, Lake
from model import DELETE_DELAY, Fault, Unfit
from writes import append_to

DAY = 24 * 3600


def set_delete_delay(lake: Lake, seconds: int) -> None:
    lake.catalog.manage("PATCH", "/maintenance", {"delete_delay_seconds": seconds})


def maintain(lake: Lake, name: str, wait: bool, **body: list[str]) -> dict[str, dict]:
    """Starts a run. Returns the result of each part, or nothing if the run goes on beside the next steps."""
    path = f"/warehouses/default/namespaces/{lake.catalog.namespace}/tables/{name}/maintain"
    deadline = time.monotonic() + lake.patience * wait
    while not (task := lake.catalog.manage("POST", path, body, allowed=409)):  # Another run is under way.
        if time.monotonic() >= deadline:
            return {}
        time.sleep(0.03)
    while not task["finished_at"] and time.monotonic() < deadline:
        time.sleep(0.03)
        task = lake.catalog.manage("GET", f"/tasks/{task['id']}")
    results = {result["name"]: result for result in task["results"] or []} if task["finished_at"] else {}
    lake.note(f"maintain {name} {body}: {[(part, r['outcome'], r['message']) for part, r in results.items()]}")
    if not lake.killing and any(result["outcome"] == "failed" for result in results.values()):
        raise Fault(f"maintenance has failed: {results}")
    return results


def start_maintenance(lake: Lake) -> str:
    maintain(lake, lake.pick()[0], wait=False)
    return DONE


def compact(lake: Lake) -> str:
    name = lake.pick()[0]
    for _ in range(4):
        append_to(lake, lake.client("DuckDB", "writer"), name)
    lake.remember()
    maintain(lake, name, wait=True)
    metadata = lake.catalog.load(name)
    return DONE if metadata.snapshots[metadata.current]["summary"].get("floeberg.maintenance") else "not compacted"


def retain(lake: Lake) -> str:
    """Removes old rows by a rule. The table keeps a rule that is too long to remove more, so later steps meet it."""
    name, _, metadata = lake.pick()
    # The model doesn't know the spec of a row's file, so each spec must partition by the date.
    sources = [{field["source-id"] for field in spec["fields"]} for spec in metadata.raw["partition-specs"]]
    column = lake.choose([c.name for c in metadata.columns if c.type == "date" and all(c.id in ids for ids in sources)])
    # Each cutoff is 50 days from the nearest rows, so neither midnight nor the end of a month matters.
    days = lake.draw.choice([50, 150, 250])

    def set_rule(days: int) -> None:
        lake.note(f"{name} retains {days} days by {column}")
        update = {"action": "set-properties", "updates": {"floeberg.retain-rows": f"{days}d", "floeberg.retain-by": column}}
        lake.catalog.request("POST", f"{lake.catalog.tables(None)}/{name}", {"requirements": [], "updates": [update]})

    while not (expired := [i for i, row in lake.model.tables[name].rows.items() if row[column] and (TODAY - row[column]).days > days]):
        append_to(lake, lake.client("DuckDB", "writer"), name)
    lake.remember()
    set_rule(days)
    finished = maintain(lake, name, wait=True, only=["retain"], ignore=["expired-rows"]) and not lake.killing
    set_rule(1000)
    # An unfinished run has removed all expired rows by now, or must never remove any.
    removed = finished or all(row["id"] != expired[0] for row in lake.python["admin"].read(lake.path(name), None))
    lake.model.put(name, replace(lake.model.tables[name], has_retention=True).without_rows(expired if removed else []), "admin")
    return DONE if removed else "not finished"


def delete_unused(lake: Lake) -> str:
    """Makes the files of a table old enough to be orphans, and has all unused files deleted without a delay."""
    name, _, metadata = lake.pick()
    if lake.backed_up or metadata.current is None:
        raise Unfit
    stale.give_up(lake, all_writers=True)  # No commit takes days.
    orphan = Path(metadata.folder, "metadata", f"orphan{next(lake.numbers)}-{uuid.uuid4()}.parquet")
    orphan.touch()
    for file in Path(metadata.folder).rglob("*"):
        try:
            # Maintenance takes the store's clock from the metadata files.
            if not file.name.endswith(".metadata.json") and (changed := file.stat().st_mtime) > time.time() - DAY:
                os.utime(file, (changed, changed - 4 * DAY))
        except FileNotFoundError:
            continue
    set_delete_delay(lake, 0)
    if maintain(lake, name, wait=True, ignore=["older-than-table"]) and orphan.exists():
        maintain(lake, name, wait=True, ignore=["older-than-table"])
    set_delete_delay(lake, DELETE_DELAY)
    tables = [*lake.model.tables.values(), *(dropped.table for dropped in lake.model.dropped.values())]
    lake.model.cut |= {table.uuid: time.monotonic() for table in tables if table.brief}
    return "orphan kept" if orphan.exists() else DONE


def kill_leader(lake: Lake) -> str:
    """Kills the leader in the middle of another step, and often of a run of maintenance."""
    maintain(lake, lake.pick()[0], wait=False)
    delay = lake.draw.uniform(0, 0.08)

    def kill() -> None:
        time.sleep(delay)
        lake.catalog.request("POST", "/test/kill-leader")

    with ThreadPoolExecutor(1) as pool:
        killed, lake.killing = pool.submit(kill), True
        lake.nested_step()
        killed.result()
    lake.killing = False
    return DONE


def restore(lake: Lake) -> str:
    """Makes a backup, goes on for some steps, loses all nodes, and restores the backup."""
    catalog = lake.catalog
    # A restore does not bring deleted files back, so no purge may be near.
    listed = {table["uuid"] for table in catalog.manage("GET", "/warehouses/default/dropped?kind=table")["dropped"]}
    if any(dropped.doomed and uuid in listed for uuid, dropped in lake.model.dropped.items()):
        raise Unfit
    set_delete_delay(lake, DAY)
    backup, saved, lake.backed_up = catalog.must_run("backup", "create"), copy.deepcopy(lake.model), True
    for _ in range(lake.draw.randint(1, 5)):
        lake.nested_step()
    stale.give_up(lake, all_writers=True)
    catalog.request("POST", "/test/lose-all-nodes")
    catalog.must_run("backup", "restore", backup["id"], "--cluster-id", backup["cluster_id"], "--yes")
    lake.note("the backup is restored")
    lake.model, lake.backed_up = saved, False
    set_delete_delay(lake, DELETE_DELAY)
    catalog.must_run("cluster", "activate")
    return DONE
