"""Draws columns with extreme values, in patterns that lead writers to each of their encodings."""

import math
import struct
from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from random import Random
from typing import Any

import pyarrow as pa

# A source returns the next value. Dates and timestamps are numbers.
Source = Callable[[], Any]


@dataclass
class Column:
    type: pa.DataType
    new_source: Callable[[Random], Source]


def integers(least: int, most: int) -> Callable[[Random], Source]:
    def new_source(rng: Random) -> Source:
        # The differences between the values get each width in bits.
        base, width = rng.choice([0, least, rng.randint(least, most)]), rng.randint(0, (most - least).bit_length())
        return rng.choice(
            [
                lambda: rng.choice([least, most, least + 1, most - 1, 0, -1, 5]),
                lambda: rng.randint(least, most),
                *[lambda: min(base + rng.getrandbits(width), most)] * 3,
            ]
        )

    return new_source


def decimals(precision: int, scale: int) -> Column:
    def new_source(rng: Random) -> Source:
        number = integers(1 - 10**precision, 10**precision - 1)(rng)
        return lambda: Decimal(f"{number()}e-{scale}")

    return Column(pa.decimal128(precision, scale), new_source)


def floats(code: str) -> Callable[[Random], Source]:
    def new_source(rng: Random) -> Source:
        def any_bits() -> float:
            return struct.unpack(code, rng.randbytes(struct.calcsize(code)))[0]

        special = rng.sample([0.0, -0.0, 0.0, -0.0, math.inf, -math.inf, math.nan, 2.0**-149, -1.5, 2.0**127], 3)
        return rng.choice([any_bits, lambda: rng.randint(-999, 999) / 8, lambda: rng.choice(special), lambda: rng.choice(special)])

    return new_source


def texts(rng: Random) -> Source:
    # Bounds are cut after 16 or 64 characters or bytes.
    prefix = rng.choice(["", "", "a" * 15, "é" * 31, "z" * 63, "\U0010ffff" * 70, "x" * rng.choice([300, 5000])])
    letters = rng.choice(["ab", "abcdefghijklmnopqrstuvwxyz", "\0a\x7fé注\ud7ff\uffff😀\U0010ffff"])
    share = min(1.0, 100 / (len(prefix) + 1))
    return lambda: prefix * (rng.random() < share) + "".join(rng.choices(letters, k=rng.randint(0, 6)))


def blobs(rng: Random) -> Source:
    prefix = rng.choice([b"", b"", b"\0" * 7, b"\x80" * 63, b"\xff" * 70])
    return lambda: prefix + rng.randbytes(rng.randint(0, 4))


def uuids(rng: Random) -> Source:
    prefix = rng.choice([b"", b"\1", b"\x7f" * 8, b"\xf0"])
    return lambda: prefix + rng.randbytes(16 - len(prefix))


def with_nulls(rng: Random, source: Source) -> Source:
    share = rng.choice([0, 0, 0, 0.1, 0.1, 0.95, 1])
    return lambda: None if rng.random() < share else source()


def lists(element: Column, nullable: bool = True) -> Column:
    def new_source(rng: Random) -> Source:
        source, longest = element.new_source(rng), rng.choice([0, 2, 2, 6])
        source = with_nulls(rng, source) if nullable else source
        return lambda: [source() for _ in range(rng.randint(0, longest))]

    return Column(pa.list_(element.type), new_source)


def points(rng: Random) -> Source:
    x, y = with_nulls(rng, INT.new_source(rng)), with_nulls(rng, texts(rng))
    return lambda: {"x": x(), "y": y()}


def maps(rng: Random) -> Source:
    value = with_nulls(rng, floats("d")(rng))
    return lambda: [(key, value()) for key in rng.sample("abcd", rng.randint(0, 3))]


INT, LONG = Column(pa.int32(), integers(-(2**31), 2**31 - 1)), Column(pa.int64(), integers(-(2**63), 2**63 - 1))
BOOLEAN = Column(pa.bool_(), lambda rng: lambda: rng.random() < 0.5)
COLUMNS = {
    "flag": BOOLEAN,
    "tiny": Column(pa.int8(), integers(-128, 127)),
    "small": INT,
    "big": LONG,
    "single": Column(pa.float32(), floats("f")),
    "ratio": Column(pa.float64(), floats("d")),
    "price": decimals(9, 2),
    "amount": decimals(18, 4),
    "huge": decimals(38, 10),
    # ClickHouse has only the years from 1900 to 2299.
    "day": Column(pa.date32(), integers(-25_000, 100_000)),
    "instant": Column(pa.timestamp("us", "UTC"), integers(-2 * 10**15, 9 * 10**15)),
    "word": Column(pa.string(), texts),
    "bytes": Column(pa.binary(), blobs),
    "code": Column(pa.binary(5), lambda rng: lambda: rng.randbytes(5)),
    "uid": Column(pa.uuid(), uuids),
    "numbers": lists(LONG),
    "flags": lists(BOOLEAN),
    "lines": lists(lists(Column(pa.string(), texts)), nullable=False),
    "point": Column(pa.struct([("x", pa.int32()), ("y", pa.string())]), points),
    "pairs": Column(pa.map_(pa.string(), pa.float64()), maps),
}


def draw_values(rng: Random, column: Column, rows: int, null_groups: bool) -> list[Any]:
    """Returns distinct values, a few values, or both in turn. null_groups allows a list, map or struct to be null."""
    nested, values = pa.types.is_nested(column.type), []
    for part in rng.choice([[rows], [rows], [rows // 3, rows - rows // 3]]):
        source = column.new_source(rng)
        if not nested or null_groups:
            source = with_nulls(rng, source)
        drawn = rng.choices([source() for _ in range(rng.choice([1, 3, 40]))], k=part) if rng.random() < 0.4 else [source() for _ in range(part)]
        if not nested and rng.random() < 0.5:
            drawn.sort(key=lambda value: (value is None, value), reverse=rng.random() < 0.5)
        values += drawn
    return values


def plain_values(array: pa.ChunkedArray, kind: pa.DataType) -> list[Any]:
    """Returns the values in the form in which they were drawn."""
    if pa.types.is_temporal(kind):
        return array.cast(kind).cast(pa.int32() if kind.bit_width == 32 else pa.int64()).to_pylist()
    return array.cast(pa.binary(16) if kind == pa.uuid() else kind).to_pylist()
