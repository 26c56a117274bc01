package app_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/certs"
	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestNodeRenewsItsCertificate(t *testing.T) {
	t.Parallel()
	dir, past := t.TempDir(), time.Now().AddDate(-2, 0, 0)
	_, errMake := certs.MakeCA(certs.CAOptions{Dir: dir, Now: past})
	ca, err := certs.OpenCA(dir, past)
	if err != nil {
		t.Fatal(errMake, err)
	}
	files, errIssue := ca.Issue(certs.NodeOptions{Dir: dir, ID: "n", Hosts: []string{"127.0.0.1"}, Now: past})
	expired, err := os.ReadFile(dir + "/node.crt")
	if err != nil {
		t.Fatal(errIssue, err)
	}
	write(t, dir+"/proxy.crt", expired)
	n := startReady(t, t.TempDir(), flags{
		"bootstrap-key": adminKey, "cluster-ca": dir + "/ca.crt", "cluster-ca-key": dir + "/ca.key",
		"cluster-cert": files.Certificate, "cluster-key": files.Key, "proxy-cert": dir + "/proxy.crt", "proxy-key": files.Key,
	})
	write(t, files.Certificate, expired)
	await.Success(t, "a renewal while the node runs", func() error {
		chain, err := certs.Describe(files.Certificate, time.Now())
		if err == nil && chain[0].State != certs.Valid {
			err = errors.New(string(chain[0].State))
		}
		return err
	})
	if left := n.scrape(t)[`floeberg_certificate_expiry_seconds{use="proxy"}`]; left >= 0 {
		t.Errorf("the expired proxy-cert has %v seconds left", left)
	}
	if status := n.must(t, 200, "GET", "/management/v1/cluster", ""); !strings.Contains(status, "--proxy-cert has expired") {
		t.Errorf("no warning in %s", status)
	}
	n.awaitProblems(t, "certificate-expires")
	n.restartWith(t, flags{"proxy-cert": files.Certificate}).awaitProblems(t, "-certificate-expires")
}

func TestMembersAreListedAndTrusted(t *testing.T) {
	t.Parallel()
	file, dir := t.TempDir()+"/members", t.TempDir()
	n := startReady(t, t.TempDir(), flags{
		"bootstrap-key": adminKey, "proxy-members-file": file, "http-trusted-proxies": "members", "audit-log": dir + "/audit",
	})
	awaitText := func(path, want string) {
		await.Success(t, want+" in "+path, func() error {
			text, err := os.ReadFile(path)
			if err == nil && !strings.Contains(string(text), want) {
				err = fmt.Errorf("got %q", text)
			}
			return err
		})
	}
	awaitText(file, "127.0.0.1\n")
	n.must(t, 200, "GET", "/ready?member=127.0.0.1", "")
	n.must(t, 503, "GET", "/ready?member=127.0.0.11", "")
	req, err := http.NewRequestWithContext(t.Context(), "POST", n.URL()+namespaces, strings.NewReader(`{"namespace":["a"]}`))
	if err != nil {
		t.Fatal(err)
	}
	req.Header = http.Header{"X-Api-Key": {adminKey}, "Content-Type": {"application/json"}, "X-Forwarded-For": {"192.0.2.7"}}
	res, err := n.client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	awaitText(dir+"/audit", "192.0.2.7")
}
