package engines_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/api/management"
)

type change func(*engines.Target)

func withoutSTS(t *engines.Target) { t.Credentials = management.AccessNone }

func store(scheme string) change {
	return func(t *engines.Target) { t.Store, t.Settings = scheme, nil }
}

func delegation(way management.Delegation) change {
	return func(t *engines.Target) { t.Delegation = way }
}

func setting(key, value string) change {
	return func(t *engines.Target) { t.Settings[key] = value }
}

func testCA(path string) change {
	return func(t *engines.Target) { t.Address, t.CA = "https://catalog.test", path }
}

// printed returns an engine's configuration text and notes, or the error. The target is a warehouse in MinIO, modified by the given changes.
func printed(t *testing.T, id string, changes ...change) string {
	t.Helper()
	target := engines.Target{Warehouse: "lake", Address: "http://catalog.test", Connection: management.Connection{
		Store: "s3", Credentials: management.AccessTemporary, Delegation: management.DelegateCredentials, NeedsKey: true,
		Settings: map[string]string{"s3.endpoint": "http://store.test:9000/", "s3.region": "north", "s3.path-style-access": "true"},
	}}
	for _, change := range changes {
		change(&target)
	}
	engine, err := engines.Find(id)
	if err != nil {
		t.Fatal(err)
	}
	snippet, err := engine.Snippet(target)
	if err != nil {
		return "error: " + err.Error()
	}
	out := snippet.Text
	for _, note := range snippet.Notes {
		out += note.Text + "\n" + note.Code
	}
	return out
}

// want checks that text contains each of the given parts. A part that begins with "!" must be absent instead.
func want(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if wanted, lacks := strings.CutPrefix(part, "!"); strings.Contains(text, wanted) == lacks {
			t.Errorf("want %q in:\n%s", part, text)
		}
	}
}

func TestSettingsFitTheStore(t *testing.T) {
	t.Parallel()
	for scheme, cloud := range map[string]string{"s3": "aws", "gs": "gcp", "abfss": "azure"} {
		for _, id := range []string{"spark", "flink", "kafka-connect"} {
			want(t, printed(t, id, store(scheme)), "iceberg-"+cloud+"-bundle:", "vended-credentials")
		}
	}
	for _, id := range engines.IDs() {
		want(t, printed(t, id, store("file"), withoutSTS), "mount the directory", "!-bundle", "!Delegation", "!error: ")
		want(t, printed(t, id, store("s3")), "set AWS_REGION")
	}
	want(t, printed(t, "trino"), "s3.endpoint=http://store.test:9000\ns3.region=north\ns3.path-style-access=true\n", "vended-credentials-enabled=true", "!AWS_REGION")
	want(t, printed(t, "pyiceberg"), "!CHECKSUM")
	want(t, printed(t, "pyiceberg", setting("s3.chunked-encoding-enabled", "false")), "import os", `["AWS_REQUEST_CHECKSUM_CALCULATION"] = "when_required"`)
	want(t, printed(t, "trino", setting("s3.path-style-access", "false")), "!path-style")
	want(t, printed(t, "trino", setting("s3.endpoint", "")), "leaves the store's address", "!s3.endpoint")
	want(t, printed(t, "trino", store("gs")), "fs.native-gcs.enabled=true", "gcs.auth-type=APPLICATION_DEFAULT\n", "version 481", "!s3")
	want(t, printed(t, "pyiceberg", store("abfss")), "adlfs")
	want(t, printed(t, "clickhouse"), "us-east-1")
}

func TestAccessFitsTheEngine(t *testing.T) {
	t.Parallel()
	own := func(t *engines.Target) { t.OwnCredentials = true }
	shared := func(t *engines.Target) { t.Credentials = management.AccessShared }
	for _, id := range []string{"pyiceberg", "spark", "flink", "kafka-connect"} {
		want(t, printed(t, id, withoutSTS), "remote-signing")
		want(t, printed(t, id, delegation(management.DelegateSigning)), "remote-signing")
		want(t, printed(t, id, delegation(management.DelegateNothing)), "vended-credentials")
	}
	for _, id := range []string{"trino", "duckdb", "clickhouse"} {
		want(t, printed(t, id, withoutSTS, delegation(management.DelegateSigning)), "error: ", "--s3-sts-endpoint", "connect "+id+" --own-credentials")
		want(t, printed(t, id, delegation(management.DelegateSigning)), "!error", "!signing")
	}
	for _, id := range engines.IDs() {
		want(t, printed(t, id, store("gs"), withoutSTS), "error: ", "warehouse show", "--own-credentials")
		want(t, printed(t, id, own), "its own credentials", "!vended-credentials")
		want(t, printed(t, id, withoutSTS, delegation(management.DelegateNothing)), "its own credentials", "!signing")
	}
	want(t, printed(t, "pyiceberg", withoutSTS), "FsspecFileIO", "PYICEBERG_MAX_WORKERS", "s3fs")
	want(t, printed(t, "trino", shared), "error: ", "vended credentials")
	want(t, printed(t, "duckdb", shared), "!error", "REMOVE_FILES_ON_DELETE false", "SET GLOBAL TimeZone = 'UTC'")
	for _, settings := range []string{printed(t, "duckdb"), printed(t, "duckdb", shared), printed(t, "duckdb", own), printed(t, "duckdb", store("file"))} {
		want(t, settings, "SET GLOBAL iceberg_use_metadata_log = false;")
	}
	want(t, printed(t, "duckdb"), "SET GLOBAL enable_external_file_cache = false")
	want(t, printed(t, "duckdb", own), "ENDPOINT 'store.test:9000', USE_SSL false, URL_STYLE 'path'")
	want(t, printed(t, "duckdb", own), ", EXTRA_HTTP_HEADERS MAP {'X-Iceberg-Access-Delegation': 'none'});")
	want(t, printed(t, "duckdb"), "DuckDB 1.5.5 or later", "!EXTRA_HTTP_HEADERS")
	want(t, printed(t, "trino", store("gs"), own), "gcs.json-key-file-path", "!\ngcs.auth-type")
}

func TestKeyAndCA(t *testing.T) {
	t.Parallel()
	for _, id := range engines.IDs() {
		want(t, printed(t, id), "an API key", "!authorit")
		want(t, printed(t, id, func(t *engines.Target) { t.Key = "fb_secret" }), "fb_secret", "!an API key", "!FLOEBERG_KEY")
		want(t, printed(t, id, func(t *engines.Target) { t.NeedsKey = false }), "!fb_", "!FLOEBERG_KEY")
		want(t, printed(t, id, testCA("/pki/ca.crt")), "/pki/ca.crt", "!--engine-ca")
		want(t, printed(t, id, testCA("")), "--engine-ca", "!trust")
		want(t, printed(t, id, func(t *engines.Target) { t.CA = "/pki/ca.crt" }), "!/pki")
	}
}

func TestOddCharactersStayText(t *testing.T) {
	t.Parallel()
	odd := func(t *engines.Target) { t.Warehouse = ` a'b"\%sé😀` }
	properties := `warehouse=\u0020a'b"\\%s\u00e9\ud83d\ude00` + "\n"
	for id, text := range map[string]string{
		"spark": properties, "trino": properties, "kafka-connect": properties,
		"pyiceberg": `" a'b\"\\%s\u00e9\U0001f600"`, "duckdb": `' a''b"\%sé😀'`, "flink": `' a''b"\%sé😀'`, "clickhouse": `' a''b"\\%sé😀'`,
	} {
		want(t, printed(t, id, odd), text)
		for _, endpoint := range []string{"http://a\nb=c", "http://a/${ENV:FLOEBERG_KEY}", "http://a\x1b[2J"} {
			want(t, printed(t, id, setting("s3.endpoint", endpoint)), "error: ", "s3.endpoint")
		}
	}
	path := testCA("/ann's <pki>/ca.crt")
	want(t, printed(t, "spark", path), `Options="-Djavax.net.ssl.trustStore=/ann's <pki>/ca-trust.jks" -D`, `-file '/ann'\''s <pki>/ca.crt'`)
	want(t, printed(t, "clickhouse", path), "/ann&#39;s &lt;pki&gt;/ca.crt")
	want(t, printed(t, "spark", testCA(`/a"b/ca.crt`)), "error: ", "move the file")
}

func TestVersions(t *testing.T) {
	t.Parallel()
	version := func(v string) change { return func(t *engines.Target) { t.Version = v } }
	want(t, printed(t, "spark"), "runtime-4.1_2.13:", "token=env:FLOEBERG_KEY\n")
	want(t, printed(t, "spark", version("3.5.10")), "runtime-3.5_2.12:", "can't be undone")
	want(t, printed(t, "spark", version("3.50")), "error: ", "4.1, 4.0, 3.5")
	want(t, printed(t, "flink", version("1.20")), "error: ", "of 2.1")
	want(t, printed(t, "trino", version("481")), "--version has no effect", "!error")
}

func TestNotesOnTheStore(t *testing.T) {
	t.Parallel()
	for id, way := range map[string]string{"pyiceberg": "SSL_CERT_FILE", "duckdb": "update-ca", "clickhouse": "update-ca", "spark": "keytool", "trino": "keytool"} {
		want(t, printed(t, id, setting("s3.endpoint", "https://store.test/")), "private CA", way)
		want(t, printed(t, id, setting("s3.endpoint", "https://s3.amazonaws.com/")), "!private CA", "!--s3-encryption")
	}
	encrypted := setting("s3.sse.type", "kms")
	want(t, printed(t, "pyiceberg", encrypted), "ignores")
	want(t, printed(t, "pyiceberg", encrypted, withoutSTS), "!ignores")
	want(t, printed(t, "spark", encrypted), "!ignores")
}

func TestSettingsAfterALogin(t *testing.T) {
	t.Parallel()
	loggedIn := func(t *engines.Target) { t.TokenCommand, t.LoginToken = []string{"/my tools/floeberg", "token"}, true }
	want(t, printed(t, "pyiceberg", loggedIn), "import subprocess", `"auth": {"type": "floeberg-login"}`, `["/my tools/floeberg", "token"]`, "!FLOEBERG_KEY", "!import os")
	want(t, printed(t, "spark", loggedIn), "$('/my tools/floeberg' token)")
	for _, id := range []string{"spark", "trino", "flink", "kafka-connect"} {
		want(t, printed(t, id, loggedIn), "token-refresh-enabled")
		want(t, printed(t, id), "!token-refresh-enabled")
	}
}
