package check

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz/authn/oidc"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

// Change runs only the checks that concern the changed settings. For example, an outage of the store does not block a
// change of single sign-on.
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
		if err := checkProxyPair(cfg); err != nil {
			found = append(found, Finding{Subject: "proxy-cert", Problem: err.Error()})
		}
	}
	for _, f := range GroupMaps(cfg) {
		if concerns(f.Subject) {
			found = append(found, f)
		}
	}
	return found
}

func providerClient(c config.OIDC) (*oidc.Client, error) {
	if c.CAFile == "" {
		return oidc.NewClient(nil), nil
	}
	caPool, err := tlsfiles.ReadCAs(c.CAFile)
	if err != nil {
		return nil, err
	}
	return oidc.NewClient(caPool), nil
}

// SignIn asks the first issuer whether it accepts the console's client ID and secret; see oidc.SignIn.CheckClient.
func SignIn(ctx context.Context, c config.OIDC) error {
	client, err := providerClient(c)
	if err != nil {
		return err
	}
	signIn := &oidc.SignIn{Issuer: c.Issuers[0], ClientID: c.ClientID, ClientSecret: c.ClientSecret, Client: client}
	return signIn.CheckClient(ctx)
}

func checkIssuers(ctx context.Context, c config.OIDC) (found []Finding) {
	client, err := providerClient(c)
	if err != nil {
		return []Finding{{Subject: "oidc-ca", Problem: err.Error()}}
	}
	for _, issuer := range c.Issuers {
		if err := oidc.CheckIssuer(ctx, client, issuer); err != nil {
			found = append(found, Finding{Subject: "oidc-issuer " + issuer, Problem: err.Error(), Fix: "check the URL; for a private CA, also set oidc-ca"})
		}
	}
	return found
}

func checkProxyPair(cfg *config.Config) error {
	if cfg.Proxy.Name == "" {
		return errors.New("it has no effect without the HAProxy of floeberg init: use tls-cert in the configuration file")
	}
	_, _, err := proxy.Machine{}.ReadPair(cfg)
	return err
}
