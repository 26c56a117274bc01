"""Lets days of a few seconds pass in a warehouse with maintenance and a weekly reclaim.

usage: main.py CONFIG

A run of any length checks the rows, the erasure with its reported date, and the usage. A run of months also checks what needs a calm
machine: no job fails, each erasure meets its deadline, and the bucket levels off.
"""

import json
import os
import random
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

from bucket import Bucket
from workload import DELETES, Workload

config = json.loads(sys.argv[1])
DAYS = config["days"]
MONTHS = DAYS >= 30
DAY = 8 if MONTHS else 4
# The defaults, in seconds. A short run can't wait for them.
SNAPSHOTS, HISTORY, DEADLINE = (5 * DAY, 7 * DAY, 30 * DAY) if MONTHS else (2, 15, 40)


def floeberg(line, key=config["admin"]):
    env = os.environ | {"FLOEBERG_ADDR": config["uris"][0], "FLOEBERG_KEY": key}
    done = subprocess.run([config["program"], *line.split()], env=env, capture_output=True, text=True)
    assert done.returncode == 0, (line, done.stdout, done.stderr)
    return json.loads(done.stdout) if line.endswith("-o json") else done.stdout


def until(what, condition):
    end = time.time() + 300
    while not condition():
        assert time.time() < end, f"waited in vain for {what}: {floeberg('maintenance status')}"
        time.sleep(2)


def check_erasure():
    """Returns the tables whose deletes are all reported as erased. The reports come first, so the listing can't be older."""
    now, reported = time.time(), {}
    for name in (*DELETES, "upserts", "updates"):
        through = floeberg(f"table show etl.{name} -o json", owner).get("erasure", {}).get("erased_through")
        reported[name] = datetime.fromisoformat(through).timestamp() if through else 0
    deleted = dict(work.deleted)
    for path in bucket.sizes():
        for marker in bucket.markers_in(path) & deleted.keys():
            name, at = deleted[marker]
            assert at > reported[name], f"{path} has {marker}, which was deleted {reported[name] - at:.1f} s before the reported date"
            assert not MONTHS or now < at + DEADLINE, f"{path} has {marker} after its deadline: {floeberg('table show etl.' + name)}"
    return reported.keys() - {name for name, at in deleted.values() if at > reported[name]}


def beyond_live_data():
    """Returns the objects and the bytes that are no data or delete files of a current snapshot."""
    sizes = bucket.sizes()
    for name in list(work.model):
        table = work.table(name)
        for manifest in table.current_snapshot().manifests(table.io):
            for entry in manifest.fetch_manifest_entry(table.io):
                sizes.pop(entry.data_file.file_path.removeprefix("s3://"), None)
    return len(sizes), sum(sizes.values())


def at_time(days, job, *args):
    time.sleep(max(0, start + days * DAY - time.time()))
    job(*args)


def stream(day):
    for i in range(6):
        at_time(day + i / 6, work.stream)


floeberg(f"history update --max-age {HISTORY}s")
floeberg("maintenance update --interval 1s")
floeberg(f"warehouse update default --maintenance all --purge-delay {HISTORY}s --property history.expire.max-snapshot-age-ms={SNAPSHOTS * 1000}")
floeberg("namespace create etl")
writer, owner = (floeberg(f"key create {name} -o json")["key"] for name in ("jobs", "lead"))
floeberg("grant write etl --to key:jobs")
floeberg("grant own etl --to key:lead")

floeberg("maintenance pause")
bucket, work = Bucket(config["store"]), Workload(config["uris"], writer, floeberg("connect duckdb --with-key", writer))
work.delete_in_each_way()
for suffix in ".parquet", ".avro":
    found = {work.deleted[marker][0] for path in bucket.sizes() if path.endswith(suffix) for marker in bucket.markers_in(path) & work.deleted.keys()}
    assert found == set(DELETES), f"the search in {suffix} files finds only the markers of {found}"
floeberg(f"namespace update etl --property floeberg.erase-within={DEADLINE}s", owner)
floeberg("maintenance resume")

start, rng, excess = time.time(), random.Random(1), []
with ThreadPoolExecutor(4) as pool:
    for day in range(DAYS):
        streaming = pool.submit(stream, day)
        jobs = [pool.submit(at_time, day, job, day, rng.uniform(0.02, 0.3) * DAY) for job in (work.upsert, work.update)]
        for job in [*jobs, pool.submit(at_time, day, work.rebuild)]:
            job.result()
        # A failed upsert leaves orphan files, which stay for three real days. Stop here, or they would look like a missed erasure deadline later.
        assert not (MONTHS and work.failures), f"a job lost a conflict; day {day} has reached {(time.time() - start) / DAY:.1f}: {work.failures}"
        if day % 7 == 6:
            floeberg(f"reclaim --older-than {HISTORY}s --yes")
        work.check_rows(["upserts", "updates", DELETES[day % len(DELETES)]])
        check_erasure()
        excess.append(beyond_live_data())
        streaming.result()
        print(f"day {day} ends at {(time.time() - start) / DAY:.1f}: {excess[-1][0]} objects and {excess[-1][1]} bytes beyond the live data")

floeberg("reclaim --older-than 0s --yes")
until("the erasure of each kind of delete", lambda: check_erasure() >= set(DELETES))
work.check_rows(work.model)
until("the purges of the nightly drops", lambda: len({path.split("/")[3] for path in bucket.sizes() if "/nightly" in path}) == 1)
floeberg("maintenance pause")
until("the last runs", lambda: not floeberg("maintenance status -o json")["running"])
usage, listed = floeberg("usage --refresh -o json")["total"]["total_bytes"], sum(bucket.sizes().values())
print(f"usage {usage}, listing {listed}; {len(work.failures)} of {2 * DAYS} jobs failed: {work.failures}")
assert abs(usage - listed) <= listed / 20
if MONTHS:
    for figures in zip(*excess, strict=True):
        assert max(figures[-DAYS // 4 :]) <= 1.1 * max(figures[: -DAYS // 4]), f"the bucket still grows: {figures}"
