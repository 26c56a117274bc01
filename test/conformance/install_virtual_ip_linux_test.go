//go:build long_settings

package conformance_test

import (
	"fmt"
	"strings"
	"testing"
)

// TestInstallChangesTheVirtualIP changes the virtual IP as docs/nodes.md describes. The old and the new address must both work while the DNS
// record changes.
func TestInstallChangesTheVirtualIP(t *testing.T) {
	t.Parallel()
	const newIP = "10.0.0.20"
	s := newInstallation(t)
	s.install()
	holder := s.awaitHolder(nobody)
	change := func(host int) {
		m := s.machines[host%3]
		m.Run(fmt.Sprintf("sed -i '/^virtual-ip/s/%s/%s/' /etc/floeberg/floeberg.toml; systemctl restart floeberg", virtualIP, newIP))
		s.poll("the proxies to follow", func() error {
			_, err := m.Try("grep -F " + newIP + ` /etc/keepalived/keepalived.conf; [ "$(systemctl is-active floeberg-proxy.service)" = inactive ]`)
			return err
		})
	}
	call := func(ip string) error {
		_, err := s.try(fmt.Sprintf("curl -sS --fail --cacert ca.crt --resolve %[1]s:443:%s https://%[1]s/health", catalogName, ip))
		return err
	}

	change(holder + 1)
	s.poll("the new address", func() error { return call(newIP) })
	s.check(call(virtualIP))
	s.writeRow("both addresses work")

	s.write("hosts", strings.Replace(s.read(s.at("hosts")), virtualIP, newIP, 1))
	for _, host := range []int{holder + 2, holder} {
		change(host)
		s.check(call(newIP))
	}
	s.awaitNodes()
	s.writeRow("only the new address works")
}
