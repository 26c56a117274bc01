package proxy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/config"
)

const (
	// staleReadsSocket is the address of the frontend stale_reads_switch in haproxy.cfg.
	staleReadsSocket = "/run/haproxy-floeberg.sock"
	// virtualIPTimeout limits the wait for keepalived to claim the virtual IP. keepalived first runs two health checks, and then
	// waits in case another machine holds the address. The timeout is long enough for both, even on a busy machine.
	virtualIPTimeout = 30 * time.Second
)

// ErrHasQuorum refuses stale reads while HAProxy reaches a ready node.
var ErrHasQuorum = errors.New("stale reads stay off, because HAProxy reaches a ready node: if the quorum was lost just now, retry in ten seconds")

// EnableStaleReads makes HAProxy serve reads from this machine's node, even though that node is not ready. Stale reads end as soon as some
// node is ready. It returns the time of the last change that the node has, or nil if the node does not report it.
func (m Machine) EnableStaleReads(ctx context.Context, cfg *config.Config) (lastChange *time.Time, err error) {
	if ip := cfg.Proxy.VirtualIP; ip != "" && !hasAddress(ip) && m.Responds(ctx, ip) {
		return nil, fmt.Errorf("another machine serves the virtual IP %s, so it has a quorum or serves stale reads: check with floeberg cluster status", ip)
	}
	var ready struct {
		LastChange *time.Time `json:"last_change"`
	}
	err = m.switchStaleReads(ctx, "on", &ready)
	return ready.LastChange, err
}

// DisableStaleReads ends stale reads. It also succeeds if they are off.
func (m Machine) DisableStaleReads(ctx context.Context) error {
	return m.switchStaleReads(ctx, "off", new(struct{}))
}

// switchStaleReads sets HAProxy's switch, and decodes the node's response into ready.
func (m Machine) switchStaleReads(ctx context.Context, position string, ready any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/"+position, nil)
	if err != nil {
		return err
	}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return m.dial(ctx, "unix", staleReadsSocket)
	}
	response, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(request)
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w: run the command as root", err)
	}
	if err != nil {
		return fmt.Errorf("HAProxy is stopped, or its configuration lacks stale reads (%w): run floeberg proxy update; "+
			"if you maintain %s yourself, copy it from /usr/share/floeberg again, and set OWN_NODE in it", err, HAProxyFile)
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		_ = json.NewDecoder(response.Body).Decode(ready) // the switch is set, whatever the body is
		return nil
	case http.StatusConflict:
		return ErrHasQuorum
	}
	var refusal struct{ Error struct{ Message string } }
	if err := json.NewDecoder(response.Body).Decode(&refusal); err != nil { // HAProxy's own error page
		return fmt.Errorf("this machine's node can't serve stale reads, because it does not respond (%s): run systemctl start floeberg", response.Status)
	}
	return fmt.Errorf("this machine's node can't serve stale reads (%s): restore the quorum, or recover the cluster (docs/operations.md)", refusal.Error.Message)
}

// AwaitVirtualIP waits until this machine holds the virtual IP, if one is configured.
func AwaitVirtualIP(ctx context.Context, cfg *config.Config) error {
	ctx, cancel := context.WithTimeout(ctx, virtualIPTimeout)
	defer cancel()
	ip := cfg.Proxy.VirtualIP
	for ip != "" && !hasAddress(ip) {
		if !backoff.Sleep(ctx, 200*time.Millisecond) {
			return fmt.Errorf("this machine has not taken the virtual IP %s: run systemctl start keepalived, and see journalctl -u keepalived", ip)
		}
	}
	return nil
}
