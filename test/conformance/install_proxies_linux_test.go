//go:build long_settings

package conformance_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/machine"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestInstallSecondDay changes and breaks the machines of a running cluster, and checks what the status says.
func TestInstallSecondDay(t *testing.T) {
	t.Parallel()
	s := newInstallation(t)
	first, second, third := s.machines[0], s.machines[1], s.machines[2]
	s.uploadInput(first)
	join := strings.TrimSpace(s.joinCommand(first.Run(s.initCommand(storeCAFlag))))
	s.joinWithOneID(join, second, third)
	s.paste(fmt.Sprintf("cp %s .; export SSL_CERT_FILE=$PWD/ca.crt FLOEBERG_ADDR=https://10.0.0.1:8181 FLOEBERG_KEY=%s",
		first.Path("/etc/floeberg/ca.crt"), apiKey.FindString(s.read(first.Path("/etc/floeberg/admin.env")))))
	healthy := func() {
		s.awaitStatus(`(?s)tolerance +1.*serving.*serving.*serving`, "WARNINGS.*(virtual IP|port 443|keepalived|proxy)")
	}
	healthy()
	s.paste("floeberg cluster ready --addr 10.0.0.2")

	t.Log("stopped proxies")
	second.Run("systemctl stop haproxy")
	third.Run("systemctl stop keepalived")
	s.awaitStatus(`(?s)tolerance +0.*WARNINGS.*HAProxy does not respond`, "no machine holds")
	first.Run("systemctl stop keepalived")
	s.awaitStatus(`(?s)no machine holds.*node1: keepalived is stopped`, "several")
	for _, m := range s.machines {
		m.Run("floeberg proxy update")
	}
	healthy()

	t.Log("a new certificate, with an edited haproxy.cfg")
	holder := s.awaitHolder(nobody)
	check := s.requestMeanwhile()
	second.Run(`printf '\nfrontend stats\n    bind 127.0.0.1:8404\n    stats enable\n' >>/etc/haproxy/haproxy.cfg`)
	if _, err := s.try(`floeberg config set proxy-cert=@"$SITE/s3.crt" proxy-key=@"$SITE/s3.key"`); err == nil || !strings.Contains(err.Error(), "not "+catalogName) {
		t.Errorf("a certificate for another name: %v", err)
	}
	s.paste(`floeberg config set --yes proxy-cert=@"$SITE/catalog.crt" proxy-key=@"$SITE/catalog.key"`)
	s.awaitStatus(`(?s)CN=catalog .*CN=catalog .*CN=catalog `, "WARNINGS.*(port 443|proxy)")
	s.checkCompanyCertificate()
	second.Run("grep 'frontend stats' /etc/haproxy/haproxy.cfg; rm /etc/haproxy/haproxy.cfg; floeberg proxy update")
	s.machines[holder].Run("for _ in 1 2 3 4 5; do systemctl reload haproxy keepalived; done")
	check()

	t.Log("a misplaced setting")
	third.Run(`cp /etc/floeberg/floeberg.toml good.toml; echo 'memory-mb = 4000' >>/etc/floeberg/floeberg.toml`)
	if _, err := third.Try("systemctl restart floeberg"); err == nil {
		t.Error("the restart succeeds")
	}
	s.follow(third.Run, manual.Block{Text: "systemctl status floeberg --lines 0 --full || true", Prints: "Status: …memory-mb…\n"})
	third.Run("cat good.toml >/etc/floeberg/floeberg.toml; systemctl restart floeberg")

	t.Log("the package is removed and installed")
	third.Upload(s.deb)
	third.Run(`[ -z "$(dpkg-query --show --showformat '${Conffiles}' floeberg)" ]
dpkg --remove floeberg; systemctl disable --now haproxy keepalived; dpkg --install floeberg_*.deb
` + join + `
for unit in floeberg floeberg-proxy.path haproxy keepalived; do systemctl is-enabled $unit; systemctl is-active $unit; done`)
	healthy()

	t.Log("a new virtual IP, and back")
	for _, move := range [][2]string{{virtualIP, "10.0.0.20"}, {"10.0.0.20", virtualIP}} {
		for _, m := range s.machines {
			m.Run(fmt.Sprintf(`sed -i 's/"%s"/"%s"/' /etc/floeberg/floeberg.toml; systemctl restart floeberg`, move[0], move[1]))
		}
		s.awaitStatus(`holds `+move[1], "WARNINGS.*(virtual IP|port 443)")
		s.poll("the old address to be free", func() error {
			for _, m := range s.machines {
				if strings.Contains(s.read(m.Path("/proc/1/net/fib_trie")), " "+move[0]+"\n") {
					return fmt.Errorf("%s holds it", m.Name)
				}
			}
			return nil
		})
		s.paste("floeberg cluster ready --addr " + move[1])
	}
	healthy()

	t.Log("a machine is removed while its node is stopped")
	id := regexp.MustCompile(`node-id = "(.*)"`).FindStringSubmatch(s.read(third.Path("/etc/floeberg/floeberg.toml")))[1]
	first.Run("systemctl stop keepalived")
	second.Run("systemctl stop keepalived")
	s.poll("the third machine to hold the virtual IP", func() error { _, err := third.Try("grep -w " + virtualIP + " /proc/net/fib_trie"); return err })
	first.Run("systemctl start keepalived")
	second.Run("systemctl start keepalived")
	third.Run("systemctl stop floeberg")
	s.awaitStatus(`\(unknown\) .* holds`, "no machine holds")
	s.paste("floeberg cluster remove --yes " + id)
	s.poll("the peers to forget the machine", func() error {
		_, err := first.Try("! grep -wF 10.0.0.3 /etc/keepalived/keepalived.conf")
		return err
	})
	s.awaitHolder(2)
}

// joinWithOneID joins two machines at once with the same node id. The cluster refuses one of the machines, which then joins with a different id.
func (s *installation) joinWithOneID(join string, machines ...*machine.Machine) {
	s.t.Helper()
	var joins sync.WaitGroup
	errs := make([]error, len(machines))
	for i, m := range machines {
		joins.Go(func() { _, errs[i] = m.Try(join + " --node-id twin") })
	}
	joins.Wait()
	for i, err := range errs {
		if err == nil {
			continue
		}
		if s.t.Log(err); !strings.Contains(err.Error(), "choose another with --node-id") {
			s.t.Fatal("the error does not name the id")
		}
		reset := regexp.MustCompile(`systemctl stop floeberg .*--yes`).FindString(err.Error()) // empty if the error suggests no reset
		s.follow(machines[i].Run, manual.Block{Text: reset + "\n" + join, Prints: "failure tolerance 1\n"})
	}
}

// awaitStatus waits until the output of "cluster status" matches the pattern in wanted, and does not match the pattern in unwanted.
func (s *installation) awaitStatus(wanted, unwanted string) {
	s.t.Helper()
	var printed string
	s.poll("a status with "+wanted, func() error {
		printed, _ = s.try("floeberg cluster status") // prints the status even if a node is down
		if !regexp.MustCompile(wanted).MatchString(printed) || regexp.MustCompile("(?s)"+unwanted).MatchString(printed) {
			return fmt.Errorf("got:\n%s", printed)
		}
		return nil
	})
	s.t.Log(printed)
}

// requestMeanwhile sends requests to the virtual IP without retries. The returned function stops them, and checks that
// none has failed.
func (s *installation) requestMeanwhile() (check func()) {
	const request = `cat ca.crt "$SITE/company-ca.crt" | curl -sS --fail-with-body --cacert /dev/stdin -H "Authorization: Bearer $FLOEBERG_KEY" https://` + catalogName + "/v1/default/namespaces"
	var requests sync.WaitGroup
	working, stop := context.WithCancel(s.t.Context())
	check = func() { stop(); requests.Wait() }
	s.t.Cleanup(check)
	requests.Go(func() {
		sent := 0
		for ; working.Err() == nil; sent++ {
			if out, err := s.command(request).CombinedOutput(); err != nil {
				s.t.Errorf("a request has failed: %v: %s", err, out)
			}
		}
		s.t.Logf("%d requests were sent", sent)
	})
	return check
}
