"""Compares the files that a client's own planner finds with those of the server."""

import json
import math
from collections import Counter
from collections.abc import Callable
from uuid import UUID

from pyiceberg.expressions import BooleanExpression
from pyiceberg.expressions.visitors import expression_evaluator, rewrite_not
from pyiceberg.schema import Schema
from pyiceberg.typedef import Record
from pyiceberg.types import BinaryType, FixedType, StructType
from scans import Scan
from tables import Table


class Comparison:
    """Collects the faults in the server's plans of a table."""

    def __init__(self, table: Table):
        self.table, self.schema = table, table.schema()
        self.faults: list[str] = []
        # The number of files that both sides found, or only one.
        self.files: Counter[str] = Counter()
        self._matchers: dict = {}

    def check(self, client: str, scan: Scan, theirs: dict, ours: dict) -> None:
        """Compares the files of one scan, with all that both planners tell about them."""
        faults = []
        for path in theirs.keys() | ours.keys():
            if path not in ours:
                # A client may read files in which no row can match.
                self.files[f"only {client}"] += 1
                if any(map(self._matcher(scan.filter, scan.case_sensitive), self._rows(path))):
                    faults.append(f"the server leaves out {path}")
            elif path not in theirs:
                self.files[f"not {client}"] += 1
                if client == "Java" and not self._may_add(scan, path):
                    faults.append(f"the server adds {path}")
            else:
                self.files["both"] += 1
                if theirs[path] != ours[path]:
                    faults.append(f"{path}:\n  want {theirs[path]}\n   got {ours[path]}")
        if faults:
            self.faults.append(f"{client}, {scan}: {faults[0]}\n  and {len(faults) - 1} more files")

    def _may_add(self, scan: Scan, path: str) -> bool:
        """Reports whether Java loses a row of a file, or leaves it out by statistics on which writers disagree."""
        if any(map(self._matcher(scan.filter, scan.case_sensitive), self._rows(path))):
            return True
        columns = self.table.rows[path].values()
        # A bound of zero may have either sign, and Java compares the bounds of UUIDs as signed numbers.
        zero = any(isinstance(v, float) and v == 0 for values in columns for v in values)
        signs = {v.int >> 127 for values in columns for v in values if isinstance(v, UUID)}
        return zero and "0.0" in scan.filter or len(signs) == 2 and '"key"' in scan.filter.lower()

    def check_residuals(self, scan: Scan, residuals: dict) -> None:
        """Checks that a row of a file matches the residual filter if it matches the filter of the scan."""
        matches = self._matcher(scan.filter, scan.case_sensitive)
        for path, residual in residuals.items():
            remaining = self._matcher(json.dumps(residual), scan.case_sensitive)
            if wrong := [row for row in self._rows(path) if matches(row) != remaining(row)]:
                self.faults.append(f"{scan}: the residual filter {residual} is wrong for the row {wrong[0]} of {path}")
                return

    def _matcher(self, text: str, case_sensitive: bool) -> Callable[[Record], bool]:
        key = text, case_sensitive
        if key not in self._matchers:
            self._matchers[key] = expression_evaluator(self.schema, rewrite_not(expression(self.schema, text, case_sensitive)), case_sensitive)
        return self._matchers[key]

    def _rows(self, path: str) -> list[Record]:
        """Returns the rows of a file. Some engines order NaN above all numbers, so each row is there both ways."""
        columns = self.table.rows[path]
        count = len(next(iter(columns.values())))

        def record(struct: StructType, row: int, nan: float) -> Record:
            values = []
            for field in struct.fields:
                if isinstance(field.field_type, StructType):
                    values.append(record(field.field_type, row, nan))
                    continue
                value = columns.get(field.field_id, [None] * count)[row]
                values.append(nan if isinstance(value, float) and math.isnan(value) else getattr(value, "bytes", value))
            return Record(*values)

        return [record(self.schema.as_struct(), row, nan) for row in range(count) for nan in (math.nan, math.inf)]


def expression(schema: Schema, text: str, case_sensitive: bool) -> BooleanExpression:
    """Returns PyIceberg's form of a filter. PyIceberg does not convert hexadecimal text to bytes."""

    def convert(node):
        if not isinstance(node, dict):
            return node
        node = {key: convert(value) for key, value in node.items()}
        if "term" in node and isinstance(schema.find_type(node["term"], case_sensitive), (BinaryType, FixedType)):
            if "value" in node:
                node["value"] = bytes.fromhex(node["value"])
            if "values" in node:
                node["values"] = [bytes.fromhex(v) for v in node["values"]]
        return node

    return BooleanExpression.model_validate(convert(json.loads(text)))
