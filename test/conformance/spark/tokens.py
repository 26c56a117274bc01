"""Runs Spark with several ways of authentication, for longer than a token is valid.

usage: tokens.py CONFIG

CONFIG is a JSON file: "session" has the arguments for session.py; "renewing" are the
catalogs whose clients get tokens by themselves; "given" is one whose client is given a
token, of "token_url" for "client_id", "client_secret" and "scope"; "seconds" is for how long;
"out" is the file that gets what was seen.
"""

import json
import sys
import time
from urllib.parse import urlencode
from urllib.request import urlopen

from py4j.protocol import Py4JJavaError
from pyspark.errors import PySparkException
from session import start


def token(config: dict) -> str:
    form = {"grant_type": "client_credentials"} | {name: config[name] for name in ("client_id", "client_secret", "scope")}
    with urlopen(config["token_url"], urlencode(form).encode(), timeout=20) as answer:
        return json.load(answer)["access_token"]


def main() -> None:
    with open(sys.argv[1]) as f:
        config = json.load(f)
    spark = start(**config["session"])

    given = config["given"]
    # The given token comes last, because Spark's first statements can take longer than it is valid.
    for catalog in [*config["renewing"], given]:
        if catalog == given:
            spark.conf.set(f"spark.sql.catalog.{given}.token", token(config))
        spark.sql(f"CREATE NAMESPACE {catalog}.of_{catalog}")
        spark.sql(f"CREATE TABLE {catalog}.of_{catalog}.t (n INT) USING iceberg")
    began = time.monotonic()
    count = 0
    while time.monotonic() < began + config["seconds"] or count < 3:
        for catalog in config["renewing"]:
            spark.sql(f"INSERT INTO {catalog}.of_{catalog}.t VALUES ({count})")
        count += 1
        time.sleep(0.5)
    try:
        spark.sql(f"SHOW TABLES IN {given}.of_{given}").collect()
        refused = ""
    except (Py4JJavaError, PySparkException) as e:
        refused = str(e)
    rows = {}
    for catalog in config["renewing"]:
        rows[catalog] = [row.n for row in spark.sql(f"SELECT n FROM {catalog}.of_{catalog}.t ORDER BY n").collect()]
    with open(config["out"], "w") as f:
        json.dump({"count": count, "rows": rows, "refused": refused}, f)


if __name__ == "__main__":
    main()
