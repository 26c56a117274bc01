"""Runs rounds of drawn steps, and checks all tables after each step. Each round has its own seed and an empty cluster.

usage: job.py CONFIG

CONFIG is JSON: "uri" and "token" lead to the catalog, "program" is the path of floeberg, and "warehouse" and "backups" are the
cluster's folders. "session" has the arguments for session.py, "duckdb" is a Python with DuckDB, and "attach" attaches the catalog
there. "steps" steps are made, in rounds from "seed" on.
"""

import itertools
import json
import logging
import random
import shutil
import sys
import time
import traceback
import warnings
from collections import Counter, defaultdict
from pathlib import Path

import stale
from catalog import Catalog
from checks import Checks
from kinds import KINDS, Kind
from lake import DONE, Engines, Lake
from model import Fault, Unfit
from writes import Refused

ROUND_STEPS = 200
# The last round goes on for at most this many steps, until each kind has succeeded.
EXTRA_STEPS = 400
# A run goes on after a failed round, until this many have failed.
MAX_FAILURES = 20


class Tally:
    def __init__(self) -> None:
        self.outcomes: dict[str, Counter[str]] = defaultdict(Counter)
        self.seconds: Counter[str] = Counter()
        self.readings: Counter[str] = Counter()

    def missing(self) -> list[Kind]:
        return [kind for kind in KINDS if not self.outcomes[kind.name][DONE]]

    def print(self) -> None:
        for kind in KINDS:
            outcomes = ", ".join(f"{count} {outcome}" for outcome, count in self.outcomes[kind.name].most_common())
            print(f"{kind.name:30} {self.seconds[kind.name]:7.1f} s  {outcomes}")
        print(f"{'checks':30} {self.seconds['checks']:7.1f} s  {', '.join(f'{count} {what}' for what, count in sorted(self.readings.items()))}")


class Round:
    def __init__(self, lake: Lake, seed: int, tally: Tally) -> None:
        self.lake, self.seed, self.tally, self.checks, self.steps = lake, seed, tally, Checks(lake), 0
        lake.nested_step = lambda: self.drawn_step([kind for kind in KINDS if not kind.nests])

    def drawn_step(self, kinds: list[Kind]) -> None:
        # Each step has its own generator, so an outcome that depends on timing changes few later steps.
        draw = self.lake.draw = random.Random(f"{self.seed} {self.steps}")
        while not self.step(draw.choices(kinds, [kind.weight for kind in kinds])[0]):
            pass

    def step(self, kind: Kind) -> bool:
        """Runs a step and the checks, and reports whether the step did fit."""
        lake, began, line = self.lake, time.monotonic(), len(self.lake.log)
        self.steps += 1
        lake.log.append(f"{self.steps:4}  {kind.name}")
        try:
            outcome = kind.step(lake)
        except Unfit:
            self.steps -= 1
            del lake.log[line:]
            return False
        except Refused:
            outcome = "refused by the client"
        stale.give_up(lake)
        lake.remember()
        lake.log[line] += f": {outcome}, r{lake.model.moments[-1].revision}"
        ended = time.monotonic()
        self.checks.all()
        self.tally.outcomes[kind.name][outcome] += 1
        self.tally.seconds.update({kind.name: ended - began, "checks": time.monotonic() - ended})
        return True

    def complete(self) -> None:
        """Tries the kinds that have not succeeded yet. Drawn steps in between change the tables until they fit."""
        self.lake.patience, limit = 60, self.steps + EXTRA_STEPS
        while missing := self.tally.missing():
            if self.steps > limit:
                raise Fault(f"these kinds have never succeeded: {[kind.name for kind in missing]}")
            for kind in missing:
                self.try_step(kind)
                if not self.tally.outcomes[kind.name][DONE]:
                    for other in (*(k for name in kind.after for k in KINDS if k.name == name), kind):
                        self.try_step(other)
            self.drawn_step(KINDS)

    def try_step(self, kind: Kind) -> None:
        """Runs a step, unless several draws don't fit."""
        any(self.step(kind) for _ in range(10))


def empty_cluster(config: dict) -> None:
    Catalog(config, "").request("POST", "/test/lose-all-nodes")
    for folder in (*Path(config["warehouse"]).glob("lake*"), *Path(config["backups"]).iterdir()):
        shutil.rmtree(folder, ignore_errors=True)


def main() -> None:
    config, tally, began = json.loads(sys.argv[1]), Tally(), time.monotonic()
    # PyIceberg reports each retry, and each delete that rewrites files.
    logging.disable(logging.WARNING)
    warnings.simplefilter("ignore")
    engines, steps, failed = Engines(config), 0, []
    for seed in itertools.count(config["seed"]):
        size = min(ROUND_STEPS, config["steps"] - steps)
        current = Round(Lake(config, engines, seed), seed, tally)
        try:
            while current.steps < size:
                current.drawn_step(KINDS)
            if steps + current.steps >= config["steps"]:
                current.complete()
        except Exception:
            failed.append(seed)
            print(*current.lake.log, traceback.format_exc(), sep="\n")
            print(f"Repeat the round: TOGETHER_SEED={seed} TOGETHER_STEPS={size} go test -tags engines -v -count=1 ./test/conformance -run TestTogether")
        stale.give_up(current.lake, all_writers=True)
        steps += current.steps
        tally.readings += current.checks.counts
        print(f"round {seed} has {'FAILED' if seed in failed else 'passed'}: {steps} steps in {time.monotonic() - began:.0f} s")
        if steps >= config["steps"] or len(failed) == MAX_FAILURES:
            break
        empty_cluster(config)
    tally.print()
    if failed:
        sys.exit(f"these rounds have failed: {failed}")


if __name__ == "__main__":
    main()
