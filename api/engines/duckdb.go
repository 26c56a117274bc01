package engines

import (
	"fmt"
	"net/url"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

func duckdb(d *draft) {
	d.note("Use DuckDB 1.5.5 or later. DuckDB 1.5.3 and older refuse the option REMOVE_FILES_ON_DELETE, which protects committed files.")
	d.lastNoteIs(StepInstall)
	d.line("INSTALL iceberg;\nLOAD iceberg;\nINSTALL httpfs;\nLOAD httpfs;")
	// By default, DuckDB stops retrying after half a second, before a virtual IP has failed over. These settings make it retry
	// for half a minute. DuckDB sends no Idempotency-Key, but the catalog recognizes a retried commit by its snapshot.
	d.line("SET GLOBAL http_retries = 8;\nSET GLOBAL http_retry_wait_ms = 250;\nSET GLOBAL http_retry_backoff = 2;")
	// In a time zone other than UTC, DuckDB 1.5 partitions rows by their local time, and filters then miss those rows.
	// SET GLOBAL covers later sessions. The plain SET covers this session, which may have its own time zone.
	d.line("SET GLOBAL TimeZone = 'UTC';\nSET TimeZone = 'UTC';")
	// With its file cache, DuckDB 1.5 confuses the deletion vectors of one Puffin file, and returns wrong rows.
	d.line("SET GLOBAL enable_external_file_cache = false;")
	if d.private() {
		// ca_cert_file replaces the system's CAs, even for connections to the object store. So the file must contain the system's CAs as well as
		// the catalog's CA.
		bundle := d.besideCA("-trust.pem")
		d.noteCommands("Make a file with the system's CAs and the catalog's. Red Hat has its own in /etc/pki/tls/certs/ca-bundle.crt:",
			fmt.Sprintf("cat /etc/ssl/certs/ca-certificates.crt %s > %s", usertext.ShellWord(d.CA), usertext.ShellWord(bundle)))
		d.line("SET ca_cert_file = %s;", sqlText(bundle))
	}
	options := "AUTHORIZATION_TYPE 'none'"
	if d.NeedsKey {
		secret := "TYPE iceberg, TOKEN " + sqlText(d.key(""))
		if d.way == management.DelegateNothing {
			// ACCESS_DELEGATION_MODE 'none' only omits the header, and the catalog may then vend credentials anyway.
			secret += ", EXTRA_HTTP_HEADERS MAP {'X-Iceberg-Access-Delegation': 'none'}"
		}
		d.line("CREATE OR REPLACE SECRET floeberg_key (%s);", secret)
		options = "SECRET floeberg_key"
	}
	if d.way == management.DelegateNothing {
		options += ", ACCESS_DELEGATION_MODE 'none'"
		if d.Store == storeS3 {
			d.duckdbStore()
		}
	}
	// If a table's last update is later than the start of the transaction, DuckDB reads an older file of the metadata log. With a clock that
	// is behind, DuckDB 2 then misses its own commits. DuckDB 1.5 sends that read to AWS, without the vended credentials.
	d.line("SET GLOBAL iceberg_use_metadata_log = false;")
	// A notebook may run these lines again. Detach first, because ATTACH OR REPLACE would keep the old API key.
	d.line("DETACH DATABASE IF EXISTS floeberg;")
	// By default, DuckDB 1.5 deletes the files of a commit after any error, even if the commit was made. Only some of its credentials prevent that.
	d.line("ATTACH %s AS floeberg (TYPE iceberg, ENDPOINT %s, %s, REMOVE_FILES_ON_DELETE false);", sqlText(d.Warehouse), sqlText(d.Address), options)
}

// duckdbStore adds a DuckDB secret for S3, including the endpoint. DuckDB uses the endpoint from the catalog only if
// the catalog also vends credentials.
func (d *draft) duckdbStore() {
	options := "TYPE s3, KEY_ID 'ACCESS_KEY_ID', SECRET 'SECRET_ACCESS_KEY'"
	if region := d.Settings[s3Region]; region != "" {
		options += ", REGION " + sqlText(region)
	}
	if u, err := url.Parse(d.Settings[s3Endpoint]); err == nil && u.Host != "" {
		options += fmt.Sprintf(", ENDPOINT %s, USE_SSL %t", sqlText(u.Host), u.Scheme == "https")
	}
	if d.pathStyle() {
		options += ", URL_STYLE 'path'"
	}
	d.line("CREATE OR REPLACE SECRET floeberg_store (%s);", options)
	d.note("Put the store's key in place of ACCESS_KEY_ID and SECRET_ACCESS_KEY.")
}
