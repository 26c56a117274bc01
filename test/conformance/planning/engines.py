"""Checks of engines that drawn statements don't reach."""

import datetime
from decimal import Decimal

from pyiceberg.catalog import load_catalog
from pyiceberg.expressions import EqualTo, GreaterThan, In, LessThan
from twins import ALONE, ASKING


def connect(spark, uri: str, token: str) -> None:
    """Gives Spark a catalog that plans by itself, and one that asks the server."""
    for name, mode in {ALONE: "client", ASKING: "server"}.items():
        options = {
            "": "org.apache.iceberg.spark.SparkCatalog",
            ".type": "rest",
            ".uri": uri,
            ".token": token,
            ".cache-enabled": "false",
            ".scan-planning-mode": mode,
            ".rest-metrics-reporting-enabled": "false",
        }
        for key, value in options.items():
            spark.conf.set(f"spark.sql.catalog.{name}{key}", value)
    spark.sql(f"CREATE NAMESPACE {ALONE}.planning")


def rewrite_large_file(spark) -> None:
    """Changes rows of a file with many row groups. The other groups must survive."""
    spark.sql(f"""CREATE TABLE {ALONE}.planning.rewritten (id BIGINT, name STRING) USING iceberg TBLPROPERTIES
        ('write.parquet.row-group-size-bytes' = '4096', 'write.parquet.row-group-check-max-record-count' = '100')""")
    used = spark._jvm.org.apache.iceberg.spark.Spark3Util.loadIcebergTable(spark._jsparkSession, f"{ASKING}.planning.rewritten")
    assert used.getClass().getSimpleName() == "RESTTable", "Spark plans by itself"
    spark.sql(f"INSERT INTO {ALONE}.planning.rewritten SELECT id, concat('name ', id * 7919) FROM range(0, 10000, 1, 1)")
    spark.sql(f"DELETE FROM {ASKING}.planning.rewritten WHERE id = 5")
    spark.sql(f"UPDATE {ASKING}.planning.rewritten SET name = 'x' WHERE id = 6000")
    found = tuple(spark.sql(f"SELECT count(*), count(DISTINCT id) FROM {ALONE}.planning.rewritten").first())
    assert found == (9999, 9999), f"lost rows: {found}"


def read_with_pyiceberg(spark, uri: str, token: str) -> None:
    """Reads a table with position deletes through plans, with filters as users write them."""
    table = f"{ALONE}.planning.prices"
    spark.sql(f"""CREATE TABLE {table} (id BIGINT, price DOUBLE, cost DECIMAL(9, 2), at TIMESTAMP, day DATE, even BOOLEAN) USING iceberg
        PARTITIONED BY (months(at), even) TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')""")
    spark.sql(f"""INSERT INTO {table} SELECT id, id / 4, id / 4, timestamp_seconds((id - 10) * 400000), date_from_unix_date(int(id)), id % 2 = 0
        FROM range(20)""")
    spark.sql(f"DELETE FROM {table} WHERE id % 9 = 4")
    client, server = (
        load_catalog(mode, type="rest", uri=uri, token=token, **{"scan-planning-mode": mode}).load_table("planning.prices") for mode in ("client", "server")
    )
    midnight = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
    for where in (
        "price > 1.5",
        "id = '7'",
        "id in (3, 4, 5) or cost <= 0.50",
        "at >= '1970-01-01T02:00:00+02:00'",
        "even = true and day < '1970-01-09'",
        LessThan("at", midnight),
        GreaterThan("day", midnight),
        EqualTo("cost", Decimal("1.25")),
        In("price", {0.25, 3}),
    ):
        want, got = (sorted(t.scan(where).to_arrow()["id"].to_pylist()) for t in (client, server))
        assert got == want and 0 < len(want) < 18, f"{where}: {got}, want {want}"
