"""Draws scans of a table: filters of all kinds, projections and names in another case."""

import json
import math
import random
from dataclasses import dataclass

from pyiceberg.types import DoubleType, FloatType, StringType
from tables import Table, single

_COMPARISONS = ["lt", "lt-eq", "gt", "gt-eq", "eq", "not-eq"]


@dataclass(frozen=True)
class Scan:
    """A scan to plan. The filter is in the JSON form of the REST specification."""

    filter: str = "true"
    case_sensitive: bool = True
    select: tuple[str, ...] = ()
    stats: tuple[str, ...] = ()
    snapshot: int | None = None
    snapshot_schema: bool = False
    # A branch or tag, whose snapshot is given too.
    ref: str | None = None
    # The snapshots of an incremental scan, the first one exclusive.
    between: tuple[int, int] | None = None


def each_column(table: Table) -> list[Scan]:
    """Returns scans with each kind of predicate on each column, and with all its values in turn."""
    scans = [Scan(), Scan("false")]
    for name, kind, values in table.columns():
        known = [v for v in values if not (isinstance(v, float) and not math.isfinite(v))]
        for i, value in enumerate(known):
            scans.append(Scan(json.dumps({"type": _COMPARISONS[i % 6], "term": name, "value": single(kind, value)})))
        scans.append(Scan(json.dumps({"type": "is-null", "term": name})))
        scans.append(Scan(json.dumps({"type": "not-null", "term": name})))
    return scans


def drawn(table: Table, rng: random.Random, count: int) -> list[Scan]:
    """Draws scans with combined predicates."""
    columns = table.columns()
    names = [name for name, _, _ in columns]
    scans = []
    for _ in range(count):
        scan = {"filter": json.dumps(_expression(columns, rng, 2))}
        if rng.random() < 0.2:
            scan |= {"filter": json.dumps(_other_case(json.loads(scan["filter"]))), "case_sensitive": False}
        if rng.random() < 0.3:
            scan["select"] = tuple(rng.sample(names, 2))
        if rng.random() < 0.2:
            # Java's client needs the columns to be in the projection.
            scan["stats"] = scan.get("select", tuple(names[:2]))
        scans.append(Scan(**scan))
    return scans


def _expression(columns: list, rng: random.Random, depth: int):
    if depth and rng.random() < 0.7:
        kind = rng.choice(["and", "and", "or", "not"])
        if kind == "not":
            return {"type": kind, "child": _expression(columns, rng, depth - 1)}
        return {"type": kind, "left": _expression(columns, rng, depth - 1), "right": _expression(columns, rng, depth - 1)}
    name, kind, values = rng.choice(columns)
    literals = [single(kind, v) for v in values if not (isinstance(v, float) and not math.isfinite(v))]
    operations = [*_COMPARISONS, "in", "not-in", "is-null", "not-null"]
    if isinstance(kind, (FloatType, DoubleType)):
        operations += ["is-nan", "not-nan"]
    if isinstance(kind, StringType):
        operations += ["starts-with", "not-starts-with"]
    match rng.choice(operations):
        case "in" | "not-in" as operation:
            return {"type": operation, "term": name, "values": rng.sample(literals, min(len(literals), rng.randint(1, 3)))}
        case "is-null" | "not-null" | "is-nan" | "not-nan" as operation:
            return {"type": operation, "term": name}
        case "starts-with" | "not-starts-with" as operation:
            return {"type": operation, "term": name, "value": rng.choice(literals)[: rng.randint(1, 20)]}
        case operation:
            return {"type": operation, "term": name, "value": rng.choice(literals)}


def _other_case(expression):
    """Swaps the case of the names in a filter."""
    if not isinstance(expression, dict):
        return expression
    return {key: value.swapcase() if key == "term" else _other_case(value) for key, value in expression.items()}
