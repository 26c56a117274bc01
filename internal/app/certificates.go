package app

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/certs"
)

// startRenewal renews the node's certificates now and while it runs. The listeners notice the new files.
func (a *App) startRenewal(context.Context) error {
	c := a.config
	if c.ClusterCAKey == "" {
		return nil
	}
	for _, path := range slices.Compact([]string{c.ClusterTLS.Cert, c.TLS.Cert}) {
		if path == "" {
			continue
		}
		var hosts []string
		if path == c.TLS.Cert {
			hosts = []string{c.Proxy.Name, c.Proxy.VirtualIP}
		}
		a.everySecond("renewing the certificate", func() error {
			renewed, err := certs.Renew(path, c.ClusterTLS.CA, c.ClusterCAKey, time.Now(), hosts...)
			if renewed {
				a.logger.Info("certificate renewed", "file", path)
			}
			if errors.Is(err, certs.ErrOtherIssuer) && path != c.ClusterTLS.Cert {
				return nil // a company's certificate for HTTPS
			}
			return err
		})
	}
	return nil
}

// watchOtherCertificates returns a source of the certificates of the proxy and of Trino.
func (a *App) watchOtherCertificates() func() []cluster.Certificate {
	proxy := a.watchProxyCertificate()
	return func() (out []cluster.Certificate) {
		if proxy != nil {
			out = append(out, proxy()...)
		}
		if at, ok := a.trinoCert.Expiry(); ok {
			out = append(out, cluster.Certificate{Use: cluster.CertificateTrino, Expires: at})
		}
		return out
	}
}

// watchProxyCertificate returns a function that reports the certificate in proxy-cert without waiting for the disk. It returns
// nil if no proxy is configured.
func (a *App) watchProxyCertificate() func() []cluster.Certificate {
	if a.config.Proxy.Cert == "" && a.config.Proxy.Name == "" {
		return nil
	}
	var latest atomic.Pointer[[]cluster.Certificate]
	latest.Store(new([]cluster.Certificate))
	a.everySecond("reading proxy-cert", func() error {
		file := a.effectiveConfig().Proxy.Cert
		if file == "" {
			latest.Store(new([]cluster.Certificate))
			return nil
		}
		chain, err := certs.Describe(file, time.Now())
		if err == nil {
			latest.Store(&[]cluster.Certificate{{Use: cluster.CertificateProxy, Subject: chain[0].Subject, Expires: chain[0].NotAfter}})
		}
		return err
	})
	return func() []cluster.Certificate { return *latest.Load() }
}
