"""Compares "floeberg table head" with the rows that Spark reads."""

import json
import re
import struct
from collections import Counter
from datetime import date, datetime
from decimal import Decimal

from pyspark.sql.types import ArrayType, DataType, MapType, StructType

LIMIT = 1000
PARSERS = {
    "boolean": lambda text: text in ("true", True),
    "integer": int,
    "long": int,
    "float": lambda text: struct.unpack("f", struct.pack("f", float(text)))[0],
    "double": float,
    "date": date.fromisoformat,
    "timestamp": lambda text: datetime.fromisoformat(text.removesuffix("+00:00")),
    "timestamp_ntz": datetime.fromisoformat,
    "string": str,
    "binary": bytes.fromhex,
}


def comparable(value, kind: DataType, printed: bool):
    """Returns the same form for a value of Spark and for its printed text. It tells the two zeros apart, and NaN equals NaN."""
    if value is None:
        return None
    if kind.typeName() == "decimal":  # PySpark keeps the value, but not always the scale.
        return Decimal(value)
    if parse := PARSERS.get(kind.typeName()):
        return repr(parse(value) if printed or isinstance(value, str) else bytes(value) if isinstance(value, bytearray) else value)
    if isinstance(value, str):
        value = json.loads(value)
    if isinstance(kind, ArrayType):
        return tuple(comparable(item, kind.elementType, printed) for item in value)
    if isinstance(kind, MapType):
        return frozenset((comparable(k, kind.keyType, printed), comparable(v, kind.valueType, printed)) for k, v in value.items())
    assert isinstance(kind, StructType) and len(value) == len(kind), (kind, value)
    return tuple(comparable(value[f.name], f.dataType, printed) for f in kind)


def check_head(lake, name: str) -> list[str]:
    """Returns a fault unless the command prints Spark's rows, or the reason for a refusal."""
    done = lake.run("table", "head", name, "--limit", str(LIMIT), "--output", "json")
    if done.returncode:
        print(f"{name}: {done.stderr}", flush=True)
        lake.counts["head refused"] += 1
        return [] if "Cannot preview the table: " in done.stderr else [f"table head: {done.stderr}"]
    head, frame = json.loads(done.stdout), lake.spark.table("floeberg." + name)
    names = [column["name"] for column in head["columns"]]
    got = Counter(comparable(dict(zip(names, row, strict=True)), frame.schema, True) for row in head["rows"])
    # PySpark can't convert timestamps of the year 1.
    texts = StructType.fromJson(json.loads(re.sub(r'(?<=ype":)"timestamp(_ntz)?"', '"string"', frame.schema.json())))
    rows = frame.select([frame[f"`{f.name}`"].cast(f.dataType).alias(f.name) for f in texts]).collect()
    want = Counter(comparable(row, frame.schema, False) for row in rows)
    lake.counts.update({"head compared": 1, "head rows": got.total()})
    if names == frame.columns and got <= want and got.total() == min(want.total(), LIMIT):
        return []
    return [f"table head has the columns {names}, adds {list(got - want)[:3]} and lacks {list(want - got)[:3]}"]
