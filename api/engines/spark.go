package engines

import "strings"

func spark(d *draft) {
	const catalog = "spark.sql.catalog.floeberg"
	scala := "2.13"
	if strings.HasPrefix(d.Version, "3.") {
		scala = "2.12"
		d.note("These packages need Java 17. Older ones work too, from Iceberg 1.5 on, but their DROP TABLE with PURGE deletes the files itself, which can't be undone.")
	}
	d.line("# The first package is for Spark %s. For another one, run floeberg connect spark --version VERSION.", d.Version)
	d.property("spark.jars.packages", strings.Join(d.withBundle(icebergJar("spark-runtime-"+d.Version+"_"+scala)), ","))
	d.property("spark.sql.extensions", "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions")
	d.property(catalog, "org.apache.iceberg.spark.SparkCatalog")
	d.property(catalog+".type", "rest")
	// Use the form env:NAME, which Iceberg resolves. Spark 3 does not expand its own form, ${env:NAME}, in the settings of a catalog.
	for _, s := range d.javaCatalog("env:" + keyVariable) {
		d.property(catalog+"."+s.key, s.value)
	}
	d.line("# From Iceberg 1.12 on, DROP TABLE with PURGE lets the catalog delete the files.")
	d.property(catalog+".rest-catalog-purge", "true")
	if d.private() {
		// Executors must trust the CA too, because they call the catalog for signatures and new credentials.
		options := javaOptions(d.trustStore())
		d.property("spark.driver.extraJavaOptions", options)
		d.property("spark.executor.extraJavaOptions", options)
	}
}
