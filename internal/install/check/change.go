package check

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/authz/authn/oidc"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/config"
)

// Change makes the checks that concern some changed settings. So an outage of the store prevents no change of the sign-on.
func Change(ctx context.Context, cfg *config.Config, changed []string) (found []Finding) {
	concerns := func(prefixes ...string) bool {
		return slices.ContainsFunc(changed, func(name string) bool {
			return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
		})
	}
	if concerns("s3-", "gcs-", "azure-", "backup-store") {
		found = Online(ctx, cfg)
	}
	if concerns("backup-store") && cfg.SnapshotStore == "" {
		found = append(found, Finding{Subject: "backup-store", Problem: "without it, the cluster writes no more backups", Warning: true})
	}
	if concerns("oidc-issuer", "oidc-ca") {
		found = append(found, checkIssuers(ctx, cfg.OIDC)...)
	}
	if concerns("proxy-") && cfg.Proxy.Cert != "" {
		if err := checkProxyPair(cfg.Proxy); err != nil {
			found = append(found, Finding{Subject: "proxy-cert", Problem: err.Error()})
		}
	}
	return found
}

func checkIssuers(ctx context.Context, c config.OIDC) (found []Finding) {
	client := oidc.NewClient(nil)
	if c.CAFile != "" {
		authorities, err := tlsfiles.ReadAuthorities(c.CAFile)
		if err != nil {
			return []Finding{{Subject: "oidc-ca", Problem: err.Error()}}
		}
		client.Trust(authorities)
	}
	for _, issuer := range c.Issuers {
		if err := oidc.CheckIssuer(ctx, client, issuer); err != nil {
			found = append(found, Finding{Subject: "oidc-issuer " + issuer, Problem: err.Error(), Fix: "check the URL; for a private CA, also set oidc-ca"})
		}
	}
	return found
}

func checkProxyPair(c config.Proxy) error {
	if c.Name == "" {
		return fmt.Errorf("it has no effect without the HAProxy of floeberg init: use tls-cert in the configuration file")
	}
	cert, err := os.ReadFile(c.Cert)
	if err != nil {
		return err
	}
	key, err := os.ReadFile(c.Key)
	if err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return fmt.Errorf("expected a certificate and its unencrypted key, both in PEM: %w", err)
	}
	if time.Now().After(pair.Leaf.NotAfter) {
		return fmt.Errorf("it expired on %s", pair.Leaf.NotAfter.Format(time.DateOnly))
	}
	return pair.Leaf.VerifyHostname(c.Name)
}
