package app_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// SIGHUP reloads the CAs of identity providers. An invalid file changes nothing.
func TestReloadOfIdentityProviderCA(t *testing.T) {
	t.Parallel()
	first, second, dir := newTestCA(t), newTestCA(t), t.TempDir()
	provider, file := newIssuer(t, second), filepath.Join(t.TempDir(), "ca")
	write(t, file, first.pem)
	set := flags{
		"bootstrap-key": adminKey, "oidc-issuer": provider.URL, "oidc-audience": "lake", "oidc-ca": file, "oidc-groups-map": "crew=reader",
	}
	r := run(t, dir, set, func() (*config.Config, error) { return settings(t, dir, set), nil })
	user := &node{App: r.App, client: r.client, key: provider.token(t, "lake", "nansen", "crew")}
	user.must(t, 503, "GET", namespaces, "")
	reloads := func(result string) float64 {
		return r.scrape(t)[fmt.Sprintf(`floeberg_certificate_reloads_total{result=%q,use="oidc_ca"}`, result)]
	}
	write(t, file, []byte("junk"))
	r.signals <- syscall.SIGHUP
	await.True(t, "the failure to be counted", func() bool { return reloads("failed") == 1 })
	if log := r.log.String(); !strings.Contains(log, "oidc-ca: the file holds no certificate") || !strings.Contains(log, "the old ones stay in force") {
		t.Error("the log does not say what is wrong")
	}
	write(t, file, second.pem)
	r.signals <- syscall.SIGHUP
	await.True(t, "the file to be read", func() bool { return reloads("ok") == 1 })
	await.True(t, "the issuer to be asked again", func() bool {
		code, _ := user.try(t, "GET", namespaces, "")
		return code == 200
	})
	r.signals <- syscall.SIGTERM
	if err := r.wait(t); err != nil {
		t.Error(err)
	}
}

// Policies see the principal type that a token's claim specifies. --oidc-type-map translates the claim's value to a type.
func TestPrincipalTypeFromToken(t *testing.T) {
	t.Parallel()
	ca := newTestCA(t)
	provider, file := newIssuer(t, ca), filepath.Join(t.TempDir(), "ca")
	write(t, file, ca.pem)
	n := startReady(t, t.TempDir(), flags{
		"bootstrap-key": adminKey, "oidc-issuer": provider.URL, "oidc-audience": "lake", "oidc-ca": file,
		"oidc-groups-map": "crew=writer", "oidc-type-claim": "kind", "oidc-type-map": "robot=service",
	})
	n.must(t, 200, "PUT", policiesPath, `{"text":"`+
		`permit (principal, action, resource) when { principal.type == \"service\" };`+
		`permit (principal, action in Floeberg::Action::\"Read\", resource);"}`)
	for kind, want := range map[string]int{"robot": 200, "service": 200, "user": 403, "ghost": 401} {
		provider.more = map[string]any{"kind": kind}
		user := &node{App: n.App, client: n.client, key: provider.token(t, "lake", "nansen", "crew")}
		user.must(t, want, "POST", namespaces, fmt.Sprintf(`{"namespace":[%q]}`, kind))
	}
	provider.more = nil
	(&node{App: n.App, client: n.client, key: provider.token(t, "lake", "nansen", "crew")}).must(t, 403, "POST", namespaces, `{"namespace":["x"]}`)
	n.must(t, 200, "POST", namespaces, `{"namespace":["by_a_key"]}`)
}

// With --oidc-tenant-claim, tokens without that claim are refused.
func TestTenantFromToken(t *testing.T) {
	t.Parallel()
	ca := newTestCA(t)
	provider, file := newIssuer(t, ca), filepath.Join(t.TempDir(), "ca")
	write(t, file, ca.pem)
	set := flags{
		"bootstrap-key": adminKey, "oidc-issuer": provider.URL, "oidc-audience": "lake", "oidc-ca": file, "oidc-groups-map": "crew=writer",
	}
	nobodys := provider.token(t, "lake", "nansen", "crew")
	provider.more = map[string]any{"org": "north"}
	north := provider.token(t, "lake", "nansen", "crew")
	as := func(n *node, token string) *node { return &node{App: n.App, client: n.client, key: token} }
	plain := startReady(t, t.TempDir(), set)
	as(plain, nobodys).must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
	set["oidc-tenant-claim"] = "org"
	n := startReady(t, t.TempDir(), set)
	as(n, nobodys).must(t, 401, "GET", namespaces, "")
	as(n, north).must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
	if list := read[management.AuditList](t, n, "/management/v1/audit?tenant=north&event=outcome"); len(list.Records) != 1 {
		t.Errorf("of tenant north: %+v", list.Records)
	}
}

func TestRestartDuringProviderOutage(t *testing.T) {
	t.Parallel()
	ca := newTestCA(t)
	provider, file := newIssuer(t, ca), filepath.Join(t.TempDir(), "ca")
	write(t, file, ca.pem)
	n := startReady(t, t.TempDir(), flags{
		"bootstrap-key": adminKey, "oidc-issuer": provider.URL, "oidc-audience": "lake", "oidc-ca": file, "oidc-groups-map": "crew=reader",
	})
	token := provider.token(t, "lake", "nansen", "crew")
	(&node{App: n.App, client: n.client, key: token}).must(t, 200, "GET", namespaces, "")
	provider.Close()
	n.stop(t)
	n = startReady(t, n.dir, n.set)
	(&node{App: n.App, client: n.client, key: token}).must(t, 200, "GET", namespaces, "")
}
