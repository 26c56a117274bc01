package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/floeberg/floeberg/cluster/internal/logging"
	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/internal/base/background"
)

const (
	gossipLabel = "floeberg"
	// reclaimAfter is how long a node must be down before its name may return from another
	// address.
	reclaimAfter    = 10 * time.Second
	gossipTCP       = 5 * time.Second
	leaveTimeout    = 500 * time.Millisecond
	firstJoinPause  = 100 * time.Millisecond
	lastJoinPause   = 10 * time.Second
	clusterHashSize = 8
)

// gossip finds other nodes and distributes their addresses and versions. It decides
// nothing: the voters are in Raft's configuration, and no data depends on gossip. A nil
// gossip is a node without gossip, which sees no other node.
type gossip struct {
	opts   *Options
	meta   func() *NodeMeta
	logger *slog.Logger
	ring   *keyring
	// changed signals that a node has joined, left or changed.
	changed *wake.Signal
	// warnings limits how often key mismatches are logged.
	warnings *logging.Repeats

	// list is nil until the advertised address resolves. Until then, this node sees no other.
	list   atomic.Pointer[memberlist.Memberlist]
	opened chan struct{} // closed when list is set, or never will be
	own    string        // this node's gossip address; valid if list is set

	refreshing chan struct{} // has a value during an update of this node; memberlist allows one at a time

	// These are copies: memberlist changes its own nodes, and allows reading them only
	// during its callbacks.
	mu    sync.Mutex
	live  map[string]member
	known map[string]member // other nodes that were ever seen, with their last metadata
	moved map[string]string // cluster addresses that nodes gossip from another address than the known one

	foreign   map[string]sighting // nodes of other clusters that were refused, by id; guarded by mu
	cancel    context.CancelFunc
	wg        sync.WaitGroup
	abandoned atomic.Bool
}

func resolve(ctx context.Context, address string) (ip string, port int, err error) {
	host, service, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, err
	}
	port, err = strconv.Atoi(service)
	if err != nil {
		return "", 0, fmt.Errorf("port of %s: %w", address, err)
	}
	if host == "" {
		return net.IPv4zero.String(), port, nil
	}
	if net.ParseIP(host) != nil {
		return host, port, nil
	}
	ips, err := net.DefaultResolver.LookupIP(ctx, "ip", host)
	if err != nil {
		return "", 0, err
	}
	return ips[0].String(), port, nil
}

// firstLookup limits how long the start of a node waits until its advertised name resolves.
const firstLookup = 2 * time.Second

func startGossip(ctx context.Context, opts *Options, meta func() *NodeMeta, halt func(error)) (*gossip, error) {
	if opts.GossipListen == "" {
		return nil, nil
	}
	g := &gossip{
		opts: opts, meta: meta, logger: opts.Logger.With("component", "gossip"),
		changed: wake.NewSignal(), warnings: logging.NewRepeats(), opened: make(chan struct{}), refreshing: make(chan struct{}, 1),
		live: make(map[string]member), known: make(map[string]member), moved: make(map[string]string), foreign: make(map[string]sighting),
	}
	conf := memberlist.DefaultLANConfig()
	conf.Name = opts.ID
	conf.Label = gossipLabel
	if opts.ClusterName != "" {
		conf.Label += "/" + opts.ClusterName
	}
	var err error
	if conf.BindAddr, conf.BindPort, err = resolve(ctx, opts.GossipListen); err != nil {
		return nil, fmt.Errorf("cluster: gossip address: %w", err)
	}
	if g.ring, err = openKeyring(opts.KeyringFile, opts.GossipKey, g.logger); err != nil {
		return nil, err
	}
	if g.ring != nil {
		conf.Keyring = g.ring.ring
	}
	conf.DeadNodeReclaimTime = reclaimAfter
	conf.TCPTimeout = gossipTCP
	conf.Logger = logging.NewStandard(opts.Logger, "gossip",
		// This node stops.
		"use of closed network connection",
		// This node has returned, and the others still know its last life.
		fmt.Sprintf("Refuting a dead message (from: %s)", opts.ID), "Refuting an alive message",
		"Conflicting address for") // NotifyConflict logs it
	conf.Delegate, conf.Events, conf.Alive, conf.Conflict, conf.Merge = g, g, g, g, g
	if _, err := g.encodeMeta(memberlist.MetaMaxSize); err != nil {
		return nil, err
	}
	first, cancel := context.WithTimeout(ctx, firstLookup)
	defer cancel()
	if err = g.open(first, conf); err != nil && !isUnresolved(err) {
		return nil, err
	}
	loop, cancel := context.WithCancel(context.Background())
	g.cancel = cancel
	g.wg.Go(func() {
		if err := g.awaitAddress(loop, conf, err); err != nil {
			halt(err)
		}
		close(g.opened)
		if list := g.list.Load(); list != nil {
			background.Run(loop, g.logger, func(ctx context.Context) { g.join(ctx, list) })
		}
	})
	return g, nil
}

// open starts to gossip, if the advertised address resolves; see isUnresolved.
func (g *gossip) open(ctx context.Context, conf *memberlist.Config) (err error) {
	if conf.AdvertiseAddr, conf.AdvertisePort, err = resolve(ctx, g.opts.GossipAdvertise); err != nil {
		return fmt.Errorf("cluster: advertised gossip address: %w", err)
	}
	if g.opts.OpenGossip != nil {
		if conf.Transport, err = g.opts.OpenGossip(g.opts.GossipListen); err != nil {
			return fmt.Errorf("cluster: gossip: %w", err)
		}
	}
	list, err := memberlist.Create(conf)
	if err != nil {
		return fmt.Errorf("cluster: gossip: %w", err)
	}
	g.own = list.LocalNode().Address()
	g.list.Store(list)
	return nil
}

// isUnresolved reports whether an error means that a name has no address yet.
func isUnresolved(err error) bool {
	var dns *net.DNSError
	return errors.As(err, &dns)
}

// awaitAddress repeats open, whose last error is err, until the advertised address resolves. The
// name may get its address only after the node has started.
func (g *gossip) awaitAddress(ctx context.Context, conf *memberlist.Config, err error) error {
	began, pause := time.Now(), firstJoinPause
	for isUnresolved(err) {
		if _, ok := g.warnings.Pass("gossip-advertise"); ok {
			level := slog.LevelInfo
			if time.Since(began) > lastJoinPause {
				level = slog.LevelWarn
			}
			g.logger.Log(ctx, level, "this node does not gossip until the name in --gossip-advertise resolves",
				"address", g.opts.GossipAdvertise, "error", err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil
		}
		pause = min(2*pause, lastJoinPause)
		err = g.open(ctx, conf)
	}
	return err
}

// address returns where others reach this node's gossip; "" if it does not gossip.
func (g *gossip) address() string {
	if g == nil || g.list.Load() == nil {
		return ""
	}
	return g.own
}

// keys returns the keys that encrypt gossip; nil if it is not encrypted.
func (g *gossip) keys() *keyring {
	if g == nil {
		return nil
	}
	return g.ring
}

// others returns the addresses to join, without this node's own.
func (g *gossip) others() []string {
	var out []string
	own := g.address()
	for _, address := range g.opts.Join {
		if address == own || address == g.opts.GossipListen || address == g.opts.GossipAdvertise {
			continue
		}
		out = append(out, address)
	}
	return out
}

// join finds the other nodes, and finds them again after a partition.
func (g *gossip) join(ctx context.Context, list *memberlist.Memberlist) {
	pause := firstJoinPause
	for {
		missing := g.missing()
		if len(missing) > 0 {
			n, err := list.Join(missing)
			switch {
			case n > 0:
				pause = firstJoinPause
			case err != nil:
				g.logger.Debug("no other node reached by gossip", "addresses", missing, "error", err)
				if why := keyMismatch(err); why != "" {
					if _, ok := g.warnings.Pass(why); ok {
						g.logger.Warn(why, "addresses", missing, "keys", g.ring.ids())
					}
				}
			}
		}
		wait := pause
		if len(missing) == 0 {
			wait = lastJoinPause
		} else {
			pause = min(2*pause, lastJoinPause)
		}
		// A random part, so that nodes that start together do not retry together.
		wait += rand.N(wait/4 + 1)
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return
		}
	}
}

// missing returns the gossip addresses of nodes that were seen before and are not live. If
// fewer nodes than expected are live, it also returns the addresses to join.
func (g *gossip) missing() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	var out []string
	if len(g.live) < max(2, g.opts.BootstrapExpect) {
		out = g.others()
	}
	for id, m := range g.known {
		if _, ok := g.live[id]; !ok {
			out = append(out, m.gossip)
		}
	}
	return out
}

// nextChange returns a channel that is closed when a node joins, leaves or changes.
// Without gossip it is nil.
func (g *gossip) nextChange() <-chan struct{} {
	if g == nil {
		return nil
	}
	return g.changed.Next()
}

// find tries to join nodes at addresses, once. It returns errOtherCluster if it finds only
// nodes of another cluster. The text of any other error is one line.
func (g *gossip) find(addresses []string) error {
	list := g.list.Load()
	if list == nil {
		return fmt.Errorf("this node does not gossip yet, because the name in --gossip-advertise does not resolve: %s", g.opts.GossipAdvertise)
	}
	began := time.Now()
	n, err := list.Join(addresses)
	switch {
	case n > 0:
		return nil
	case len(g.foreignNodes(began)) > 0:
		return errOtherCluster
	}
	return fmt.Errorf("no node was reached by gossip at %s: %s", strings.Join(addresses, ", "), strings.Join(strings.Fields(err.Error()), " "))
}

// refresh sends this node's changed metadata to the others.
func (g *gossip) refresh() {
	if g == nil {
		return
	}
	list := g.list.Load()
	if list == nil {
		return
	}
	g.refreshing <- struct{}{}
	defer func() { <-g.refreshing }()
	if err := list.UpdateNode(leaveTimeout); err != nil {
		g.logger.Debug("sending changed metadata failed; the next exchange includes it", "error", err)
	}
}

func (g *gossip) close() error {
	if g == nil {
		return nil
	}
	g.cancel()
	defer g.wg.Wait()
	<-g.opened
	list := g.list.Load()
	if list == nil {
		return nil
	}
	if !g.abandoned.Load() {
		// The metadata says that this node stops. Leave would replace it if it was not sent yet.
		g.refresh()
		// If this fails, the others notice that the node is down.
		if err := list.Leave(leaveTimeout); err != nil {
			g.logger.Debug("announcing that this node leaves failed", "error", err)
		}
	}
	return list.Shutdown()
}

// abandon makes close stop without announcing it.
func (g *gossip) abandon() {
	if g != nil {
		g.abandoned.Store(true)
	}
}
