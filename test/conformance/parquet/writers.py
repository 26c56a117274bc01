"""The libraries and engines that write Parquet files, with their options."""

import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any, TypeVar

import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
from engines import Engines

T = TypeVar("T")


class Options:
    """Draws options. No choice is repeated before all others were drawn, so six files cover them all."""

    def __init__(self, rng: Random, engines: Engines):
        self.rng, self.engines = rng, engines
        self.left: dict[str, list[Any]] = {}

    def draw(self, name: str, choices: Sequence[T]) -> T:
        self.left[name] = self.left.get(name) or self.rng.sample(choices, len(choices))
        return self.left[name].pop()

    def draw_all(self, choices: dict[str, Sequence[Any]]) -> dict[str, Any]:
        return {name: self.draw(name, among) for name, among in choices.items()}


def leaves(rows: pa.Table, decimals_as_integers: bool) -> dict[str, str]:
    """Returns the physical type of each path."""
    sink = pa.BufferOutputStream()
    pq.write_table(rows.slice(0, 0), sink, store_decimal_as_integer=decimals_as_integers)
    return {leaf.path: leaf.physical_type for leaf in pq.read_metadata(pa.BufferReader(sink.getvalue())).schema}


ARROW_ENCODINGS = {
    "BOOLEAN": ["RLE"],
    "INT32": ["DELTA_BINARY_PACKED", "BYTE_STREAM_SPLIT", "dictionary"],
    "INT64": ["DELTA_BINARY_PACKED", "BYTE_STREAM_SPLIT", "dictionary"],
    "FLOAT": ["BYTE_STREAM_SPLIT", "dictionary"],
    "DOUBLE": ["BYTE_STREAM_SPLIT", "dictionary"],
    "BYTE_ARRAY": ["DELTA_LENGTH_BYTE_ARRAY", "DELTA_BYTE_ARRAY", "dictionary"],
    "FIXED_LEN_BYTE_ARRAY": ["DELTA_BYTE_ARRAY", "BYTE_STREAM_SPLIT", "dictionary"],
}


def by_pyarrow(rows: pa.Table, path: Path, options: Options) -> None:
    drawn = options.draw_all(
        {
            "version": ["1.0", "2.6"],
            "data_page_version": ["1.0", "2.0"],
            "compression": ["none", "snappy", "gzip", "brotli", "lz4", "zstd"],
            "data_page_size": [1, 500, None],
            "write_batch_size": [2, 33, 1024],
            "dictionary_pagesize_limit": [100, None],
            "row_group_size": [len(rows) // 3, None],
            "write_statistics": [True, True, False],
            "write_page_index": [True, False],
            "write_page_checksum": [True, False],
            "store_decimal_as_integer": [True, False],
        }
    )
    encodings = {leaf: options.draw(leaf + kind, ["PLAIN", *ARROW_ENCODINGS[kind]]) for leaf, kind in leaves(rows, drawn["store_decimal_as_integer"]).items()}
    indexed = [leaf for leaf, encoding in encodings.items() if encoding == "dictionary"]
    if "word" in indexed:  # The dictionary gets entries that no row uses, and that lie outside the bounds.
        words = pa.concat_arrays([pa.array(["", "\U0010ffff" * 99]), rows["word"].combine_chunks()]).dictionary_encode()[2:]
        rows = rows.set_column(rows.column_names.index("word"), "word", words)
    pq.write_table(rows, path, use_dictionary=indexed, column_encoding={leaf: e for leaf, e in encodings.items() if leaf not in indexed}, **drawn)


def by_duckdb(rows: pa.Table, path: Path, options: Options) -> None:
    drawn = options.draw_all(
        {
            "parquet_version": ["V1", "V2", "V2"],
            "compression": ["uncompressed", "snappy", "gzip", "brotli", "lz4_raw", "zstd"],
            "dictionary_size_limit": [0, 10, 100_000],
            "row_group_size": [2048, 100_000],
        }
    )
    options.engines.duckdb.register("drawn", rows)
    options.engines.duckdb.execute(f"COPY drawn TO '{path}' ({', '.join(f'{name} {value}' for name, value in drawn.items())})")


def by_polars(rows: pa.Table, path: Path, options: Options) -> None:
    drawn = options.draw_all(
        {
            "compression": ["uncompressed", "snappy", "gzip", "brotli", "lz4", "zstd"],
            "statistics": [True, True, False],
            "row_group_size": [len(rows) // 3, None],
            "data_page_size": [1, 500, None],
        }
    )
    pl.DataFrame(rows).cast({"word": options.draw("word", [pl.String, pl.Categorical])}).write_parquet(path, **drawn)


def by_spark(rows: pa.Table, path: Path, options: Options, codec: str | None = None) -> None:
    drawn = options.draw_all(
        {
            "parquet.writer.version": ["v1", "v2"],
            "compression": [codec] if codec else ["uncompressed", "snappy", "gzip", "lz4_raw", "zstd"],
            "parquet.enable.dictionary": [True, True, False],
            "parquet.dictionary.page.size": [200, 2**20],
            "parquet.page.row.count.limit": [7, 100, 20_000],
            "parquet.block.row.count.limit": [len(rows) // 3, 2**30],
            "parquet.statistics.truncate.length": [3, 2**30],
        }
    )
    source, folder = path.with_suffix(".source"), path.with_suffix(".spark")
    pq.write_table(rows, source)
    options.engines.spark.read.parquet(str(source)).coalesce(1).write.options(**drawn).parquet(str(folder))
    next(folder.glob("*.parquet")).rename(path)
    source.unlink()
    shutil.rmtree(folder)


def by_clickhouse(rows: pa.Table, path: Path, options: Options) -> None:
    drawn = options.draw_all(
        {
            "compression_method": ["none", "snappy", "gzip", "brotli", "lz4", "zstd"],
            "max_dictionary_size": [0, 200, 2**20],
            "data_page_size": [1, 500, 2**20],
            "batch_size": [2, 33, 1024],
            "row_group_size": [len(rows) // 3, 10**6],
            "write_page_index": [0, 1],
            "write_checksums": [0, 1],
        }
    )
    source = path.with_suffix(".source")
    pq.write_table(rows, source)
    settings = ", ".join(f"output_format_parquet_{name} = {value!r}" for name, value in drawn.items())
    options.engines.clickhouse.query(f"INSERT INTO FUNCTION file('{path}', Parquet) SELECT * FROM file('{source}', Parquet) SETTINGS {settings}")
    source.unlink()


@dataclass
class Writer:
    name: str
    write: Callable[[pa.Table, Path, Options], None]
    # The library can't write these columns.
    lacks: set[str]
    # Some of its files must have these encodings.
    encodings: set[str]
    null_groups: bool = True
    # The library's dictionary encoding treats 0.0 and -0.0 as one value, so its files differ from the generated values.
    merges_zeros: bool = False


OF_NUMBERS = {"DELTA_BINARY_PACKED", "BYTE_STREAM_SPLIT"}
WRITERS = [
    Writer("pyarrow", by_pyarrow, set(), OF_NUMBERS | {"DELTA_LENGTH_BYTE_ARRAY", "DELTA_BYTE_ARRAY", "PLAIN_DICTIONARY", "RLE_DICTIONARY"}),
    Writer("duckdb", by_duckdb, {"code"}, OF_NUMBERS | {"DELTA_LENGTH_BYTE_ARRAY", "PLAIN_DICTIONARY", "RLE_DICTIONARY"}, merges_zeros=True),
    Writer("polars", by_polars, {"code", "uid"}, {"RLE_DICTIONARY"}),
    Writer("spark", by_spark, {"code", "uid"}, {"DELTA_BINARY_PACKED", "DELTA_BYTE_ARRAY", "PLAIN_DICTIONARY", "RLE_DICTIONARY"}),
    Writer("clickhouse", by_clickhouse, set(), {"RLE_DICTIONARY"}, null_groups=False),
]
