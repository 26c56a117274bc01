package app_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/app/bootstrap"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
)

// awaitProblems waits until the status has a problem with each of the given codes. A code with the prefix "-" must be absent instead.
func (n *node) awaitProblems(t *testing.T, codes ...string) (status management.ClusterStatus) {
	t.Helper()
	await.Success(t, fmt.Sprintf("the problems %q", codes), func() error {
		status = management.ClusterStatus{}
		if err := json.Unmarshal([]byte(n.awaitResponse(t, "/management/v1/cluster", 200, "")), &status); err != nil {
			return err
		}
		for _, code := range codes {
			code, gone := strings.CutPrefix(code, "-")
			if slices.ContainsFunc(status.Problems, func(p management.HealthProblem) bool { return p.Code == code }) == gone {
				return fmt.Errorf("got %+v", status.Problems)
			}
		}
		return nil
	})
	return status
}

// restartWith starts the node again with some other settings.
func (n *node) restartWith(t *testing.T, changed flags) *node {
	t.Helper()
	set := maps.Clone(n.set)
	maps.Copy(set, changed)
	n.stop(t)
	return start(t, n.dir, set)
}

func TestProblemsOfBackups(t *testing.T) {
	t.Parallel()
	n := startReady(t, t.TempDir(), flags{"auth": "off"})
	n.awaitProblems(t, "no-backups")
	if ready := n.must(t, 200, "GET", "/ready", ""); strings.Contains(ready, "backups") {
		t.Errorf("anybody learns that there are no backups: %s", ready)
	}
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	t.Cleanup(refusing.Close)
	n = n.restartWith(t, flags{
		"backup-store": "s3://backups", "s3-endpoint": refusing.URL, "s3-region": "test", "s3-access-key-id": "key", "s3-secret-access-key": "secret", "s3-path-style": "true",
	})
	n.awaitProblems(t, "-no-backups", "backups-fail", "log-not-archived")
	n = n.restartWith(t, flags{"backup-store": t.TempDir()})
	n.awaitReady(t)
	n.awaitText(t, "/management/v1/cluster", `"problems":[]`)
}

func TestProblemsOfClusterSettings(t *testing.T) {
	t.Parallel()
	n := startReady(t, t.TempDir(), withSecretKey(t, nil))
	right := n.set
	n.changeConfig(t, 200, "", `{"set":{"token-lifetime":"2h"}}`)
	n.awaitConfig(t, 1, 1, "")
	n = n.restartWith(t, flags{"token-lifetime": "5h"})
	n.awaitProblems(t, "setting-overridden")

	n.stop(t)
	if err := os.RemoveAll(config.ClusterDirectory(n.dir)); err != nil {
		t.Fatal(err)
	}
	n = start(t, n.dir, withSecretKey(t, nil))
	n.awaitProblems(t, "secrets-locked", "settings-not-applied")
	n.awaitText(t, configPath, `"cannot_decrypt":true`)

	n = n.restartWith(t, right)
	n.awaitConfig(t, 1, 1, "")
	n.awaitProblems(t, "-secrets-locked", "-settings-not-applied", "-setting-overridden")
}

func TestProblemsOfTheAuditLog(t *testing.T) {
	t.Parallel()
	socket := filepath.Join(t.TempDir(), "log")
	n := startReady(t, t.TempDir(), flags{"auth": "off", "audit-log": "syslog+unix://" + socket})
	n.awaitProblems(t, "audit-log-fails")
	n.awaitText(t, "/management/v1/members", `"health":"healthy","degraded_by":"audit-log-fails"`)
	syslog, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer syslog.Close()
	n.awaitProblems(t, "-audit-log-fails")
	n.stop(t)
}

func TestProblemsOfAForeignCertificate(t *testing.T) {
	t.Parallel()
	dir, own := t.TempDir(), newTestCA(t)
	cfg := &config.Config{}
	cfg.Proxy.Name = "catalog.test"
	cfg.ClusterTLS.CA = filepath.Join(dir, "ca")
	cfg.TLS.Cert, cfg.TLS.Key = filepath.Join(dir, "cert"), filepath.Join(dir, "key")
	write(t, cfg.ClusterTLS.CA, own.pem)
	watch := &bootstrap.Watch{Setup: &bootstrap.Setup{Options: bootstrap.Options{Config: cfg}}}
	for _, ca := range []*testCA{newTestCA(t), own} {
		ca.issue(t, cfg.TLS.Cert, cfg.TLS.Key, "n1")
		got := fmt.Sprint(healthtest.Lines(t, watch.CertificateProblems))
		if strings.Contains(got, "certificate-wrong-ca: ") == (ca == own) {
			t.Errorf("signed by the cluster's CA: %t, got %s", ca == own, got)
		}
	}
}
