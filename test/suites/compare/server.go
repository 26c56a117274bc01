package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/prometheus/procfs"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// server is a running catalog.
type server struct {
	binary    string // "this", "released" or "rustberg"
	nodes     int
	key       string
	addresses []string
	pids      []int
	started   time.Duration // the time from starting the first process until the server responded
}

const (
	thisBinary     = "this"
	releasedBinary = "released"
	rustbergBinary = "rustberg"
)

// name returns the server's column heading in the result tables.
func (s *server) name() string {
	if s.binary == rustbergBinary {
		return s.binary
	}
	name := "one node"
	if s.nodes > 1 {
		name = fmt.Sprint(s.nodes, " nodes")
	}
	if s.binary != thisBinary {
		name += ", " + s.binary
	}
	return name
}

// memory returns how many bytes all processes of a server have in memory.
func (s *server) memory() (sum int, err error) {
	for _, pid := range s.pids {
		process, err := procfs.NewProc(pid)
		if err != nil {
			return 0, err
		}
		stat, err := process.Stat()
		if err != nil {
			return 0, err
		}
		sum += stat.ResidentMemory()
	}
	return sum, nil
}

// startAll starts all servers. Their warehouses are in store, or in local directories if store is nil. The caller must call
// stop, even after an error.
func startAll(ctx context.Context, what setup, store *distantStore) (all []*server, stop func(), err error) {
	var stops []func() error
	stop = func() {
		for _, end := range stops {
			if err := end(); err != nil {
				fmt.Fprintln(os.Stderr, "compare: ending a server:", err)
			}
		}
	}
	if what.rustberg != "" {
		s, end, err := startRustberg(ctx, what.rustberg, store)
		stops = append(stops, end)
		if err != nil {
			return nil, stop, fmt.Errorf("starting %s: %w", what.rustberg, err)
		}
		all = append(all, s)
	}
	binaries := []string{thisBinary}
	paths := map[string]string{releasedBinary: what.baseline}
	if what.baseline != "" {
		binaries = []string{releasedBinary, thisBinary}
	}
	for _, nodes := range what.nodes {
		for _, binary := range binaries {
			began := time.Now()
			opts := cluster.Options{Nodes: nodes, Binary: paths[binary]}
			if store != nil {
				opts.Warehouse = newWarehouse()
				opts.S3 = &cluster.S3{Endpoint: store.endpoint, Region: storeRegion, AccessKey: storeKey, SecretKey: storeSecret}
			}
			c, err := cluster.Launch(opts)
			if err != nil {
				return nil, stop, err
			}
			stops = append(stops, c.Close)
			s := &server{binary: binary, nodes: nodes, key: cluster.Key, addresses: c.URLs(), started: time.Since(began)}
			for _, n := range c.Nodes {
				s.pids = append(s.pids, n.PID())
			}
			all = append(all, s)
		}
	}
	return all, stop, nil
}

// rustbergSettings disables the rate limit, which would refuse requests.
const rustbergSettings = `[server]
host = "127.0.0.1"
port = %d
[server.auth]
api_key_enabled = true
[[server.auth.api_keys]]
name = "bench"
tenant = "default"
roles = ["admin"]
key_env = "RUSTBERG_KEY"
[storage]
catalog_url = "file://%[2]s/catalog"
warehouse_location = "%[3]s"
%[4]s
[rate_limit]
enabled = false
[audit]
sink = "file"
path = "%[2]s/audit.jsonl"
`

const rustbergStore = `[storage.properties]
"s3.endpoint" = %q
"s3.path-style-access" = "true"
"s3.region" = %q
"s3.access-key-id" = %q
"s3.secret-access-key" = %q`

func startRustberg(ctx context.Context, binary string, store *distantStore) (_ *server, stop func() error, err error) {
	stop = func() error { return nil }
	number, err := port.Take()
	if err != nil {
		return nil, stop, err
	}
	dir, err := os.MkdirTemp("", "rustberg-")
	if err != nil {
		return nil, stop, err
	}
	stop = func() error { return os.RemoveAll(dir) }
	settings := filepath.Join(dir, "rustberg.toml")
	for _, folder := range []string{"catalog", "warehouse"} {
		if err := os.Mkdir(filepath.Join(dir, folder), 0o700); err != nil {
			return nil, stop, err
		}
	}
	warehouse, properties := "file://"+dir+"/warehouse", ""
	if store != nil {
		warehouse, properties = newWarehouse(), fmt.Sprintf(rustbergStore, store.endpoint, storeRegion, storeKey, storeSecret)
	}
	if err := os.WriteFile(settings, fmt.Appendf(nil, rustbergSettings, number, dir, warehouse, properties), 0o600); err != nil {
		return nil, stop, err
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return nil, stop, err
	}
	defer log.Close()
	const key = "rb_0123456789abcdef0123456789abcdef0123456789abcdef"
	cmd := exec.Command(binary, "--config", settings, "--insecure-http", "--log-level", "warn")
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	cmd.Env = append(os.Environ(), "RUSTBERG_KEY="+key, "AWS_EC2_METADATA_DISABLED=true")
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return nil, stop, err
	}
	stop = func() error {
		err := cmd.Process.Kill()
		_ = cmd.Wait() // the error only reports the kill
		return errors.Join(err, os.RemoveAll(dir))
	}
	s := &server{binary: rustbergBinary, nodes: 1, key: key, addresses: []string{fmt.Sprintf("http://127.0.0.1:%d", number)}, pids: []int{cmd.Process.Pid}}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	err = await.Check(ctx, "an answer", func(ctx context.Context) error {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.addresses[0]+"/v1/config", nil)
		if err != nil {
			return err
		}
		req.Header.Set("Authorization", "Bearer "+key)
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		defer res.Body.Close()
		if res.StatusCode != http.StatusOK {
			return errors.New(res.Status)
		}
		return nil
	})
	if err != nil {
		text, _ := os.ReadFile(log.Name())
		return nil, stop, fmt.Errorf("%w\n%s", err, text)
	}
	s.started = time.Since(began)
	return s, stop, nil
}
