package engines

import (
	"html"
	"strings"

	"github.com/floeberg/floeberg/api/management"
)

func clickhouse(d *draft) {
	quote := func(text string) string { return sqlText(strings.ReplaceAll(text, `\`, `\\`)) }
	key := ""
	if d.NeedsKey {
		key = ", auth_header = " + quote("Authorization: Bearer "+d.key(""))
	}
	d.line("SET allow_experimental_database_iceberg = 1;\nSET allow_insert_into_iceberg = 1;")
	d.line("CREATE DATABASE floeberg ENGINE = DataLakeCatalog(%s)", quote(d.Address+"/v1"))
	d.line("SETTINGS catalog_type = 'rest', warehouse = %s, vended_credentials = %t%s;", quote(d.Warehouse), d.way == management.DelegateCredentials, key)
	if region := d.Settings[s3Region]; d.Settings[s3Endpoint] != "" && region != "us-east-1" {
		d.note("ClickHouse signs its requests for the region us-east-1: the store must accept that.")
	}
	if d.private() {
		d.noteLines("Put this into ClickHouse's config.d/floeberg.xml:",
			"<clickhouse><openSSL><client>",
			"  <caConfig>"+html.EscapeString(d.CA)+"</caConfig>",
			"  <loadDefaultCAFile>true</loadDefaultCAFile>",
			"</client></openSSL></clickhouse>")
	}
}
