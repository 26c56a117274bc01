"""Opens a session in the JVM of server.py."""

import os

from pyspark import SparkConf, SparkContext
from pyspark.java_gateway import launch_gateway
from pyspark.sql import SparkSession


def start(server: dict[str, str], conf: dict[str, str]) -> SparkSession:
    """Returns a new session. It makes its own catalogs, and so has its own tokens and clients of the store.

    Don't stop it: that would stop all sessions.
    """
    os.environ.update(PYSPARK_GATEWAY_PORT=server["port"], PYSPARK_GATEWAY_SECRET=server["secret"])
    gateway = launch_gateway()
    java = gateway.jvm.JavaSparkContext(gateway.jvm.org.apache.spark.SparkContext.getOrCreate())
    context = SparkContext(gateway=gateway, jsc=java, conf=SparkConf(_jconf=java.getConf()))
    # The JVM's default session stays without catalogs, so no thread can fall back on those of another job.
    spark = SparkSession(context).newSession()
    gateway.jvm.org.apache.spark.sql.classic.SparkSession.setActiveSession(spark._jsparkSession)
    inherited = [key for key in spark.conf.getAll if key.startswith("spark.sql.catalog.")]
    assert not inherited, f"a new session has the settings {inherited}"
    for key, value in conf.items():
        spark.conf.set(key, value)
    return spark
