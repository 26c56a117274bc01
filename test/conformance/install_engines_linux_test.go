//go:build engines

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
	trinosetup "github.com/floeberg/floeberg/api/trino/setup"
	"github.com/floeberg/floeberg/test/helpers/machine"
)

// writeRow makes each engine append a row to its own table, and checks that each table then contains all rows written so far. Failed
// statements are not retried.
func (s *installation) writeRow(row string) {
	s.t.Helper()
	s.rows = append(s.rows, row)
	subtests := map[string]func(*testing.T){}
	for engine, w := range s.writers {
		subtests[row+"/"+engine] = func(t *testing.T) {
			if err := w.appendRow(row); err != nil {
				t.Fatal(err)
			}
			expectRows(t, engine, w.readRows(t), s.rows)
		}
	}
	if together(s.t, subtests); s.t.Failed() {
		s.t.FailNow()
	}
}

// connect runs floeberg connect with the key from the manual, runs the commands in the printed notes, and returns the snippet.
func (s *installation) connect(engine string) (snippet engines.Snippet) {
	s.t.Helper()
	s.check(json.Unmarshal([]byte(s.paste("FLOEBERG_KEY="+s.key+" floeberg connect "+engine+" --with-key --output json")), &snippet))
	for _, note := range snippet.Notes {
		if note.Shell && !strings.HasPrefix(note.Code, "pip ") {
			s.paste(note.Code)
		}
		// In a company, Java's trust store already contains the company's CA.
		if store := regexp.MustCompile(`-keystore .*`).FindString(note.Code); store != "" {
			s.paste(`keytool -importcert -noprompt -alias company -file "$SITE/company-ca.crt" ` + store)
		}
	}
	return snippet
}

// startWriter runs install/writer.py. The system trust store contains the company's CA, but not the cluster's.
func (s *installation) startWriter(engine, python, settings string) appender {
	s.t.Helper()
	here, err := filepath.Abs(".")
	s.check(err)
	cmd := s.command(`unset SSL_CERT_FILE FLOEBERG_KEY REQUESTS_CA_BUNDLE; exec "$@"`,
		python, here+"/install/writer.py", engine, settings)
	cmd.Env = append(cmd.Env, "PYTHONPATH="+here+"/duckdb:"+here+"/steps", "SPARK_CONF_DIR="+s.at("spark"), "SPARK_LOCAL_IP=127.0.0.1")
	if engine == "spark" {
		cmd.Env = append(cmd.Env, javaHome(oldJava(s.t)))
	}
	return pythonAppender{startCoprocess(s.t, engine, cmd)}
}

// startSpark starts Spark in a separate JVM. The workstation can't reach a Maven repository, so Spark uses local jars.
func (s *installation) startSpark(moreSettings ...string) appender {
	s.t.Helper()
	tools := newSparkTools(s.t)
	settings := strings.Replace(s.connect("spark").Text, "spark.jars.packages=", "spark.jars=", 1)
	settings = regexp.MustCompile(`org\.apache\.iceberg:([^:]+):([\d.]+)`).ReplaceAllString(settings, tools.jars+"/$1-$2.jar")
	settings += strings.Join(moreSettings, "")
	s.write("spark/spark-defaults.conf", settings+"spark.master=local[1]\nspark.ui.enabled=false\nspark.driver.defaultJavaOptions="+strings.Join(javaFlags(), " ")+"\n")
	return s.startWriter("spark", tools.python, "")
}

// shareTrino follows docs/trino.md, and returns Trino's key. The user root may write, and ann may read.
func (s *installation) shareTrino(storeSettings string) (key string) {
	s.t.Helper()
	command, _, _ := strings.Cut(s.step("trino.md", "floeberg trino config").Text, "\n")
	command = strings.Replace(command, "--catalog floeberg=", "--catalog lake=", 1) // the catalog name that trinoClient uses
	var steps []trinosetup.Step
	s.check(json.Unmarshal([]byte(s.paste(command+" --output json")), &steps))
	s.paste(steps[0].Text)
	for _, m := range s.machines {
		m.Upload(s.at("home/trino-ca/ca.crt"))
		m.Run("install -m 0644 ca.crt /etc/floeberg/trino-ca.crt\ncat >>/etc/floeberg/environment <<EOF\n" + steps[1].Text + "EOF")
		s.restartNode(m)
	}
	for _, step := range steps[3:] {
		if strings.HasPrefix(step.File, "etc/catalog/") {
			step.Text += storeSettings
		}
		s.write("trino/"+step.File, step.Text)
	}
	s.write("trino/etc/groups.txt", "analysts:ann\n")
	s.paste(`cp floeberg-client.pem "$SITE/trino/etc"
cp ca.crt "$SITE/trino/etc/floeberg-ca.crt"
floeberg grant read first --to group:analysts
floeberg grant write first --to user:trino:root`)
	return apiKey.FindString(s.paste(steps[2].Text))
}

func (s *installation) restartNode(m *machine.Machine) {
	s.t.Helper()
	m.Run("systemctl restart floeberg")
	s.poll("the restarted node", func() error {
		_, err := m.Try("SSL_CERT_FILE=/etc/floeberg/ca.crt floeberg cluster ready --addr https://127.0.0.1:8181")
		return err
	})
	s.awaitNodes()
}

// startTrino starts Trino's distribution with floeberg as its access control (OPA), and creates the table that Trino writes to.
func (s *installation) startTrino() trinoClient {
	s.t.Helper()
	snippet := s.connect("trino")
	return s.runTrino(snippet, s.shareTrino(snippet.Text[strings.Index(snippet.Text, "\nfs."):]))
}

// startOwnTrino is like startTrino for a Trino that acts with one key, and so does not use port 8184.
func (s *installation) startOwnTrino() trinoClient {
	s.t.Helper()
	snippet := s.connect("trino")
	s.write("trino/etc/catalog/lake.properties", snippet.Text)
	return s.runTrino(snippet, s.key)
}

func (s *installation) runTrino(snippet engines.Snippet, key string) trinoClient {
	s.t.Helper()
	const port = 8080
	java, home := tool(s.t, "java.sh"), tool(s.t, "trino.sh")
	s.write("trino/config.properties", trinoServerConfig(port, home))
	args := javaFlags("-Xmx2g", "-Dconfig=config.properties", "-Djdk.attach.allowAttachSelf=true")
	for _, note := range snippet.Notes {
		if strings.Contains(note.Text, "jvm.config") {
			args = append(args, strings.Fields(note.Code)...)
		}
	}
	startCommand(s.t, "Trino", s.command(`cd "$SITE/trino"; FLOEBERG_KEY=`+key+` exec "$@"`,
		append(append([]string{java}, args...), "--class-path", home+"/lib/*", "io.trino.server.TrinoServer")...))
	trino := trinoClient{t: s.t, url: fmt.Sprint("http://127.0.0.1:", port), http: &http.Client{Transport: &http.Transport{DialContext: s.network.Host(workstation).Dial}}}
	s.poll("Trino to create a table", func() error {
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

func (c trinoClient) appendRow(row string) error {
	_, err := c.query("root", "INSERT INTO first.trino VALUES ('"+row+"')")
	return err
}

func (c trinoClient) readRows(t *testing.T) []string {
	t.Helper()
	return c.names(t, "first.trino")
}
