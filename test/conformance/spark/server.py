"""Runs the JVM in which all jobs of Spark have their sessions, until the standard input ends.

usage: server.py CONFIG

CONFIG is a JSON file with the configuration of Spark. When the JVM is ready, the program prints
its address as JSON, which session.py takes as "server".
"""

import json
import sys

from pyspark.sql import SparkSession


def main() -> None:
    with open(sys.argv[1]) as f:
        spark = SparkSession.builder.config(map=json.load(f)).getOrCreate()
    # Many errors are results of a job. A job that fails prints its own.
    spark.sparkContext.setLogLevel("OFF")
    # The first statement loads classes for seconds, in which a job's token could expire.
    spark.sql("SELECT id % 2, count(*) FROM range(2) GROUP BY 1").collect()
    gateway = spark.sparkContext._gateway.gateway_parameters
    print(json.dumps({"port": str(gateway.port), "secret": gateway.auth_token}), flush=True)
    sys.stdin.read()
    spark.stop()


if __name__ == "__main__":
    main()
