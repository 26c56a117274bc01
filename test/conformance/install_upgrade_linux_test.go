//go:build long_outages

package conformance_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// TestInstallUpgrade installs the package of the last release, and upgrades it as docs/nodes.md says. Meanwhile, PyIceberg, DuckDB and Spark
// append through the virtual IP, and two more clients load, commit, create and drop. No request may fail.
func TestInstallUpgrade(t *testing.T) {
	store := minioserver.Start(t, "lake", "lake-backups")
	s := newInstallationOn(t, store.Endpoint, store.AccessKey, store.SecretKey)
	newPackage := s.deb
	s.deb = s.packRelease(cluster.LastRelease)
	for host := range 3 {
		s.startMachine(host)
	}
	s.install()
	s.awaitNodes()
	s.writers["duckdb"] = s.startWriter("duckdb", environment(t, "duckdb"), s.connect("duckdb").Text)
	s.writers["spark"] = s.startSpark()
	s.writeRow("before the upgrade")
	jobs := newAppendJobs(t, s.writers, s.rows)
	defer func() { t.Log("\n" + jobs.report) }()

	c := s.client()
	commits, err := load.New(t.Context(), c, load.Options{Pause: 50 * time.Millisecond})
	s.check(err)
	working, stop := context.WithCancel(t.Context())
	defer stop()
	commits.Go(working, c, 2)

	leader := s.leader()
	followers := slices.DeleteFunc(s.hosts(), func(host int) bool { return host == leader })
	for _, host := range append(followers, leader) {
		jobs.during("upgrade: "+s.role(host), noFailure, func() { s.upgradeMachine(host, newPackage) })
	}
	jobs.during("return to VRRP 2", noFailure, func() { s.switchVRRP(toVRRP2) })
	jobs.during("switch to VRRP 3", noFailure, func() { s.switchVRRP(toVRRP3) })
	stop()
	commits.Wait()

	report := commits.Report()
	t.Log(report)
	if len(report.Failed)+len(report.Wrong) > 0 {
		t.Errorf("requests have failed:\n%v\n%v", report.Failed, report.Wrong)
	}
	for _, job := range jobs.jobs {
		job.checkRows(t)
	}
	s.awaitNoAlarm()
	s.paste("floeberg cluster verify")
}

// packRelease builds the deb of a release from that release's own packaging files, and returns its path.
func (s *installation) packRelease(release cluster.Release) string {
	s.t.Helper()
	const script = `git -C ../.. archive "$1" deploy docs test/tools README.md CHANGELOG.md | tar -x -C "$3"
"$3/test/tools/deb.sh" "$2" "$3"`
	var stderr strings.Builder
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", script, "bash", release.Commit, release.MustBinary(s.t), s.t.TempDir())
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("%v: %s", err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

// upgradeMachine installs a package, and waits until the node and HAProxy's configuration are those of that package.
func (s *installation) upgradeMachine(host int, deb string) {
	s.t.Helper()
	m := s.machines[host]
	const runningProgram = `md5sum </proc/$(systemctl show --property MainPID --value floeberg)/exe`
	before := m.Run(runningProgram)
	m.Upload(deb)
	m.Run("dpkg --install " + filepath.Base(deb))
	s.awaitReady(host)
	if m.Run(runningProgram) == before {
		s.t.Fatalf("%s still runs the old program", m.Name)
	}

	s.poll("the end of the proxy update on "+m.Name, func() error {
		_, err := m.Try(`test ! -e /etc/floeberg/node/members.changed; test "$(systemctl is-active floeberg-proxy.service)" = inactive`)
		return err
	})
	// The upgrade has generated the new files by itself, so another update changes nothing.
	m.Run("md5sum /etc/haproxy/haproxy.cfg /etc/keepalived/keepalived.conf >sums; floeberg proxy update; md5sum --check sums")
}

func (s *installation) awaitReady(host int) {
	s.t.Helper()
	s.poll(s.machines[host].Name+" to be ready", func() error {
		_, err := s.try("floeberg cluster ready --addr " + s.network.Host(host).Address())
		return err
	})
}

// These scripts change the version of VRRP on one machine, and check keepalived's configuration.
const (
	toVRRP2 = `sed -i '/^vrrp-version/d' /etc/floeberg/floeberg.toml
floeberg proxy update
if grep '^ *version' /etc/keepalived/keepalived.conf; then exit 1; fi`
	toVRRP3 = `sed -i '/^\[proxy\]/a vrrp-version = 3' /etc/floeberg/floeberg.toml
floeberg proxy update
grep '^ *version 3' /etc/keepalived/keepalived.conf`
)

// switchVRRP takes the steps of docs/nodes.md, with a script for each machine. The virtual IP must stay where it is.
func (s *installation) switchVRRP(script string) {
	s.t.Helper()
	holder := s.awaitHolder(nobody)
	others := slices.DeleteFunc(s.hosts(), func(host int) bool { return host == holder })
	for _, host := range others {
		s.machines[host].Run("systemctl stop floeberg-proxy.path keepalived")
	}
	for _, host := range append([]int{holder}, others...) {
		s.machines[host].Run(script + "\nsystemctl is-active floeberg-proxy.path\nsystemctl restart floeberg")
		s.awaitReady(host)
	}
	s.awaitNodes()
	if now := s.awaitHolder(nobody); now != holder {
		s.t.Errorf("the virtual IP has moved from host %d to %d", holder, now)
	}
}
