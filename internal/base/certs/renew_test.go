package certs_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/certs"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

func TestSelfRenewal(t *testing.T) {
	t.Parallel()
	on := func(day int) time.Time { return time.Date(2030, 1, 1+day, 0, 0, 0, 0, time.UTC) }
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	other, own, bundle := t.TempDir(), t.TempDir(), t.TempDir()+"/ca.crt"
	var both []byte
	for _, dir := range []string{other, own} {
		_, errMake := certs.MakeCA(certs.CAOptions{Dir: dir, Now: on(0)})
		text, err := os.ReadFile(dir + "/ca.crt")
		both = append(both, text...)
		check(errMake, err, os.WriteFile(bundle, both, 0o600))
	}
	roots, err := tlsfiles.ReadCAs(bundle)
	check(err)
	for name, test := range map[string]struct {
		issuer                 string
		issued, clock, validOn int
		renewed, fails         bool
	}{
		"not due":              {own, 0, 200, 200, false, false},
		"due":                  {own, 0, 300, 600, true, false},
		"expired":              {own, 0, 900, 900, true, false},
		"clock ahead":          {own, 0, 2000, 1, true, false},
		"clock behind":         {own, 900, 1, 1200, true, false},
		"issued in the future": {own, 900, 1, 1, true, false},
		"clock after the CA":   {own, 0, 9000, 1, false, true},
		"clock before the CA":  {own, 0, -9000, 1, false, true},
		"ends with the CA":     {own, 3600, 3610, 3610, false, false},
		"another CA":           {other, 0, 300, 300, false, true},
	} {
		ca, err := certs.OpenCA(test.issuer, on(0))
		check(err)
		files, err := ca.Issue(certs.NodeOptions{Dir: t.TempDir(), ID: "n", Hosts: []string{"10.0.0.1"}, Now: on(test.issued)})
		check(err)
		for _, want := range []bool{test.renewed, false} {
			if got, err := certs.Renew(files.Certificate, bundle, own+"/ca.key", on(test.clock)); got != want || (err != nil) != test.fails {
				t.Errorf("%s: renewed %t, want %t; error %v", name, got, want, err)
			}
		}
		pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
		check(err)
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: "10.0.0.1", CurrentTime: on(test.validOn)}); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestRenewalAddsHosts(t *testing.T) {
	t.Parallel()
	dir, now := t.TempDir(), time.Now()
	_, errMake := certs.MakeCA(certs.CAOptions{Dir: dir, Now: now})
	ca, err := certs.OpenCA(dir, now)
	if err != nil {
		t.Fatal(errMake, err)
	}
	files, err := ca.Issue(certs.NodeOptions{Dir: dir, ID: "n", Hosts: []string{"10.0.0.1"}, Now: now})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []bool{true, false} {
		if got, err := certs.Renew(files.Certificate, dir+"/ca.crt", dir+"/ca.key", now, "new.example.com", "", "10.0.0.20"); got != want || err != nil {
			t.Errorf("renewed %t, want %t; error %v", got, want, err)
		}
	}
	pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"10.0.0.1", "new.example.com", "10.0.0.20"} {
		if err := pair.Leaf.VerifyHostname(host); err != nil {
			t.Error(err)
		}
	}
}
