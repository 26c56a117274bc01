//go:build engines

package conformance_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/trino/setup"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/process"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// trinoGroups is the file of Trino's group provider. Trino's group "ops" is mapped to floeberg's admins. Trino's group "admin" must
// get no permissions, despite its name.
const trinoGroups = "analysts:ann,bob\netl:bob\nops:root\nadmin:cy\nsales:dbt\n"

// trinoSite is a cluster that was set up by the steps of floeberg trino config.
type trinoSite struct {
	t testing.TB
	// folder has the certificates and Trino's files.
	folder string
	env    []string
	// admin is the admin's client. If there are several nodes, the admin and Trino use different nodes.
	admin *client.Client
	// console is the address of the admin's node, and transport trusts its certificate.
	console   string
	transport http.RoundTripper
	// key is Trino's API key.
	key string
	// config has more lines for Trino's config.properties.
	config string
}

// newTrinoSite starts the nodes. The parameter store holds the storage settings for Trino's catalog file. If recorder is not nil, all requests
// pass through the recorder.
func newTrinoSite(t testing.TB, opts cluster.Options, store string, recorder *trinoRecorder) *trinoSite {
	t.Helper()
	s := &trinoSite{t: t, folder: t.TempDir()}
	binary, err := cluster.Binary()
	s.check(err, os.Symlink(binary, s.at("floeberg")))
	s.env = append(os.Environ(), "PATH="+s.folder+":"+os.Getenv("PATH"), "SSL_CERT_FILE="+s.at("https-ca/ca.crt"), "FLOEBERG_KEY="+cluster.Key)
	s.shell("floeberg cert ca --out https-ca; floeberg cert node --ca https-ca --id https --host 127.0.0.1 --out https")
	ca, err := os.ReadFile(s.at("https-ca/ca.crt"))
	s.check(err)
	trusted := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	trusted.RootCAs.AppendCertsFromPEM(ca)

	opts.Args = append(opts.Args, "--tls-cert", s.at("https/node.crt"), "--tls-key", s.at("https/node.key"), "--secret-key", secretKey(t))
	c, err := cluster.Prepare(opts)
	s.check(err)
	t.Cleanup(func() { s.check(c.Close()) })
	var urls []string
	for _, n := range c.Nodes {
		urls = append(urls, strings.Replace(n.URL, "http", "https", 1))
	}
	forTrino, forAdmin := urls[0], urls[len(urls)-1]
	if recorder != nil {
		forTrino = recorder.start(s, forTrino, trusted)
		forAdmin = forTrino
	}
	s.env = append(s.env, "FLOEBERG_ADDR="+forTrino)
	var steps []setup.Step
	s.check(json.Unmarshal(s.shell("floeberg trino config --catalog lake=default --output json"), &steps))

	s.shell(steps[0].Text)
	for _, n := range c.Nodes {
		n.Env = strings.Fields(strings.Replace(steps[1].Text, "/etc/floeberg/trino-ca.crt", s.at("trino-ca/ca.crt"), 1))
		s.check(n.Start())
	}
	s.console, s.transport = urls[len(urls)-1], &http.Transport{TLSClientConfig: trusted, MaxIdleConnsPerHost: 64}
	s.admin = client.New(client.Options{URLs: urls, Token: cluster.Key, HTTP: &http.Client{Transport: s.transport}})
	for i := range urls {
		await.Success(t, "a node to be ready", func() error {
			res, err := s.admin.DoAt(t.Context(), i, client.Get("/ready"))
			if err == nil && res.Status != http.StatusOK {
				err = errors.New(res.String())
			}
			return err
		})
	}
	s.admin = s.admin.With(func(o *client.Options) { o.URLs = []string{forAdmin} })
	s.key = string(regexp.MustCompile(`fb_\S{16,}`).Find(s.shell(steps[2].Text)))
	s.shell("floeberg config set trino-groups-map=ops=admin")
	for _, step := range steps[3:] {
		if strings.HasPrefix(step.File, "etc/catalog/") {
			step.Text += store
		}
		s.write(step.File, step.Text)
	}
	s.write("etc/groups.txt", trinoGroups)
	s.shell("cp floeberg-client.pem etc; cp https-ca/ca.crt etc/floeberg-ca.crt")
	return s
}

// chainFileRules applies the steps that "floeberg trino config --other-catalogs rules" prints. The resulting file-based
// rules let the group etl read the catalog crm. The parameter catalogs is the value of --catalog.
func (s *trinoSite) chainFileRules(catalogs string) {
	s.t.Helper()
	var steps []setup.Step
	s.check(json.Unmarshal(s.shell("floeberg trino config --catalog "+catalogs+" --other-catalogs rules --output json"), &steps))
	names := strings.NewReplacer("ADMIN_GROUP", "ops", "OTHER_CATALOG", "crm", "READER_GROUP", "etl")
	for _, step := range steps[3:] {
		if step.File == "" {
			s.config += step.Text
		} else if !strings.HasPrefix(step.File, "etc/catalog/") {
			s.write(step.File, names.Replace(step.Text))
		}
	}
}

func (s *trinoSite) check(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *trinoSite) at(name string) string { return filepath.Join(s.folder, name) }

func (s *trinoSite) write(name, text string) {
	s.t.Helper()
	s.check(os.MkdirAll(filepath.Dir(s.at(name)), 0o700), os.WriteFile(s.at(name), []byte(text), 0o600))
}

func (s *trinoSite) shell(script string) []byte {
	s.t.Helper()
	var stderr bytes.Buffer
	cmd := exec.Command("bash", "-euc", script)
	cmd.Dir, cmd.Env, cmd.Stderr = s.folder, s.env, &stderr
	out, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, &stderr)
	}
	return out
}

// send makes a change as the admin.
func (s *trinoSite) send(method, path string, body any) error {
	res, err := s.admin.Do(s.t.Context(), client.Request{Method: method, Path: path, Body: body})
	if err == nil && res.Status >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s %v: %s", method, path, body, res)
	}
	return err
}

// grant gives an access level on a dotted name, or revokes it if the suffix is "/revoke".
func (s *trinoSite) grant(suffix, level, name, holder string) error {
	return s.send(http.MethodPost, "/management/v1/warehouses/default/grants"+suffix, client.Object{"level": level, "holder": holder, "path": strings.Split(name, ".")})
}

func (s *trinoSite) putPolicies(text string) {
	s.t.Helper()
	s.check(s.send(http.MethodPut, "/management/v1/policies?warehouse=default", client.Object{"text": text}))
}

// startTrino runs Trino's distribution with the configuration files in s.folder.
func (s *trinoSite) startTrino(flags ...string) trinoClient {
	s.t.Helper()
	java, home := tool(s.t, "java.sh"), tool(s.t, "trino.sh")
	// The connector trusts only the CAs in Java's trust store.
	s.shell("[ -e trusted ] || " + filepath.Join(filepath.Dir(java), "keytool") + " -importcert -noprompt -file https-ca/ca.crt -keystore trusted -storepass changeit")
	service := process.Serve(s.t, "Trino", func(port int) *exec.Cmd {
		s.write("config.properties", trinoServerConfig(port, home)+s.config)
		cmd := exec.Command(java, append(flags, "-Xmx2g", "-Dconfig=config.properties", "-Djdk.attach.allowAttachSelf=true",
			"-Djavax.net.ssl.trustStore=trusted", "-Djavax.net.ssl.trustStorePassword=changeit", "--class-path", home+"/lib/*", "io.trino.server.TrinoServer")...)
		cmd.Dir, cmd.Env = s.folder, append(os.Environ(), "FLOEBERG_KEY="+s.key)
		return cmd
	}, trinoHealth)
	return trinoClient{s.t, awaitTrino(s.t, service), http.DefaultClient}
}

// trinoClient runs statements in the catalog "lake".
type trinoClient struct {
	t    testing.TB
	url  string
	http *http.Client
}

// query returns the rows of a statement as JSON, or Trino's error.
func (c trinoClient) query(user, sql string, header ...string) (rows []string, err error) {
	server := client.New(client.Options{URLs: []string{c.url}, HTTP: c.http})
	r := client.Request{Method: http.MethodPost, Path: "/v1/statement", Body: sql, Header: http.Header{
		"X-Trino-User": {user}, "X-Trino-Catalog": {"lake"}, "X-Trino-Client-Capabilities": {"PARAMETRIC_DATETIME,SESSION_AUTHORIZATION"},
	}}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	for r.Path != "" {
		res, err := server.Do(c.t.Context(), r)
		if err != nil {
			return nil, err
		}
		var page struct {
			NextURI string
			Data    []json.RawMessage
			Error   *struct{ Message string }
		}
		if res.Status != http.StatusOK || json.Unmarshal(res.Body, &page) != nil {
			return nil, errors.New(res.String())
		}
		if page.Error != nil {
			return nil, errors.New(page.Error.Message)
		}
		for _, row := range page.Data {
			rows = append(rows, string(row))
		}
		r.Method, r.Path, r.Body = http.MethodGet, strings.TrimPrefix(page.NextURI, c.url), nil
	}
	return rows, nil
}

// Expected results of statements that return no rows.
const (
	trinoDenies  = "denied"
	trinoAccepts = "accepted"
)

// want checks the result of a statement. The expected value is either the rows separated by spaces, one of the constants
// above, or "error: " followed by a part of the error message.
func (c trinoClient) want(user, sql, want string, header ...string) {
	c.t.Helper()
	rows, err := c.query(user, sql, header...)
	got := strings.Join(rows, " ")
	part, fails := strings.CutPrefix(want, "error: ")
	switch {
	case err == nil && want == trinoAccepts, err != nil && fails && strings.Contains(err.Error(), part):
		return
	case err != nil && want == trinoDenies && strings.Contains(err.Error(), "Access Denied"):
		return
	case err != nil:
		got = "error: " + err.Error()
	}
	if got != want {
		c.t.Errorf("%s: %s\n got %s\nwant %s", user, sql, got, want)
	}
}

// first runs a query as the admin and returns its single value.
func (c trinoClient) first(sql string) string {
	c.t.Helper()
	rows, err := c.query("root", sql)
	if err != nil || len(rows) != 1 {
		c.t.Fatalf("%s: %q, %v", sql, rows, err)
	}
	return strings.Trim(rows[0], "[]")
}

// restricting returns a policy that lets a principal load a table, and applies a row filter and masks. The parameter principal has a form such
// as Group::"etl". The parameter table is a dotted name.
func restricting(principal, table, filter, masks string) (text string) {
	for _, annotation := range [][2]string{{"row_filter", filter}, {"column_mask", masks}} {
		if annotation[1] != "" {
			text += fmt.Sprintf("@%s(%q)\n", annotation[0], annotation[1])
		}
	}
	return text + fmt.Sprintf("permit (principal in Floeberg::%s, action == Floeberg::Action::\"LoadTable\", resource == Floeberg::Table::\"default/%s\");\n",
		principal, strings.ReplaceAll(table, ".", "/"))
}

// labelPolicies returns the manual's three label-based policies. The mask applies to the group "analysts" in maskedNamespaces.
func labelPolicies(t testing.TB, maskedNamespaces ...string) string {
	t.Helper()
	find := func(page, pattern string) string {
		match := regexp.MustCompile(pattern).FindStringSubmatch(manual.Page(t, page))
		if match == nil {
			t.Fatalf("docs/%s lacks %s", page, pattern)
		}
		return match[1]
	}
	text := find("policies.md", `(@id\("no-pii"\)[^;]+;)`) + find("history.md", `(forbid \([^;]+"protected"[^;]+;)`)
	mask := find("policies.md", `(\{"labels":\{"pii".*?\}\})`)
	for _, namespace := range maskedNamespaces {
		text += fmt.Sprintf(`@column_mask(%q) permit (principal in Floeberg::Group::"analysts", action in Floeberg::Action::"Read",
			resource in Floeberg::Namespace::"default/%s");`, mask, namespace)
	}
	return text
}

// newTrinoSiteOnS3 is like newTrinoSite, with a warehouse in S3. Trino also gets the catalog crm, which floeberg treats as
// a catalog of another system.
func newTrinoSiteOnS3(t *testing.T, recorder *trinoRecorder) *trinoSite {
	t.Helper()
	store := s3server.Start(t)
	store.CreateBucket(t, "lake")
	s := newTrinoSite(t, cluster.Options{
		Warehouse: "s3://lake/warehouse", S3: &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
	}, fmt.Sprintf("fs.native-s3.enabled=true\ns3.endpoint=%s\ns3.region=%s\ns3.path-style-access=true\ns3.aws-access-key=%s\ns3.aws-secret-key=%s\n",
		store.Endpoint, store.Region, store.AccessKey, store.SecretKey), recorder)
	s.shell("cp etc/catalog/lake.properties etc/catalog/crm.properties")
	return s
}
