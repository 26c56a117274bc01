package operator

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/config"
)

// SupportService is the name of the service that Support.Handle serves.
const SupportService = "support"

// supportTimeout limits the wait for one node.
const supportTimeout = 15 * time.Second

// Support collects diagnostic data of all nodes.
type Support struct {
	Node    *cluster.Node
	Config  *config.Config
	Version string
	Metrics http.Handler
	// Log returns the last part of the node's log.
	Log func() []byte
}

// Gather implements operate.Support.
func (s *Support) Gather(ctx context.Context) ([]management.NodeSupport, error) {
	all := cluster.ServicePeers{Node: s.Node, Service: SupportService}
	var out []management.NodeSupport
	for _, r := range peers.Ask[management.NodeSupport](ctx, supportTimeout, all, all.Nodes(), nil) {
		if r.Err != nil {
			r.Response = management.NodeSupport{
				Files: []management.SupportFile{}, Missing: []management.MissingSupport{{Reason: r.Err.Error()}},
			}
		}
		r.Response.Node = r.Node
		out = append(out, r.Response)
	}
	return out, nil
}

// Handle returns the data of this node.
func (s *Support) Handle(ctx context.Context, _ []byte) ([]byte, error) {
	out := management.NodeSupport{Node: s.Node.ID(), Files: []management.SupportFile{}, Missing: []management.MissingSupport{}}
	for _, file := range []struct {
		name    string
		content func() ([]byte, error)
	}{
		{"version.json", func() ([]byte, error) {
			return indented(map[string]any{
				"version": s.Version, "go": runtime.Version(), "os": runtime.GOOS, "arch": runtime.GOARCH,
				"cpus": runtime.NumCPU(), "time": time.Now().UTC(),
			})
		}},
		{"settings.json", func() ([]byte, error) { return indented(s.Config.Redacted()) }},
		{"status.json", func() ([]byte, error) { return indented(s.Node.Status()) }},
		{"cluster.json", func() ([]byte, error) {
			o, err := s.Node.Overview(ctx)
			if err != nil {
				return nil, err
			}
			return indented(o)
		}},
		{"metrics.txt", func() ([]byte, error) { return scrape(ctx, s.Metrics) }},
		{"log.txt", func() ([]byte, error) { return s.Log(), nil }},
		{"files.txt", func() ([]byte, error) { return listFiles(s.Config.DataDir) }},
		{"goroutines.txt", func() ([]byte, error) { return profile("goroutine", 1) }},
		{"heap.pprof", func() ([]byte, error) { return profile("heap", 0) }},
	} {
		data, err := file.content()
		if err != nil {
			out.Missing = append(out.Missing, management.MissingSupport{Name: file.name, Reason: err.Error()})
			continue
		}
		out.Files = append(out.Files, management.SupportFile{Name: file.name, Data: data})
	}
	redact(&out, s.secrets())
	return json.Marshal(out)
}

// secrets returns the secrets in the settings, in every form in which they are used.
func (s *Support) secrets() []string {
	out := s.Config.Secrets()
	if key := s.Config.GossipKey; len(key) > 0 {
		out = append(out, string(key), base64.StdEncoding.EncodeToString(key))
	}
	return out
}

// redact removes secrets. It is a precaution: neither logs nor statuses should have any.
func redact(s *management.NodeSupport, secrets []string) {
	for i := range s.Files {
		for _, secret := range secrets {
			s.Files[i].Data = bytes.ReplaceAll(s.Files[i].Data, []byte(secret), []byte(config.Hidden))
		}
	}
	for i := range s.Missing {
		for _, secret := range secrets {
			s.Missing[i].Reason = strings.ReplaceAll(s.Missing[i].Reason, secret, config.Hidden)
		}
	}
}

func indented(value any) ([]byte, error) { return json.MarshalIndent(value, "", "  ") }

// scrape returns the metrics as text.
func scrape(ctx context.Context, metrics http.Handler) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/metrics", nil)
	if err != nil {
		return nil, err
	}
	w := &response{header: http.Header{}, status: http.StatusOK}
	metrics.ServeHTTP(w, req)
	if w.status != http.StatusOK {
		return nil, fmt.Errorf("status %d", w.status)
	}
	return w.body.Bytes(), nil
}

// response keeps a handler's response in memory.
type response struct {
	header http.Header
	status int
	body   bytes.Buffer
}

// Header implements http.ResponseWriter.
func (r *response) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter.
func (r *response) WriteHeader(status int) { r.status = status }

// Write implements http.ResponseWriter.
func (r *response) Write(data []byte) (int, error) { return r.body.Write(data) }

// listFiles lists the names, sizes and times of the files in the data directory. It skips the subdirectory "warehouse", which holds the table
// files of a local warehouse.
func listFiles(root string) ([]byte, error) {
	var out bytes.Buffer
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if entry != nil && entry.IsDir() && path == filepath.Join(root, "warehouse") {
			return fs.SkipDir
		}
		out.WriteString(fileLine(path, entry, err) + "\n")
		return nil
	})
	return out.Bytes(), err
}

// fileLine describes a file. An error does not fail the listing, because the database deletes files at any time.
func fileLine(path string, entry fs.DirEntry, err error) string {
	var info fs.FileInfo
	if err == nil {
		info, err = entry.Info()
	}
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%s %12d %s %s", info.Mode(), info.Size(), info.ModTime().UTC().Format(time.RFC3339), path)
}

func profile(name string, debug int) ([]byte, error) {
	var out bytes.Buffer
	err := pprof.Lookup(name).WriteTo(&out, debug)
	return out.Bytes(), err
}
