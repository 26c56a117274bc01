package proxy_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

type signedCertificate struct {
	*x509.Certificate
	key ed25519.PrivateKey
}

// signCertificate returns a CA if there are no DNS names. Without an issuer, the certificate is self-signed.
func signCertificate(t *testing.T, issuer *signedCertificate, subject string, days int, names ...string) *signedCertificate {
	t.Helper()
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: subject}, DNSNames: names, IsCA: len(names) == 0, BasicConstraintsValid: true,
		NotBefore: time.Now().AddDate(-1, 0, 0), NotAfter: time.Now().AddDate(0, 0, days),
	}
	if issuer == nil {
		issuer = &signedCertificate{template, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Certificate, public, issuer.key)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &signedCertificate{parsed, key}
}

type certificateChain []*signedCertificate

func (chain certificateChain) config(t *testing.T) *config.Config {
	t.Helper()
	var text []byte
	for _, c := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	file := filepath.Join(t.TempDir(), "chain.crt")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return &config.Config{Proxy: config.Proxy{Cert: file}}
}

func TestCheckReplacement(t *testing.T) {
	t.Parallel()
	type chain = certificateChain
	const name, accepted = "catalog.example", "<nil>"
	root := signCertificate(t, nil, "root", 9)
	namesake := signCertificate(t, nil, "root", 9)
	first := signCertificate(t, root, "first", 9)
	second := signCertificate(t, root, "second", 9)
	expired := signCertificate(t, root, "expired", -1)
	leaf := func(issuer *signedCertificate, more ...string) *signedCertificate {
		return signCertificate(t, issuer, name, 9, append(more, name)...)
	}
	usual := chain{leaf(first), first}
	for title, tc := range map[string]struct {
		before, after chain
		want          string
	}{
		"renewed":              {usual, chain{leaf(first), first}, accepted},
		"new intermediate":     {usual, chain{leaf(second), root, second}, accepted},
		"root left out":        {chain{leaf(first), root, first}, usual, accepted},
		"chain completed":      {chain{leaf(first)}, usual, accepted},
		"renewed too late":     {chain{leaf(expired), expired}, usual, accepted},
		"issued by the root":   {chain{leaf(root)}, chain{leaf(root)}, accepted},
		"same wildcard":        {chain{leaf(root, "*.lake.example")}, chain{leaf(root, "*.lake.example")}, accepted},
		"no intermediate":      {usual, chain{leaf(first)}, `lacks the intermediate certificate "CN=first"`},
		"no new intermediate":  {usual, chain{leaf(second)}, "append any missing intermediate"},
		"wrong intermediate":   {usual, chain{leaf(second), first}, "is invalid"},
		"expired intermediate": {usual, chain{leaf(expired), expired}, "has expired"},
		"root with a new key":  {usual, chain{leaf(namesake), namesake}, "another CA"},
		"self-signed":          {chain{leaf(nil)}, chain{leaf(nil)}, "another CA"},
		"lost name":            {chain{leaf(root, "alias.example")}, usual, "no longer covers alias.example"},
	} {
		err := proxy.CheckReplacement(tc.before.config(t), tc.after.config(t))
		if !strings.Contains(fmt.Sprint(err), tc.want) {
			t.Errorf("%s: got %v, want %q", title, err, tc.want)
		}
	}
}
