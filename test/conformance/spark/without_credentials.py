"""Writes, reads and deletes files in an S3 store that Spark has no credentials for.

usage: without_credentials.py CONFIG

CONFIG is a JSON file: "session" has the arguments for session.py, "catalog" is the name of
the catalog, which gives Spark access; "begun" and "end" are described in rounds.py.
"""

import json
import sys

from rounds import work
from session import start


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    spark = start(**config["session"])

    def rows(statement: str) -> list[tuple]:
        return [tuple(row) for row in spark.sql(statement.replace("@", config["catalog"])).collect()]

    rows("CREATE NAMESPACE @.signed")
    # The partitions have names that need encoding.
    rows("CREATE TABLE @.signed.t (id BIGINT, `day + x` STRING) USING iceberg PARTITIONED BY (`day + x`) TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')")
    rows("INSERT INTO @.signed.t SELECT id, concat('a/b %2F ', id % 3, '*é') FROM range(30)")
    rows("DELETE FROM @.signed.t WHERE id = 7")
    assert rows("SELECT count(*), sum(id) FROM @.signed.t") == [(29, 428)]
    # The files of a new table are written before the table exists.
    rows("CREATE TABLE @.signed.copy USING iceberg AS SELECT * FROM @.signed.t")
    assert rows("SELECT count(*) FROM @.signed.copy") == [(29,)]
    # This deletes files in a batch.
    rows("INSERT OVERWRITE @.signed.copy SELECT 1, 'a'")
    expired = rows("CALL @.system.expire_snapshots(table => 'signed.copy', older_than => TIMESTAMP '2100-01-01 00:00:00', retain_last => 1)")
    assert expired[0][0] > 0, expired
    assert rows("SELECT * FROM @.signed.copy") == [(1, "a")]
    rows("DROP TABLE @.signed.copy PURGE")
    rows("DROP TABLE @.signed.t PURGE")
    work(config, config["catalog"] + ".spark", rows)


if __name__ == "__main__":
    main()
