package ledger

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
)

// tables is a state with tables in one namespace, "a".
type tables struct{ *fsmtest.Log }

func newTables(t testing.TB) tables {
	t.Helper()
	return tables{fsmtest.NewLog(t)}
}

func (s tables) fill(t testing.TB, keys ...[]byte) {
	t.Helper()
	for batch := range slices.Chunk(keys, 1000) {
		tx := &command.Transaction{}
		for _, key := range batch {
			tx.Writes = append(tx.Writes, command.PutValue(key, nil))
		}
		if _, err := s.Propose(t.Context(), tx); err != nil {
			t.Fatal(err)
		}
	}
}

func (s tables) remove(t testing.TB, key []byte) { s.Delete(t, key) }

// list lists the tables by name.
func (s tables) list(page Page) (*List[string], error) {
	v, err := s.State()
	if err != nil {
		return nil, err
	}
	return NewList(v, state.TablesOf("default", []string{"a"}), page, func(key []byte) (string, error) {
		_, _, name, err := state.TableName(key)
		return name, err
	})
}

// entries reads a listing to its end.
func entries(t testing.TB, list *List[string]) (all []string, next string) {
	t.Helper()
	defer list.Close()
	next, err := list.Each(context.Background(), func(entry string) error {
		all = append(all, entry)
		return nil
	})
	if err != nil {
		t.Fatalf("list: %v", err)
	}
	return all, next
}

// filter selects the entries of a listing that the caller may see.
type filter struct {
	may    func(name string) bool
	ranges []state.NameRange
}

func (f filter) Allows(name string) bool   { return f.may(name) }
func (f filter) Ranges() []state.NameRange { return f.ranges }

// only returns one range for each of the given names.
func only(names ...string) (out []state.NameRange) {
	for _, name := range names {
		out = append(out, state.OneName(name))
	}
	return out
}

// Pages are full even if the filter hides most entries, and the last page has no next-page token.
func TestAPageIsCutOfWhatIsSeen(t *testing.T) {
	t.Parallel()
	s := newTables(t)
	var keys [][]byte
	for i := range scanChunk + 2000 {
		keys = append(keys, state.TableKey("default", []string{"a"}, fmt.Sprintf("t%06d", i)))
	}
	s.fill(t, keys...)
	want := []string{"t000000", "t000999", "t004999", "t005000", "t005001", "t006000"}
	may := func(n string) bool { return slices.Contains(want, n) }
	for _, f := range []Filter{
		FilterFunc(may), filter{may, only(append([]string{"gone"}, want...)...)},
		filter{may, []state.NameRange{state.OneName("gone"), state.NamesWith("t000"), {From: "t0049", To: "t005001"}, {From: "t005001"}}},
	} {
		var got []string
		page := Page{Paged: true, Size: 3, Filter: f}
		for pages := 1; ; pages++ {
			list, err := s.list(page)
			if err != nil {
				t.Fatal(err)
			}
			ids, next := entries(t, list)
			if len(ids) != 3 || (next == "") != (pages == 2) {
				t.Fatalf("page %d has %d entries, next %q", pages, len(ids), next)
			}
			got = append(got, ids...)
			if page.Token = next; next == "" {
				break
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	}
}

// If the filter hides nearly all entries, a page may end before it is full. Such a page has at least one entry, and at
// least one more visible entry follows it.
func TestAPageThatLooksAtMuchEndsEarly(t *testing.T) {
	t.Parallel()
	s := newTables(t)
	var keys [][]byte
	for i := range 7 * scanChunk {
		keys = append(keys, state.TableKey("default", []string{"a"}, fmt.Sprintf("t%06d", i)))
	}
	s.fill(t, keys...)
	name := func(i int) string { return fmt.Sprintf("t%06d", i) }
	want := []string{name(1), name(2), name(5 * scanChunk), name(5*scanChunk + 1), name(6 * scanChunk)}
	looked := 0
	page := Page{Paged: true, Size: 100, Filter: FilterFunc(func(n string) bool {
		looked++
		return slices.Contains(want, n)
	})}
	for pages, wanted := range [][]string{want[:2], want[2:3], want[3:]} {
		looked = 0
		list, err := s.list(page)
		if err != nil {
			t.Fatal(err)
		}
		list.most = 2 * scanChunk
		ids, next := entries(t, list)
		var got []string
		got = append(got, ids...)
		if !slices.Equal(got, wanted) || (next == "") != (pages == 2) || looked > 6*scanChunk {
			t.Fatalf("page %d is %q, next %q, want %q; it looked at %d", pages, got, next, wanted, looked)
		}
		page.Token = next
	}
	// Without pagination, the response has all entries.
	list, err := s.list(Page{Filter: page.Filter})
	if err != nil {
		t.Fatal(err)
	}
	list.most = 1
	if ids, next := entries(t, list); len(ids) != len(want) || next != "" {
		t.Errorf("without pages: %d entries, next %q", len(ids), next)
	}
}

// A listing stops scanning when its client disconnects.
func TestAListingStopsWhenItsClientLeaves(t *testing.T) {
	t.Parallel()
	s := newTables(t)
	var keys [][]byte
	for i := range 2 * scanChunk {
		keys = append(keys, state.TableKey("default", []string{"a"}, fmt.Sprintf("t%06d", i)))
	}
	s.fill(t, keys...)
	ctx, leave := context.WithCancel(t.Context())
	looked := 0
	list, err := s.list(Page{Filter: FilterFunc(func(string) bool {
		looked++
		leave()
		return false
	})})
	if err != nil {
		t.Fatal(err)
	}
	defer list.Close()
	if _, err := list.Each(ctx, func(string) error { return nil }); !errors.Is(err, context.Canceled) || looked != 1 {
		t.Errorf("%v after %d entries", err, looked)
	}
}

// A listing shows one state, however long it takes to read.
func TestAListingIsOfOneState(t *testing.T) {
	t.Parallel()
	s := newTables(t)
	const n = 2*listChunk + 10
	var keys [][]byte
	for i := range n {
		keys = append(keys, state.TableKey("default", []string{"a"}, fmt.Sprintf("t%05d", i)))
	}
	s.fill(t, keys...)
	list, err := s.list(Page{})
	if err != nil {
		t.Fatal(err)
	}
	defer list.Close()
	seen := 0
	next, err := list.Each(t.Context(), func(string) error {
		if seen++; seen == 1 {
			for _, key := range keys[n/2:] {
				s.remove(t, key)
			}
			s.fill(t, state.TableKey("default", []string{"a"}, "u"))
		}
		return nil
	})
	if err != nil || next != "" || seen != n {
		t.Errorf("%d entries of %d, next %q, error %v", seen, n, next, err)
	}
	broken := errors.New("broken")
	again, err := s.list(Page{})
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if _, err := again.Each(t.Context(), func(string) error { return broken }); !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
}

// FuzzPageToken checks that any page token is either refused or points into the requested listing.
func FuzzPageToken(f *testing.F) {
	all := state.TablesOf("default", []string{"a"})
	f.Add(pageToken(all, state.TableKey("default", []string{"a"}, "t")))
	f.Add(pageToken(state.TablesOf("default", []string{"b"}), state.TableKey("default", []string{"b"}, "t")))
	f.Add(pageToken(all, all.End))
	f.Add("")
	f.Add(strings.Repeat("A", 1000))
	f.Fuzz(func(t *testing.T, token string) {
		start, err := pageStart(all, token)
		if err != nil {
			if KindOf(err) != KindInvalid || start != nil {
				t.Fatalf("%q: %v", token, err)
			}
			return
		}
		if bytes.Compare(start, all.Start) < 0 || bytes.Compare(start, all.End) > 0 {
			t.Fatalf("%q leads to %x", token, start)
		}
		if raw, err := base64.RawURLEncoding.DecodeString(token); token != "" && (err != nil || pageToken(all, raw[tokenScopeBytes:]) == "") {
			t.Fatalf("%q is no token of ours", token)
		}
	})
}
