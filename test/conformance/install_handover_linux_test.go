//go:build long_outages

package conformance_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/network"
)

// TestInstallHandsOverWithoutResets lets systemd stop keepalived in each way. Its clients open a connection for each request and repeat
// nothing, as Spark's signer and a shared Trino do. Most are so far away that some are always within a handshake.
func TestInstallHandsOverWithoutResets(t *testing.T) {
	s := newInstallation(t)
	s.install()
	for host := range s.machines {
		s.network.Between(workstation, host, network.Link{Delay: 10 * time.Millisecond})
	}
	for _, command := range []string{"systemctl restart keepalived", "systemctl restart haproxy"} {
		holder := s.awaitHolder(nobody)
		s.expectResponsesDuring(command, func() {
			s.machines[holder].Run(command)
			s.awaitHolder(nobody)
		})
		s.awaitNodes()
	}
	holder := s.awaitHolder(nobody)
	s.expectResponsesDuring("reboot", s.machines[holder].BeginReboot)
}

// TestInstallCommandsOutlastASlowHandover has the slowest handover: VRRP 2, low priorities, and a client that repeats its connection
// attempt after one and three seconds, as Linux does before 6.5.
func TestInstallCommandsOutlastASlowHandover(t *testing.T) {
	s := newInstallation(t)
	s.install()
	s.paste("f=/proc/sys/net/ipv4/tcp_syn_linear_timeouts; [ ! -e $f ] || echo 0 >$f")
	for host, m := range s.machines {
		m.Run(fmt.Sprintf(`sed -i '/^ *version 3/d; /advert_int/d; s/^ *priority .*/priority %d/' /etc/keepalived/keepalived.conf
systemctl stop keepalived`, 10+20*host))
	}
	for _, m := range s.machines {
		m.Run("systemctl start keepalived")
	}
	holder := s.machines[s.awaitHolder(nobody)]
	s.awaitNodes()

	s.paste("touch commands-run")
	var commands sync.WaitGroup
	defer commands.Wait()
	defer func() { s.check(os.Remove(s.at("home/commands-run"))) }()
	commands.Go(func() {
		if printed, err := s.try("while [ -e commands-run ]; do floeberg namespace list >commands-began; done"); err != nil {
			t.Errorf("a command failed: %v\n%s", err, printed)
		}
	})
	await.Success(t, "the first command", func() error { _, err := os.Stat(s.at("home/commands-began")); return err })
	holder.Run("systemctl stop keepalived")
}

// expectResponsesDuring sends requests to both ports of the virtual IP before, during and after an act. None may fail.
// They come from the workstation, and from the holder itself.
func (s *installation) expectResponsesDuring(name string, act func()) {
	s.t.Helper()
	cas := s.read(s.at("home/ca.crt"))
	sending, stop := context.WithCancel(s.t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	responses := make([]atomic.Int64, 8)
	slowest := make([]time.Duration, len(responses))
	holder := s.awaitHolder(nobody)
	for i := range responses {
		from := workstation
		if i < 2 {
			from = holder
		}
		address := net.JoinHostPort(virtualIP, []string{"443", "8184"}[i%2])
		transport := &http.Transport{DisableKeepAlives: true}
		s.route(transport, cas, from, address)
		c := &http.Client{Timeout: await.Timeout, Transport: transport}
		clients.Go(func() {
			for sending.Err() == nil {
				began := time.Now()
				if err := getHealth(s.t.Context(), c); err != nil {
					s.t.Errorf("%s: a request from host %d to %s failed: %v", name, from, address, err)
				}
				slowest[i] = max(slowest[i], time.Since(began).Round(time.Millisecond))
				responses[i].Add(1)
			}
		})
	}
	awaitResponses := func() {
		for i := range responses {
			goal := responses[i].Load() + 3
			await.True(s.t, "each client to get responses", func() bool { return responses[i].Load() >= goal })
		}
	}
	awaitResponses()
	act()
	awaitResponses()
	stop()
	clients.Wait()
	s.t.Logf("%s: the slowest request of each client took %v", name, slowest)
}

func getHealth(ctx context.Context, c *http.Client) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+catalogName+"/health", nil)
	if err != nil {
		return err
	}
	response, err := c.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("status %s", response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}
