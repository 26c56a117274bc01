package install

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/floeberg/floeberg/internal/install/bundle"
	"github.com/floeberg/floeberg/internal/install/join"
)

const (
	// LocalURL is the node on this machine.
	LocalURL = "https://127.0.0.1:" + httpPort

	pollInterval = 250 * time.Millisecond
	waitTimeout  = 90 * time.Second
	// takenInterval is the time between two calls of checkTaken. It is long because each call leaves an audit record.
	takenInterval = 10 * time.Second
)

// NodeURL returns the URL of this machine's node.
func (in *Installation) NodeURL() string { return in.Node.url() }

// Transport returns an HTTP transport that connects directly, without an HTTP proxy. The transport trusts only the cluster's CA and the
// certificate in the setting proxy-cert.
func Transport(b *bundle.Bundle) *http.Transport {
	roots := x509.NewCertPool()
	for _, setting := range []string{"cluster-ca", "proxy-cert"} {
		roots.AppendCertsFromPEM(b.Files[b.Settings[setting]])
	}
	return &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, DisableKeepAlives: true}
}

// get requests a path that needs no API key. The server's certificate must be valid for name, or for address if name is empty.
func (in *Installation) get(ctx context.Context, address, name, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+path, nil)
	if err != nil {
		return "", err
	}
	transport := Transport(in.Bundle)
	transport.TLSClientConfig.ServerName = name
	transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(in.Config.ClusterSettings().Values["proxy-cert"])) // a restored one
	response, err := (&http.Client{Transport: transport, Timeout: 3 * dialTimeout}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, 16<<20))
	if response.StatusCode != http.StatusOK {
		var refusal struct{ Error struct{ Message string } }
		_ = json.Unmarshal(body, &refusal) // the status is enough otherwise
		return "", errors.New(cmp.Or(refusal.Error.Message, response.Status))
	}
	return string(body), err
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// poll calls try until it succeeds, and returns its last error after the timeout.
func poll(ctx context.Context, timeout time.Duration, try func() error) error {
	for end := time.Now().Add(timeout); ; {
		if err := try(); err == nil || time.Now().After(end) {
			return err
		}
		if err := sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

func (in *Installation) awaitReady(ctx context.Context, host string) error {
	return poll(ctx, waitTimeout, func() error {
		_, err := in.get(ctx, net.JoinHostPort(host, proxyPort), in.Config.Proxy.Name, "/ready")
		return err
	})
}

func (in *Installation) awaitNode(ctx context.Context) error {
	var exited bool
	var taken error
	nextCheck := time.Now().Add(takenInterval)
	err := poll(ctx, waitTimeout, func() error {
		// The "member" parameter makes the check pass even if the node has left the load balancer's rotation. A node can be out of
		// the rotation because one warehouse's store does not allow this machine yet.
		_, err := in.get(ctx, net.JoinHostPort(in.Node.Address, httpPort), "", "/ready?member="+in.Node.Address)
		if exited = errors.Is(err, syscall.ECONNREFUSED) && in.machine.Proxy.Systemctl(ctx, "is-active", "floeberg") != nil; exited {
			return nil
		}
		if err != nil && in.Kind == Join && in.Step < started && time.Now().After(nextCheck) {
			if taken, nextCheck = in.checkTaken(ctx), time.Now().Add(takenInterval); taken != nil {
				return nil //nolint:nilerr // it ends the poll, and taken is returned below
			}
		}
		return err
	})
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case taken != nil:
		return taken
	case exited:
		return errors.New("the node has exited: fix the cause that journalctl -u floeberg shows")
	case err == nil:
		return nil
	case in.Kind == Join:
		return fmt.Errorf("the node has not joined: %w; %s, and see journalctl -u floeberg", err, openPorts)
	}
	return fmt.Errorf("the node is not ready: %w; see journalctl -u floeberg", err)
}

// checkTaken stops the node and returns an error if another machine has joined with this node's id since the installation's checks.
func (in *Installation) checkTaken(ctx context.Context) error {
	_, err := join.Fetch(ctx, in.request.Token, join.Request{NodeID: in.Node.ID, IP: in.Node.Address, DryRun: true})
	if _, taken := errors.AsType[join.ConflictError](err); !taken {
		return nil
	}
	err = fmt.Errorf("%w; before you join with other options, run: %s", err, resetCommand(Join))
	return errors.Join(err, in.machine.Proxy.Systemctl(ctx, "stop", "floeberg"))
}

// awaitProxy waits for this machine's HAProxy and for the virtual IP.
func (in *Installation) awaitProxy(ctx context.Context) error {
	p := in.Config.Proxy
	if err := in.awaitReady(ctx, in.Node.Address); err != nil {
		return fmt.Errorf("HAProxy does not respond: %w; see journalctl -u haproxy", err)
	}
	if p.VirtualIP == "" {
		return nil
	}
	if err := in.awaitReady(ctx, p.VirtualIP); err != nil {
		return fmt.Errorf("the virtual IP does not respond: %w; open TCP 443, and see journalctl -u keepalived", err)
	}
	return nil
}

// gauge returns a metric of the node. It reads /metrics, because a joining machine has no API key to ask for the cluster's status.
func (in *Installation) gauge(ctx context.Context, name string) (int, error) {
	metrics, err := in.get(ctx, net.JoinHostPort(in.Node.Address, httpPort), "", "/metrics")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(metrics) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strconv.Atoi(strings.TrimSpace(value))
		}
	}
	return 0, fmt.Errorf("the node does not report %s", name)
}

// AwaitVote waits until the node is a voter, and returns the cluster's failure tolerance.
func (in *Installation) AwaitVote(ctx context.Context) (tolerance int, _ error) {
	in.machine.logf("waiting for the node to become a voter")
	err := poll(ctx, waitTimeout+in.Config.StabilizeAfter, func() error {
		voter, err := in.gauge(ctx, "floeberg_cluster_voter")
		if err == nil && voter == 0 {
			return fmt.Errorf("the node has joined, but has no vote yet: see floeberg cluster status, and %s", openPorts)
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	if interfaceOf(in.Config.Proxy.VirtualIP) != "" {
		in.machine.logf("this machine holds the virtual IP; if another one holds it too, allow VRRP (IP protocol 112) between the machines")
	}
	return in.gauge(ctx, "floeberg_cluster_failure_tolerance")
}
