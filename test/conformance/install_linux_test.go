//go:build engines

package conformance_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/machine"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// The flags that docs/install.md gives for a company's CA.
const (
	storeCAFlag      = "--store-ca company-ca.crt"
	certificateFlags = "--tls-cert catalog.crt --tls-key catalog.key"
)

var apiKey = regexp.MustCompile(`fb_[\w-]{16,}`)

// TestInstall follows the manual from three empty machines to a cluster, replaces one machine, and then loses all
// machines. One PyIceberg process with one key and one CA writes and reads throughout.
func TestInstall(t *testing.T) {
	t.Parallel()
	s := newInstallation(t)
	if *siteDir != "" {
		s.serveByHand(*siteDir)
		return
	}
	first := s.machines[0]
	s.uploadInput(first)
	s.expectRefusal(first, s.initCommand(), "--store-ca")
	s.expectRefusal(first, strings.Replace(s.initCommand(storeCAFlag), "s3://lake/", "s3://laek/", 1), "\nerror: s3://laek/")

	join := s.install()
	s.writeRow("all machines run")
	s.awaitNoAlarm()
	s.checkAuditedAddress()
	for _, m := range s.machines {
		m.Run("grep -x '    version 3' /etc/keepalived/keepalived.conf")
	}
	if printed := first.Run(". /etc/floeberg/admin.env; floeberg table head first.pyiceberg"); !strings.Contains(printed, "all machines run") {
		t.Errorf("the preview lacks the row:\n%s", printed)
	}
	if printed := s.machines[1].Run("floeberg config check --online"); strings.Contains(printed, "warning") {
		t.Errorf("the check of a running node prints:\n%s", printed)
	}
	s.expectNoChange(first, func() { first.Run(s.initCommand(storeCAFlag)) })
	s.expectNoChange(s.machines[1], func() { s.machines[1].Run(join) })

	for _, host := range s.hosts() {
		s.network.Isolate(host)
		s.awaitHolder(host)
		s.awaitLeader()
		s.writeRow(fmt.Sprintf("host %d is cut off", host))
		s.network.Heal()
		s.awaitNodes()
	}

	s.replaceFirstMachine()
	s.writeRow("the new machine serves")

	s.restoreOn(4, 5, 1)
	s.writeRow("all machines were lost")
}

// initCommand returns the command of docs/install.md, with more flags from that page.
func (s *installation) initCommand(flags ...string) string {
	s.t.Helper()
	command := strings.TrimSpace(s.step("install.md", "floeberg init").Text)
	for _, flag := range flags {
		if !strings.Contains(manual.Page(s.t, "install.md"), "`"+flag+"`") {
			s.t.Fatalf("docs/install.md does not have %s", flag)
		}
		command += " " + flag
	}
	return command
}

// joinCommand returns the join command from docs/install.md, and fills in a real token. It takes the token from the given output of an earlier
// command.
func (s *installation) joinCommand(printed string) string {
	s.t.Helper()
	found := regexp.MustCompile(`(?m)^\s*floeberg join (\S+)$`).FindStringSubmatch(printed)
	if found == nil {
		s.t.Fatalf("the output has no join command:\n%s", printed)
	}
	return strings.Replace(s.step("install.md", "floeberg join").Text, "TOKEN", found[1], 1)
}

// install follows docs/install.md, configures the workstation for an admin, and starts PyIceberg. It returns the join
// command.
func (s *installation) install(flags ...string) (join string) {
	s.t.Helper()
	first := s.machines[0]
	s.uploadInput(first)
	join = s.joinCommand(s.follow(first.Run, manual.Block{Text: s.initCommand(append(flags, storeCAFlag)...)}))
	s.follow(s.machines[1].Run, manual.Block{Text: join})
	s.follow(s.machines[2].Run, manual.Block{Text: join[:60] + " " + join[60:]}) // with a stray space, as if pasted from a wrapped line
	s.write(recoveryFile, s.read(first.Path("/root/"+recoveryFile)))
	s.key = apiKey.FindString(s.follow(first.Run, s.step("install.md", "key create")))
	s.follow(s.machines[1].Run, manual.Block{
		Text:   "export FLOEBERG_KEY=" + s.key + "; . /etc/floeberg/admin.env; floeberg connect duckdb",
		Prints: "…ENDPOINT 'https://" + catalogName + "'…\n",
	})

	// Adapt the manual's commands: the workstation already has PyIceberg installed, and it has no SSH client.
	own := strings.NewReplacer("python3 -m venv", "test -d", "scp root@10.0.0.1:", "cp "+first.Path(""), "fb_…", s.key)
	for _, b := range manual.Blocks(s.t, "install.md", "## Write and read a row") {
		b.Text = own.Replace(b.Text)
		s.follow(s.paste, b)
	}
	s.paste("export FLOEBERG_ADDR=https://" + catalogName + " FLOEBERG_KEY=" + apiKey.FindString(s.read(first.Path("/etc/floeberg/admin.env"))))
	s.follow(s.paste, manual.Block{Text: "floeberg warehouse show default", Prints: "clients get …credentials…\npurge delay 7d\nmaintenance off…\n"})
	s.writers["pyiceberg"] = s.startWriter("pyiceberg", environment(s.t, "pyiceberg"), s.connect("pyiceberg").Text)
	return join
}

// expectNoChange checks that an action leaves a machine's configuration and temporary files as they are, and starts no node.
func (s *installation) expectNoChange(m *machine.Machine, action func()) {
	s.t.Helper()
	const list = `find /etc/{floeberg,haproxy,keepalived,systemd/system} /root /tmp -name 'systemd-private-*' -prune -o \
	-printf '%p %u %m\n' -type f -exec md5sum {} + | sort
find /var/lib/floeberg -maxdepth 0 -empty
systemctl show --property MainPID floeberg`
	before := m.Run(list)
	action()
	if diff := cmp.Diff(before, m.Run(list)); diff != "" {
		s.t.Fatalf("%s has changed (-before +after):\n%s", m.Name, diff)
	}
}

// expectRefusal checks that a command fails, names the reason, and leaves nothing behind.
func (s *installation) expectRefusal(m *machine.Machine, command, reason string) {
	s.t.Helper()
	s.expectNoChange(m, func() {
		printed, err := m.Try(command)
		s.t.Logf("%s\n%s", command, printed)
		if err == nil || !strings.Contains(printed, reason) {
			s.t.Fatalf("want a refusal with %q, got the error %v", reason, err)
		}
	})
}

// checkBadTokens tries to join an empty machine with an altered, a revoked and an expired token.
func (s *installation) checkBadTokens(m *machine.Machine) {
	s.t.Helper()
	expired := s.joinCommand(s.paste("floeberg cluster token --ttl 1s"))
	join := s.joinCommand(s.paste(s.step("nodes.md", "cluster token").Text))
	altered := []byte(join)
	if at := len(altered) - 10; altered[at] == 'a' {
		altered[at] = 'b'
	} else {
		altered[at] = 'a'
	}
	s.expectRefusal(m, string(altered), "token")
	s.expectRefusal(m, strings.TrimSpace(join)+" --node-id node2", "node2")
	s.poll("the token to expire", func() error {
		if _, err := m.Try(strings.TrimSpace(expired) + " --dry-run"); err == nil {
			return errors.New("it is valid")
		}
		return nil
	})
	s.expectRefusal(m, expired, "expired")
	s.paste(`floeberg cluster token list --output json | jq -r '.. | .id? // empty' | xargs -n 1 floeberg cluster token revoke`)
	s.expectRefusal(m, join, "revoked")
}

// replaceFirstMachine follows docs/nodes.md with a machine at a new address, and moves the virtual IP there.
func (s *installation) replaceFirstMachine() {
	s.t.Helper()
	const host = 3
	m := s.startMachine(host)
	s.checkBadTokens(m)
	s.lose(0)
	s.awaitHolder(nobody)
	s.awaitLeader()
	s.follow(m.Run, manual.Block{Text: s.joinCommand(s.follow(s.paste, s.step("nodes.md", "cluster remove")))})
	s.awaitNodes()
	for _, other := range []int{1, 2} {
		s.poll("the proxies to follow the members", func() error {
			_, err := s.machines[other].Try(`for file in /etc/haproxy/haproxy.cfg /etc/keepalived/keepalived.conf; do
	grep -wF 10.0.0.4 $file
	if grep -wF 10.0.0.1 $file; then exit 1; fi
done
[ "$(systemctl is-active floeberg-proxy.service)" = inactive ]`)
			return err
		})
		s.machines[other].Run("systemctl stop keepalived")
	}
	if holder := s.awaitHolder(nobody); holder != host {
		s.t.Fatalf("host %d has the virtual IP without keepalived", holder)
	}
	s.awaitLeader()
}

// awaitLeader waits until a read through the virtual IP succeeds, which shows that the cluster has a leader.
func (s *installation) awaitLeader() {
	s.t.Helper()
	s.poll("a read through the virtual IP", func() error { _, err := s.try("floeberg table show first.floes"); return err })
}

// awaitArchive waits until the backup store has all commits. It creates no backup, because the manual has no such step.
func (s *installation) awaitArchive() {
	s.t.Helper()
	s.poll("the log archive", func() error {
		var metrics string
		for _, m := range s.machines {
			metrics += m.Run("curl --silent --fail --cacert /etc/floeberg/ca.crt https://127.0.0.1:8181/metrics")
		}
		pending := regexp.MustCompile(`(?m)^floeberg_log_archive_pending .*`).FindAllString(metrics, -1)
		if len(pending) == 0 || strings.ContainsAny(fmt.Sprint(pending), "123456789") {
			return fmt.Errorf("the nodes report %q", pending)
		}
		return nil
	})
}

// restoreOn destroys all machines, and follows docs/backup.md on three new machines. The second and third machine join at the same time.
func (s *installation) restoreOn(hosts ...int) {
	s.t.Helper()
	s.awaitArchive()
	s.lose(s.hosts()...)
	first := s.startMachine(hosts[0])
	first.Upload(s.at(recoveryFile))
	others := []*machine.Machine{s.startMachine(hosts[1]), s.startMachine(hosts[2])}
	steps := manual.Blocks(s.t, "backup.md", "## After the loss of all machines")
	join := s.joinCommand(s.follow(first.Run, steps[0]))
	var joins sync.WaitGroup
	errs := make([]error, len(others))
	for i, m := range others {
		joins.Go(func() { _, errs[i] = m.Try(join) })
	}
	joins.Wait()
	s.check(errs...)
	s.awaitNodes()
	s.awaitHolder(nobody)
	s.follow(first.Run, steps[1])
	first.Run(asAdmin + "floeberg cluster activate --yes")
}

// checkCompanyCertificate checks that each machine serves clients that trust only the company's CA.
func (s *installation) checkCompanyCertificate() {
	s.t.Helper()
	for host := range s.machines {
		s.paste(fmt.Sprintf(`curl -sS --fail --cacert "$SITE/company-ca.crt" --resolve %[1]s:443:%s https://%[1]s/ready`, catalogName, s.network.Host(host).Address()))
	}
}
