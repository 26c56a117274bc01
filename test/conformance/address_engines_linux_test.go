package conformance_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// appender adds a row to an engine's table, and returns all rows of it.
type appender func(t *testing.T, row string) []string

// connect returns the output of floeberg connect for the page's key, after it has run the commands in its notes.
func (s *installation) connect(engine string) (snippet engines.Snippet) {
	s.t.Helper()
	s.check(json.Unmarshal([]byte(s.paste(clientHost, "FLOEBERG_KEY="+s.key+" floeberg connect "+engine+" --with-key --output json")), &snippet))
	for _, note := range snippet.Notes {
		if note.Shell && !strings.HasPrefix(note.Code, "pip ") {
			s.paste(clientHost, note.Code)
		}
	}
	return snippet
}

// startWriter runs address/writer.py.
func (s *installation) startWriter(engine, python, settings string) appender {
	s.t.Helper()
	here, err := filepath.Abs(".")
	s.check(err)
	cmd := s.command(clientHost, `unset SSL_CERT_FILE REQUESTS_CA_BUNDLE FLOEBERG_KEY; exec "$@"`, python, here+"/address/writer.py", engine, settings)
	cmd.Env = append(cmd.Env, "PYTHONPATH="+here+"/duckdb:"+here+"/steps", "SPARK_CONF_DIR="+s.at("spark"), "SPARK_LOCAL_IP=127.0.0.1")
	writer := startCoprocess(s.t, engine, cmd)
	return func(t *testing.T, row string) []string { t.Helper(); return writer.ask(t, row) }
}

// startSpark starts a Spark of its own. Its host reaches no Maven repository, so the packages come from files.
func (s *installation) startSpark() appender {
	s.t.Helper()
	tools := newSparkTools(s.t)
	settings := strings.Replace(s.connect("spark").Text, "spark.jars.packages=", "spark.jars=", 1)
	settings = regexp.MustCompile(`org\.apache\.iceberg:([^:]+):([\d.]+)`).ReplaceAllString(settings, tools.jars+"/$1-$2.jar")
	s.write("spark/spark-defaults.conf", settings+"spark.master=local[1]\nspark.ui.enabled=false\nspark.driver.defaultJavaOptions="+strings.Join(javaFlags(), " ")+"\n")
	return s.startWriter("spark", tools.python, "")
}

// startTrino runs Trino's distribution, and creates its table.
func (s *installation) startTrino() trinoClient {
	s.t.Helper()
	const port = 8080
	java, home, snippet := tool(s.t, "java25.sh"), tool(s.t, "trino.sh"), s.connect("trino")
	s.write("trino/etc/catalog/lake.properties", snippet.Text)
	s.write("trino/config.properties", trinoConfig(port)+"plugin.dir="+filepath.Join(home, "plugin")+"\n")
	args := javaFlags("-Xmx2g", "-Dconfig=config.properties", "-Djdk.attach.allowAttachSelf=true")
	for _, note := range snippet.Notes {
		if strings.Contains(note.Text, "jvm.config") {
			args = append(args, strings.Fields(note.Code)...)
		}
	}
	s.start(clientHost, "Trino", `cd "$SITE/trino"; exec "$@"`, append(append([]string{java}, args...), "--class-path", home+"/lib/*", "io.trino.server.TrinoServer")...)
	trino := trinoClient{t: s.t, url: fmt.Sprint("http://127.0.0.1:", port), http: &http.Client{Transport: &http.Transport{DialContext: s.network.Host(clientHost).Dial}}}
	await.Success(s.t, "Trino to create a table", func() error {
		_, err := trino.query("root", "CREATE TABLE IF NOT EXISTS first.trino (name varchar)")
		return err
	})
	return trino
}

// names returns the rows of a table with one column of text.
func (c trinoClient) names(t *testing.T, table string) []string {
	t.Helper()
	rows, err := c.query("root", "SELECT name FROM "+table)
	if err != nil {
		t.Fatal(err)
	}
	for i, row := range rows {
		rows[i] = strings.Trim(row, `["]`)
	}
	return rows
}

func (c trinoClient) appendName(t *testing.T, row string) []string {
	t.Helper()
	if _, err := c.query("root", "INSERT INTO first.trino VALUES ('"+row+"')"); err != nil {
		t.Fatal(err)
	}
	return c.names(t, "first.trino")
}
