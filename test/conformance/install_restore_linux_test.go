//go:build engines || long_install

package conformance_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/machine"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// asAdmin is a script prefix that loads the admin's environment on the first machine.
const asAdmin = ". /etc/floeberg/admin.env; "

// TestInstallRestoresAfterAbandonedAttempts restores a cluster to two points in time, and then to its latest state. Each restore runs on a new
// machine.
func TestInstallRestoresAfterAbandonedAttempts(t *testing.T) {
	long.Only(t)
	t.Parallel()
	store := minioserver.Start(t, "lake", "lake-backups")
	s := newInstallationOn(t, store.Endpoint, store.AccessKey, store.SecretKey)
	m := s.startMachine(0)
	s.uploadInput(m)
	m.Run(s.initCommand(storeCAFlag))
	production := regexp.MustCompile(`(?m)^cluster +(\S+)`).FindStringSubmatch(m.Run(asAdmin + "floeberg cluster status"))[1]
	// Shorten the archive interval, because each restore waits for three intervals.
	m.Run(asAdmin + "floeberg config set log-archive-interval=1s; floeberg cluster recovery-file --out " + recoveryFile)
	s.write(recoveryFile, s.read(m.Path("/root/"+recoveryFile)))
	m.Run(asAdmin + `floeberg namespace create a
curl -sS --fail --cacert /etc/floeberg/ca.crt -H "Authorization: Bearer $FLOEBERG_KEY" https://127.0.0.1:8181/v1/default/namespaces/a/tables \
	--json '{"name":"t","schema":{"type":"struct","fields":[{"id":1,"name":"id","type":"long","required":false}]}}'`)

	commit := func(name string) (after string) {
		m.Run(asAdmin + "floeberg table update a.t --property " + name + "=yes")
		return time.Now().UTC().Format(time.RFC3339Nano)
	}
	discard := func() {
		s.awaitArchive()
		s.lose(0)
		m = s.startMachine(0)
		m.Upload(s.at(recoveryFile))
	}
	const command = "floeberg init --yes --restore " + recoveryFile
	restore := func(flags, want string) string {
		t.Helper()
		printed := s.follow(m.Run, manual.Block{Text: command + flags + " 2>&1"})
		shown := m.Run(asAdmin + "floeberg table show a.t --output json")
		if got := strings.Join(regexp.MustCompile(`commit\d`).FindAllString(shown, -1), " "); got != want {
			t.Fatalf("the restore with %q has %q, want %q", flags, got, want)
		}
		return printed
	}
	first := commit("commit1")
	m.Run(asAdmin + "floeberg config set token-lifetime=2h")
	second := commit("commit2")
	commit("commit3")

	discard()
	if printed := restore(" --to-time "+first, "commit1"); !strings.Contains(printed, "changes of token-lifetime\n") {
		t.Error("the restore does not name the setting that went back")
	}
	commit("commit9")

	discard()
	s.expectRefusal(m, command, "--cluster-id "+production)
	s.expectRefusal(m, command+" --drill", "--cluster-id "+production)
	if _, err := m.Try(command + " --to-time 2020-01-01T00:00:00Z"); err == nil {
		t.Fatal("a time before the oldest backup was restored")
	}
	if _, err := m.Try(command); err == nil {
		t.Fatal("the latest state was restored from the source of an earlier time")
	}
	restore(" --to-time "+second, "commit1 commit2")

	discard()
	restore(" --cluster-id "+production, "commit1 commit2 commit3")

	if long.Size(false, true) {
		m.Run(asAdmin + "floeberg cluster activate --yes")
		commit("commit4")
		discard()
		restore("", "commit1 commit2 commit3 commit4")
		discard()
		if printed := restore(" --cluster-id "+production, "commit1 commit2 commit3"); !strings.Contains(printed, "will lack all changes") {
			t.Error("the restore of a replaced cluster does not warn")
		}
	}
	s.checkJournalInBundle(m)
}

// checkJournalInBundle kills the only node. The debug bundle must contain the logs, whether or not the node is running.
func (s *installation) checkJournalInBundle(m *machine.Machine) {
	s.t.Helper()
	const read = "; tar -xzOf bundle.tgz --wildcards '*/journal-*'; rm bundle.tgz"
	m.Run("curl -sS --cacert /etc/floeberg/ca.crt 'https://" + catalogName + "/ui/sign-in/return?code=confidential'")
	s.poll("HAProxy's log", func() error { _, err := m.Try("journalctl --unit haproxy | grep confidential"); return err })
	running := m.Run(asAdmin + "floeberg debug bundle --out bundle.tgz" + read)
	m.Run("systemctl kill --signal KILL floeberg; systemctl stop floeberg")
	stopped := m.Run(asAdmin + "if floeberg debug bundle --out bundle.tgz; then exit 1; fi" + read)
	for _, logs := range []string{running, stopped} {
		for text, want := range map[string]bool{"restore finished": true, "/ui/sign-in/return": true, "Keepalived": true, "confidential": false} {
			if strings.Contains(logs, text) != want {
				s.t.Errorf("the bundle has %q: %t, want %t", text, !want, want)
			}
		}
		if apiKey.MatchString(logs) {
			s.t.Error("the bundle has an API key")
		}
	}
}
