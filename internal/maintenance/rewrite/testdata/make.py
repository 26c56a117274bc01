"""Writes the Parquet files of this folder. Each has one row with a key and a null."""

from pathlib import Path

import pyarrow as pa
import pyarrow.parquet as pq

schema = pa.schema([pa.field(name, pa.int32(), metadata={"PARQUET:field_id": str(i + 1)}) for i, name in enumerate(["key", "part"])])
for key in (1, 2**31 - 1):
    pq.write_table(pa.table([[key], [None]], schema=schema), Path(__file__).with_name(f"key-{key}.parquet"), store_schema=False)
