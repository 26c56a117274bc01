package recording

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
)

// dir is the warehouse's folder. It has the same name on each machine.
const dir = "/proc/self/cwd/lake"

// recorder is the log and the store of the node.
type recorder struct {
	ledgertest.Log
	storage.Store

	mu sync.Mutex
	// lines keep their order. Calls to the store run side by side, so they are sorted.
	lines, calls []string
	files        map[string]bool
}

func (r *recorder) add(to *[]string, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	*to = append(*to, neutral(fmt.Sprintf(format, args...))+"\n")
}

func (r *recorder) note(format string, args ...any) { r.add(&r.lines, format, args...) }

func (r *recorder) Propose(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	part := func(kind string, m proto.Message) {
		r.note("  %s %q", kind, neutral(string(succeeded(proto.MarshalOptions{Deterministic: true}.Marshal(m)))))
	}
	r.note("transaction, forgetting through %d", tx.ForgetThrough)
	for _, p := range tx.Preconditions {
		part("require", p)
	}
	for _, w := range tx.Writes {
		part("write", w)
	}
	for _, e := range tx.Events {
		part("event", e)
	}
	return r.Log.Propose(ctx, tx)
}

func (r *recorder) Put(ctx context.Context, location string, body ...[]byte) error {
	content := slices.Concat(body...)
	if storage.IsCompressed(content) {
		content = succeeded(storage.Decompress(content, 1<<30))
	}
	r.add(&r.calls, "put %s %x", location, sha256.Sum256(content))
	return r.Store.Put(ctx, location, body...)
}

func (r *recorder) Delete(ctx context.Context, location string) error {
	r.add(&r.calls, "delete %s", location)
	return r.Store.Delete(ctx, location)
}

func (r *recorder) DeleteMany(ctx context.Context, locations []string) error {
	for _, location := range locations {
		r.add(&r.calls, "delete %s", location)
	}
	return r.Store.DeleteMany(ctx, locations)
}

// noteFiles records the new files, because a worker opens the store itself. It gives them the replicated time.
func (r *recorder) noteFiles() {
	now := time.UnixMilli(int64(r.NowMs()))
	noError(filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || r.files[path] {
			return err
		}
		r.files[path] = true
		r.add(&r.calls, "new file %s", path)
		return os.Chtimes(path, now, now)
	}))
}

// take returns the text since its last call.
func (r *recorder) take() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	slices.Sort(r.calls)
	text := strings.Join(append(r.lines, r.calls...), "")
	r.lines, r.calls = nil, nil
	return text
}

// refusedFile matches the file that a refused compaction names. Several are read side by side, so any may be the first.
var refusedFile = regexp.MustCompile(`data file \S+ \S+`)

func neutral(text string) string { return refusedFile.ReplaceAllString(text, "data file") }
