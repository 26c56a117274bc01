"""The engines that write and read files."""

from typing import Any

import duckdb
from chdb.session import Session
from session import start


class Engines:
    def __init__(self, spark_session: dict[str, Any]):
        self.spark, self.duckdb, self.clickhouse = start(**spark_session), duckdb.connect(), Session()
        self.spark.conf.set("spark.sql.parquet.outputTimestampType", "TIMESTAMP_MICROS")
        self.duckdb.execute("SET TimeZone = 'UTC'")
