"""Reads the tables of "floeberg dev --demo" with PyIceberg and DuckDB.

usage: demo.py ADDRESS KEY
"""

import sys
import tempfile

from job import connect
from pyiceberg.catalog import load_catalog

ROWS = {"shop.orders": 26380, "shop.customers": 3475, "shop.products": 160, "web.page_views": 79140, "reports.daily_revenue": 28}

address, key = sys.argv[1:]
catalog = load_catalog("floeberg", type="rest", uri=address, token=key)
with tempfile.TemporaryDirectory() as extensions:
    db = connect(extensions)
    db.sql("LOAD iceberg; SET TimeZone = 'UTC'")
    db.sql(f"CREATE SECRET (TYPE iceberg, TOKEN '{key}')")
    db.sql(f"ATTACH 'default' AS lake (TYPE iceberg, ENDPOINT '{address}')")

    for name, count in ROWS.items():
        table = catalog.load_table(name)
        scanned, queried = table.scan().to_arrow(), db.sql(f"FROM lake.{name}").to_arrow_table()
        first = scanned.column_names[0]
        assert len(scanned) == len(scanned[first].unique()) == count, (name, len(scanned))
        assert not any(column.null_count for column in scanned.columns), name
        assert scanned.cast(queried.schema).sort_by(first).equals(queried.sort_by(first)), name
        summary = table.current_snapshot().summary
        assert int(summary["total-records"]) - int(summary["total-position-deletes"]) == count, (name, summary)

    assert db.sql("SELECT min(customer_id) FROM lake.shop.customers").fetchone() == (26,)
    report = db.sql("FROM lake.reports.daily_revenue ORDER BY day").fetchall()
    joined = "lake.shop.orders JOIN lake.shop.customers USING (customer_id) JOIN lake.shop.products USING (product_id)"
    assert db.sql(f"SELECT ordered_at::DATE, count(*), sum(amount) FROM {joined} GROUP BY 1 ORDER BY 1").fetchall() == report

    # Partition pruning and time travel.
    orders, (day, count, _) = catalog.load_table("shop.orders"), report[-1]
    newest = orders.scan(row_filter=f"ordered_at >= '{day}T00:00:00+00:00'")
    assert (len(newest.plan_files()), len(newest.to_arrow())) == (1, count)
    assert db.sql(f"SELECT count(*) FROM lake.shop.orders WHERE ordered_at >= '{day}'").fetchone() == (count,)
    assert len(orders.scan(snapshot_id=orders.history()[0].snapshot_id).to_arrow()) == report[0][1]
