package engines

import (
	"strings"

	"github.com/floeberg/floeberg/api/management"
)

func flink(d *draft) {
	d.noteJars("Put these jars from Maven Central into the lib directory of Flink "+d.Version+":", d.withBundle(icebergJar("flink-runtime-"+d.Version)))
	options := "  'type' = 'iceberg',\n  'catalog-type' = 'rest'"
	for _, s := range d.javaCatalog("") {
		options += ",\n  " + sqlText(s.key) + " = " + sqlText(s.value)
	}
	d.line("CREATE CATALOG floeberg WITH (\n%s\n);", options)
	d.trustByEnvironment()
	d.noteMaintenance()
}

func kafkaConnect(d *draft) {
	jars := []string{icebergJar("kafka-connect"), icebergJar("parquet"), icebergJar("orc")}
	if cloud := clouds[d.Store]; cloud != "" {
		jars = append(jars, icebergJar(cloud))
	}
	d.noteJars("Put these jars from Maven Central into one directory below the plugin.path of Kafka 4.3. "+
		"Add the dependencies of all but the bundle and Hadoop:", d.withBundle(jars...))
	d.line(`# This sink copies JSON from a topic into a table. Change the next three lines.
name=events
topics=events
iceberg.tables=streams.events
iceberg.tables.auto-create-enabled=true
connector.class=org.apache.iceberg.connect.IcebergSinkConnector
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.json.JsonConverter
value.converter.schemas.enable=false
iceberg.catalog.type=rest`)
	for _, s := range d.javaCatalog("") {
		d.property("iceberg.catalog."+s.key, s.value)
	}
	d.trustByEnvironment()
	d.noteMaintenance()
}

// noteMaintenance says how to turn maintenance on, if it is off.
func (d *draft) noteMaintenance() {
	if d.MaintenanceOff {
		warehouse, _, _ := strings.Cut(d.Warehouse, "@")
		d.noteCommands("Each commit of a stream adds small files and a snapshot, and the warehouse's maintenance is off. An admin turns it on:",
			management.MaintenanceCommand(warehouse))
	}
}
