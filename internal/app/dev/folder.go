package dev

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/internal/secret"
)

// folder is the directory of a dev cluster. The listen addresses are saved there for the next run, because each node
// remembers the addresses of its peers.
type folder struct {
	// HTTP is the address of the proxy.
	HTTP  string      `json:"http"`
	Nodes []addresses `json:"nodes"`

	dir       string
	temporary bool
	key       string
}

// addresses are the listeners of one node.
type addresses struct {
	HTTP    string `json:"http"`
	Cluster string `json:"cluster"`
	Gossip  string `json:"gossip"`
}

// These constants name the files in the cluster's directory.
const (
	addressesFile = "cluster.json"
	demoFile      = "demo.json"
	keyFile       = "admin.key"
	secretFile    = "secret.key"
	snippetFile   = "snippet.py"
)

func openFolder(opts Options) (*folder, error) {
	f := &folder{dir: opts.Dir}
	if f.dir == "" {
		dir, err := os.MkdirTemp("", "floeberg-dev-")
		if err != nil {
			return nil, fmt.Errorf("creating a temporary directory: %w", err)
		}
		f.dir, f.temporary = dir, true
	}
	if err := f.fill(opts); err != nil {
		f.close(io.Discard)
		return nil, err
	}
	return f, nil
}

func (f *folder) fill(opts Options) error {
	dir, err := filepath.Abs(f.dir)
	if err != nil {
		return fmt.Errorf("making --dir absolute: %w", err)
	}
	f.dir = dir
	// File permissions don't stop root from using another user's directory, so check the owner. Each node checks its
	// own data directory.
	if os.Geteuid() == 0 {
		if err := datadir.CheckUser(dir); err != nil {
			return err
		}
	}
	path := filepath.Join(f.dir, addressesFile)
	raw, err := os.ReadFile(path)
	switch {
	case err == nil:
		err = f.reopen(raw, opts)
	case errors.Is(err, fs.ErrNotExist):
		err = nil
		others, _ := os.ReadDir(f.dir)
		if others = slices.DeleteFunc(others, func(e fs.DirEntry) bool { return e.Name() == datadir.LostAndFound }); len(others) > 0 {
			err = fmt.Errorf("%s has other files in it, such as %s: choose a new or empty directory with --dir", f.dir, others[0].Name())
		}
	default:
		err = fmt.Errorf("reading the cluster's addresses: %w", err)
	}
	if err != nil {
		return err
	}
	if err := f.choose(opts); err != nil {
		return err
	}
	if err := os.MkdirAll(f.warehouseDir(), 0o700); err != nil {
		return fmt.Errorf("creating the directory: %w", err)
	}
	chosen, err := json.MarshalIndent(f, "", "  ")
	if chosen = append(chosen, '\n'); err == nil && !bytes.Equal(chosen, raw) {
		err = os.WriteFile(path, chosen, 0o600)
	}
	if err != nil {
		return fmt.Errorf("saving the addresses: %w", err)
	}
	if err := f.readKey(); err != nil {
		return err
	}
	return f.makeSecretKey()
}

// reopen reads the addresses of a cluster that ran before.
func (f *folder) reopen(raw []byte, opts Options) error {
	if err := json.Unmarshal(raw, f); err != nil {
		return fmt.Errorf("reading %s: %w", filepath.Join(f.dir, addressesFile), err)
	}
	if len(f.Nodes) != opts.Nodes {
		return fmt.Errorf("%s holds a cluster of %d nodes: run it with --nodes %d, or choose another --dir", f.dir, len(f.Nodes), len(f.Nodes))
	}
	for i, a := range f.Nodes {
		if a.taken() != "" {
			return fmt.Errorf("an address of node%d is in use (%[3]s, %[4]s, %[5]s): is the cluster in %[2]s already running?", i+1, f.dir, a.HTTP, a.Cluster, a.Gossip)
		}
	}
	return nil
}

// choose selects the proxy's address. It also selects the nodes' addresses, unless an earlier run has saved them. If a default port is taken,
// choose selects a free port instead. If a port that the user chose is taken, choose fails.
func (f *folder) choose(opts Options) error {
	var taken []string
	pick := func(a addresses) (addresses, error) {
		at := a.taken()
		if at == "" {
			return a, nil
		}
		taken = append(taken, at[strings.LastIndex(at, ":")+1:])
		return freeAddresses()
	}
	if f.HTTP == "" || opts.PortChosen {
		f.HTTP = loopback(opts.Port)
	}
	shared, err := pick(addresses{HTTP: f.HTTP})
	if err != nil {
		return err
	}
	f.HTTP = shared.HTTP
	for i := len(f.Nodes); i < opts.Nodes; i++ {
		first := opts.Port + 1 + 100*i
		a, err := pick(addresses{HTTP: loopback(first), Cluster: loopback(first + 1), Gossip: loopback(first + 2)})
		if err != nil {
			return err
		}
		f.Nodes = append(f.Nodes, a)
	}
	if len(taken) == 0 {
		return nil
	}
	ports := strings.Join(taken, ", ")
	if opts.PortChosen {
		return fmt.Errorf("another process uses port %s: choose others with --port, such as --port %d", ports, opts.Port+1000)
	}
	fmt.Fprintf(opts.Out, "Another process uses port %s, so free ports are used instead; to choose them, run %s dev --port %d.\n", ports, os.Args[0], opts.Port+1000)
	return nil
}

// readKey reads the admin key of the cluster, or creates it.
func (f *folder) readKey() error {
	path := filepath.Join(f.dir, keyFile)
	raw, err := os.ReadFile(path)
	if err == nil {
		f.key = strings.TrimSpace(string(raw))
		return nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("reading the admin key: %w", err)
	}
	f.key = authn.MintKey()
	if err := os.WriteFile(path, []byte(f.key+"\n"), 0o600); err != nil {
		return fmt.Errorf("writing the admin key: %w", err)
	}
	return nil
}

// makeSecretKey creates the key that encrypts secrets, if it is missing.
func (f *folder) makeSecretKey() error {
	text, _ := secret.NewKey()
	if err := disk.WriteSecret(f.secretKey(), text); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("writing the secret key: %w", err)
	}
	return nil
}

// isNew reports whether no node has run in the directory yet.
func (f *folder) isNew() bool {
	entries, err := os.ReadDir(f.dir)
	return err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), "node") })
}

func (f *folder) secretKey() string { return filepath.Join(f.dir, secretFile) }

func (f *folder) warehouseDir() string { return filepath.Join(f.dir, "warehouse") }

func (f *folder) backupDir() string { return filepath.Join(f.dir, "backups") }

// close removes the directory if it is temporary. Otherwise close prints where the data is kept.
func (f *folder) close(out io.Writer) {
	if !f.temporary {
		fmt.Fprintf(out, "The data is kept in %s.\n", f.dir)
		return
	}
	if err := os.RemoveAll(f.dir); err != nil {
		fmt.Fprintf(out, "The temporary directory could not be removed: %v\n", err)
	}
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// taken returns an address on which a process listens already, or "".
func (a addresses) taken() string {
	for _, tcp := range []string{a.HTTP, a.Cluster, a.Gossip} {
		if tcp == "" {
			continue
		}
		l, err := net.Listen("tcp", tcp)
		if err != nil {
			return tcp
		}
		l.Close()
	}
	if a.Gossip == "" {
		return ""
	}
	udp, err := net.ListenPacket("udp", a.Gossip)
	if err != nil {
		return a.Gossip
	}
	udp.Close()
	return ""
}

// freeAddresses returns three free addresses. It holds all three listeners open until it returns, so that the ports
// differ.
func freeAddresses() (addresses, error) {
	var chosen []string
	for range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return addresses{}, fmt.Errorf("finding a free port: %w", err)
		}
		defer l.Close()
		chosen = append(chosen, l.Addr().String())
	}
	return addresses{HTTP: chosen[0], Cluster: chosen[1], Gossip: chosen[2]}, nil
}
