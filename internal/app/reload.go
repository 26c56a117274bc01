package app

import (
	"errors"
)

// reload applies the settings that can change while the node runs: the log level and the TLS files. It also reopens the audit log, for log
// rotation tools. If a new file is invalid, the previous settings or certificates stay in force.
func (a *App) reload() {
	a.audit.Reopen()
	if a.opts.Reload == nil {
		return
	}
	next, err := a.opts.Reload()
	if err != nil {
		a.logger.Error("reloading the settings failed; the old ones stay in force", "error", err)
		return
	}
	a.level.Set(next.LogLevel)
	err = errors.Join(a.http.ReloadCertificate(next.TLS), a.current.Load().reloadIssuers(next.OIDC.CAFile))
	if next.ClusterTLS.IsSet() {
		err = errors.Join(err, a.node.ReloadCertificates(next.ClusterTLS))
	}
	if err != nil {
		a.logger.Error("reloading TLS files failed; the old ones stay in force", "error", err)
		return
	}
	a.logger.Info("log level and TLS files reloaded; other settings need a restart", "log_level", next.LogLevel.String())
}

// reloadIssuers reads the CAs of identity providers again.
func (a *services) reloadIssuers(file string) error {
	if a.issuers == nil || file == "" {
		return nil
	}
	caPool, err := issuerCAs(file)
	a.metrics.CertificatesRead("oidc_ca", err == nil)
	if err != nil {
		return err
	}
	a.issuers.Trust(caPool)
	return nil
}
