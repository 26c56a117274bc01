"""Reads or copies tables on MinIO with DuckDB, which has its default threads and no cache of files. The job is JSON on standard input.

With "tables", a list of metadata files, it prints the number of rows and a checksum of each.
With "copy", it writes the rows that match the patterns "data", without those of "deletes", to that location with zstd, and reads them back.
It prints their checksum and the wall time.
"""

import json
import sys
import tempfile
import time
from pathlib import Path

import duckdb

sys.path[:0] = [str(Path(__file__).parents[2] / "conformance" / folder) for folder in ("duckdb", "steps")]


def checksum(db: duckdb.DuckDBPyConnection, source: str) -> str:
    return "{} rows with the checksum {}".format(*db.sql(f"SELECT count(*), sum(hash(*columns(*))) FROM {source}").fetchall()[0])


def scan(metadata_file: str) -> str:
    codec = "gzip" if metadata_file.endswith(".gz.metadata.json") else "none"
    return f"iceberg_scan('{metadata_file}', metadata_compression_codec = '{codec}')"


def copy(db: duckdb.DuckDBPyConnection, job: dict) -> dict:
    rows, target, options = f"FROM read_parquet({job['data']}) d", job["copy"], "FORMAT parquet, COMPRESSION zstd"
    if job["deletes"]:
        rows += f" ANTI JOIN read_parquet({job['deletes']}) x ON d.filename = x.file_path AND d.file_row_number = x.pos"
    if job["partition"]:
        options += f", PARTITION_BY {job['partition']}, WRITE_PARTITION_COLUMNS true"
    began = time.monotonic()
    _, written = db.execute(f"COPY ({rows}) TO '{target}' ({options}, RETURN_FILES true)").fetchall()[0]
    return {"rows": [checksum(db, f"read_parquet({written}, hive_partitioning = false)")], "seconds": time.monotonic() - began}


def main() -> None:
    from job import connect  # The path is set above.

    job = json.load(sys.stdin)
    with tempfile.TemporaryDirectory() as folder:
        db = connect(folder).execute("LOAD iceberg; SET enable_external_file_cache = false; SET enable_progress_bar = false")
        db.execute("CREATE SECRET (TYPE s3, URL_STYLE path, USE_SSL false, ENDPOINT ?, REGION ?, KEY_ID ?, SECRET ?)", job["secret"])
        if "copy" in job:
            print(json.dumps(copy(db, job)))
        else:
            print(json.dumps({"rows": [checksum(db, scan(table)) for table in job["tables"]]}))


main()
