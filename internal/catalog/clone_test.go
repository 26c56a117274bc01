package catalog

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

// cloneSite has the table ns.t with two data files, and the warehouse dev.
type cloneSite struct {
	*site
	c  *Catalog
	id Identifier
}

func newCloneSite(t *testing.T) cloneSite {
	t.Helper()
	s := cloneSite{site: newSite(t), id: ident("ns", "t")}
	s.c = s.node(s.withDev())
	mustNamespace(t, s.c, "ns")
	mustTable(t, s.c, "ns", "t")
	s.commitFiles(s.c, s.id, []string{"data/a"}, []string{"data/b"})
	return s
}

func (s cloneSite) must(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s cloneSite) update(warehouse, updates string) (*Table, error) {
	return s.c.CommitTable(s.t.Context(), ledger.Change{}, warehouse, commit(s.t, s.id, `[]`, "["+updates+"]"))
}

func (s cloneSite) read(location string) *bytes.Reader {
	s.t.Helper()
	body, err := os.ReadFile(strings.TrimPrefix(location, "file://"))
	s.must(nil, err)
	return bytes.NewReader(body)
}

// clonedFiles returns the data files of the clone's current snapshot. It fails the test if a manifest is not the clone's own.
func (s cloneSite) clonedFiles() (files []string) {
	s.t.Helper()
	t := s.decoded(s.c, "dev", s.id)
	list, err := manifest.ReadListed(s.read(t.Heads()[0].ManifestList))
	s.must(nil, err)
	for _, l := range list {
		body := s.read(l.Path)
		if !strings.HasPrefix(l.Path, t.Location()+"/") || l.Length != body.Size() {
			s.t.Errorf("the clone lists %s with %d bytes", l.Path, l.Length)
		}
		for entry, err := range manifest.ReadEntries(body) {
			s.must(nil, err)
			files = append(files, entry.Path)
		}
	}
	return files
}

func (s cloneSite) filesInDev() (n int) {
	_ = filepath.WalkDir(filepath.Join(filepath.Dir(s.dir), "dev"), func(_ string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			n++
		}
		return nil
	})
	return n
}

// wantClone checks that a table of dev names ns.t as its source, and has a claim on its location.
func (s cloneSite) wantClone(id Identifier) {
	s.t.Helper()
	source := mustLoad(s.t, s.c, "ns", "t")
	clone, err := s.c.LoadTable(s.t.Context(), "dev", id, LoadOptions{})
	s.must(nil, err)
	if got := clone.Source; !bytes.Equal(got.GetId(), source.ID) || got.GetSnapshotId() != 1 || got.Table.Name != "t" || got.Directories[0] != source.Location {
		s.t.Fatalf("the source is %v", got)
	}
	v, err := s.log.State()
	s.must(nil, err)
	defer v.Close()
	found, err := claims.Around(v, "", source.Location+"/data/deep")
	if err != nil || !slices.ContainsFunc(found, func(c claims.Claim) bool { return bytes.Equal(c.TableID, clone.ID) }) {
		s.t.Errorf("the claims are %v, %v", found, err)
	}
}

func wantRefusalWith(t testing.TB, err error, text string) {
	t.Helper()
	if ledger.KindOf(err) == "" || !strings.Contains(ledger.MessageOf(err), text) {
		t.Errorf("got %v, want a refusal with %q", err, text)
	}
}

func TestCloneSharesDataFilesAndOwnsItsManifests(t *testing.T) {
	t.Parallel()
	s := newCloneSite(t)
	req := s.cloneRequest(s.c, s.id)
	s.commitFiles(s.c, s.id, []string{"data/c"})
	s.must(s.c.CloneTable(t.Context(), ledger.Change{}, "dev", req))
	source := mustLoad(t, s.c, "ns", "t")
	if got := s.clonedFiles(); !slices.Equal(got, []string{source.Location + "/data/a", source.Location + "/data/b"}) || source.Source != nil {
		t.Errorf("the clone has %v", got)
	}
	s.wantClone(s.id)
}

func TestCloneOfManyFiles(t *testing.T) {
	t.Parallel()
	s := newCloneSite(t)
	var files []string
	for i := range 15_000 {
		files = append(files, fmt.Sprint("data/", i))
	}
	// The first manifest is larger than its list says.
	s.commitFiles(s.c, s.id, append([][]string{files[:10_000]}, slices.Collect(slices.Chunk(files[10_000:], 100))...)...)
	s.clone(s.c, s.id)
	if got := len(s.clonedFiles()); got != len(files) {
		t.Errorf("the clone has %d files", got)
	}
}

func TestCloneOfATableThatChangesBeforeEachProposal(t *testing.T) {
	t.Parallel()
	s := newCloneSite(t)
	req := s.cloneRequest(s.c, s.id)
	var commitFirst func(*command.Transaction)
	commitFirst = func(*command.Transaction) {
		s.commitFiles(s.c, s.id, []string{"data/c"})
		s.log.ahead(commitFirst)
	}
	s.log.ahead(commitFirst)
	s.must(s.c.CloneTable(t.Context(), ledger.Change{}, "dev", req))
	s.wantClone(s.id)
}

func TestCloneLosesRaceAndLeavesNoFile(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		first   func(cloneSite)
		refusal string
	}{
		"expiry": {func(s cloneSite) { s.must(s.update("", expiring("1"))) }, "no snapshot 1"},
		"drop":   {func(s cloneSite) { s.must(s.c.DropTable(s.t.Context(), ledger.Change{}, "", s.id, false)) }, "does not exist"},
		"purge":  {func(s cloneSite) { s.must(s.c.PurgeTable(s.t.Context(), ledger.Change{}, "", s.id, false)) }, "does not exist"},
		"rename": {func(s cloneSite) { s.must(s.c.RenameTable(s.t.Context(), ledger.Change{}, "", s.id, ident("ns", "u"))) }, "does not exist"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newCloneSite(t)
			req := s.cloneRequest(s.c, s.id)
			s.commitFiles(s.c, s.id, []string{"data/c"})
			s.log.ahead(func(*command.Transaction) { tc.first(s) })
			_, err := s.c.CloneTable(t.Context(), ledger.Change{}, "dev", req)
			wantRefusalWith(t, err, tc.refusal)
			await.True(t, "the deletion of the copies", func() bool { return s.filesInDev() == 0 })
		})
	}
}

func TestCloneWithUnknownOutcomeKeepsItsFilesAndIsRepeatable(t *testing.T) {
	t.Parallel()
	s := newCloneSite(t)
	req := s.cloneRequest(s.c, s.id)
	s.log.after = func(*command.Transaction, command.Result) error { return cluster.ErrUnknown }
	if _, err := s.c.CloneTable(t.Context(), keyed("k", "clone"), "dev", req); err == nil {
		t.Fatal("the outcome is known")
	}
	s.log.after = nil
	s.must(s.c.CloneTable(t.Context(), keyed("k", "clone"), "dev", req))
	_, err := s.c.CloneTable(t.Context(), keyed("other", "clone"), "dev", req)
	wantKind(t, err, ledger.KindAlreadyExists)
	if len(s.clonedFiles()) != 2 || s.filesInDev() != 4 {
		t.Errorf("dev has %d files", s.filesInDev())
	}
}

func TestCloneAndItsDryRunRefuse(t *testing.T) {
	t.Parallel()
	inDev := func(rec *state.Warehouse) func(cloneSite, *CloneTable) {
		return func(s cloneSite, _ *CloneTable) { s.log.Put(s.t, state.WarehouseKey("dev"), rec) }
	}
	damaged := func(damage func(path string) error) func(cloneSite, *CloneTable) {
		return func(s cloneSite, _ *CloneTable) {
			s.must(nil, damage(strings.TrimPrefix(mustLoad(s.t, s.c, "ns", "t").Location, "file://")+"/metadata/1-m1.avro"))
		}
	}
	for refusal, prepare := range map[string]func(cloneSite, *CloneTable){
		"another UUID":          func(_ cloneSite, req *CloneTable) { req.SourceUUID = "other" },
		"no snapshot 7":         func(_ cloneSite, req *CloneTable) { req.SnapshotID = new(int64(7)) },
		"encrypted manifests":   func(s cloneSite, _ *CloneTable) { s.must(s.update("", setting("encryption.key-id", "k"))) },
		"another kind of store": inDev(&state.Warehouse{Name: "dev", Root: "gs://bucket/dev"}),
		"is read only":          inDev(&state.Warehouse{Name: "dev", Root: "file:///dev", ReadOnly: true}),
		"is missing":            damaged(os.Remove),
		"can't be copied":       damaged(func(path string) error { return os.Truncate(path, 10) }),
		"outside of its own directories": func(s cloneSite, req *CloneTable) {
			s.commitFiles(s.c, s.id, []string{"a"}, []string{"../b/c"})
			*req.SnapshotID = 2
		},
		"not an owner": func(s cloneSite, req *CloneTable) {
			s.must(s.update("", setting("floeberg.maintenance", "all")+","+setting("floeberg.erase-within", "30d")))
			req.RequireOwner = func() error { return ledger.Refuse(ledger.KindInvalid, "not an owner") }
		},
		"up to version 1": func(s cloneSite, req *CloneTable) {
			inDev(&state.Warehouse{Name: "dev", Root: "file://" + filepath.Dir(s.dir) + "/dev", MaxFormatVersion: 1})(s, req)
		},
	} {
		t.Run(refusal, func(t *testing.T) {
			t.Parallel()
			s := newCloneSite(t)
			req := s.cloneRequest(s.c, s.id)
			prepare(s, &req)
			_, err := s.c.CheckClone(t.Context(), permit.Writer{}, "dev", req)
			wantRefusalWith(t, err, refusal)
			_, err = s.c.CloneTable(t.Context(), ledger.Change{}, "dev", req)
			wantRefusalWith(t, err, refusal)
			if n := s.filesInDev(); n != 0 {
				t.Errorf("dev has %d files", n)
			}
		})
	}
}

func TestCloneRefusesOwnWarehouseAndClone(t *testing.T) {
	t.Parallel()
	s := newCloneSite(t)
	req := s.cloneRequest(s.c, s.id)
	req.Name = "u"
	_, err := s.c.CloneTable(t.Context(), ledger.Change{}, "", req)
	wantRefusalWith(t, err, "warehouse of its source")
	s.clone(s.c, s.id)
	req.SourceWarehouse, req.SourceUUID = "dev", ""
	_, err = s.c.CloneTable(t.Context(), ledger.Change{}, "", req)
	wantRefusalWith(t, err, "a clone itself")
}

// nullStore accepts every write, so that a test can name any bucket.
type nullStore struct{ storage.Store }

func (nullStore) Put(context.Context, string, ...[]byte) error { return nil }

func TestCloneNeedsTheSameStore(t *testing.T) {
	t.Parallel()
	same := storage.S3Config{Endpoint: "https://a", Region: "r", AccessKeyID: "k", STS: storage.STSConfig{Role: "x"}}
	for _, tc := range []struct {
		scheme, refusal string
		change          func(*storage.S3Config)
	}{
		{"s3", "", func(c *storage.S3Config) { c.Endpoint += "/" }},
		{"s3", "another endpoint", func(c *storage.S3Config) { c.Endpoint = "https://b" }},
		{"s3", "another region", func(c *storage.S3Config) { c.Region = "q" }},
		{"s3", "another access key", func(c *storage.S3Config) { c.AccessKeyID = "l" }},
		{"s3", "another STS role", func(c *storage.S3Config) { c.STS.Role = "" }},
		{"gs", "Google", func(*storage.S3Config) {}},
	} {
		s, configs := newSite(t), map[string]*storage.S3Config{"default": new(same), "dev": new(same)}
		tc.change(configs["dev"])
		for name := range configs {
			s.log.Put(t, state.WarehouseKey(name), &state.Warehouse{Name: name, Root: tc.scheme + "://bucket/" + name})
		}
		c := s.node(func(o *Options) {
			o.Stores = func(_ context.Context, name string) (metadata.Store, error) {
				return &warehouse.Store{Store: nullStore{s.st}, Config: storage.Config{S3: *configs[name]}}, nil
			}
		})
		mustNamespace(t, c, "ns")
		mustTable(t, c, "ns", "t")
		if _, err := c.CloneTable(t.Context(), ledger.Change{}, "dev", s.cloneRequest(c, ident("ns", "t"))); tc.refusal != "" || err != nil {
			wantRefusalWith(t, err, cmp.Or(tc.refusal, "no refusal"))
		}
	}
}

func TestCloneReadsAddedDirectories(t *testing.T) {
	t.Parallel()
	s := newCloneSite(t)
	s.commitFiles(s.c, s.id, []string{"../hive/a"})
	s.must(s.c.AddFolders(t.Context(), ledger.Change{}, "", s.id, []string{s.root + "/ns/hive"}))
	if got := s.clone(s.c, s.id).Source.Directories; !slices.Contains(got, s.root+"/ns/hive") {
		t.Errorf("the directories are %v", got)
	}
}

func TestCloneStaysAClone(t *testing.T) {
	t.Parallel()
	s, ctx, ch, renamed := newCloneSite(t), t.Context(), ledger.Change{}, ident("ns", "u")
	first := s.clone(s.c, s.id)
	for _, updates := range []string{setting("gc.enabled", "true"), setting("gc.enabled", "no"), removing("gc.enabled"), expiring("1")} {
		_, err := s.update("dev", updates)
		wantRefusalWith(t, err, "is a clone")
	}
	// These are the updates of CREATE OR REPLACE.
	s.must(s.update("dev", `{"action":"remove-snapshot-ref","ref-name":"main"},`+tableColumns("day", "text")+","+setting("gc.enabled", "false")))
	_, err := s.c.RegisterTable(ctx, ch, "dev", RegisterTable{Identifier: s.id, MetadataLocation: first.MetadataLocation, Overwrite: true})
	wantRefusalWith(t, err, "is a clone")
	s.must(s.c.RebuildTable(ctx, ch, "dev", s.id))
	s.must(s.c.RenameTable(ctx, ch, "dev", s.id, renamed))
	s.wantClone(renamed)

	last, err := s.c.UnregisterTable(ctx, ch, "dev", renamed)
	s.must(nil, err)
	s.must(s.c.RegisterTable(ctx, ch, "dev", RegisterTable{Identifier: s.id, MetadataLocation: last.MetadataLocation}))
	s.wantClone(s.id)
}
