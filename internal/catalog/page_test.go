package catalog

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

func TestPages(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "a")
	mustNamespace(t, c, "b")
	for i := range 25 {
		mustTable(t, c, "a", fmt.Sprintf("t%02d", i))
	}
	seen := make(map[string]int)
	page := ledger.Page{Paged: true, Size: 7}
	for rounds := 0; ; rounds++ {
		list, err := c.ListTables(t.Context(), ledger.Read{}, "", Namespace{"a"}, page)
		if err != nil {
			t.Fatal(err)
		}
		ids, next := entries(t, list)
		if len(ids) > 7 {
			t.Fatalf("a page has %d entries", len(ids))
		}
		for _, id := range ids {
			seen[id.Name]++
		}
		if next == "" {
			break
		}
		if rounds > 10 {
			t.Fatal("the listing does not end")
		}
		page.Token = next
		// Creating and dropping a table between two pages must not affect the listing of the other tables.
		gone := fmt.Sprintf("new%d", rounds)
		mustTable(t, c, "a", gone)
		if _, err := c.DropTable(t.Context(), ledger.Change{}, "", ident("a", gone), false); err != nil {
			t.Fatal(err)
		}
		_, err = c.ListTables(t.Context(), ledger.Read{}, "", Namespace{"b"}, page)
		wantKind(t, err, ledger.KindInvalid)
	}
	for i := range 25 {
		if n := seen[fmt.Sprintf("t%02d", i)]; n != 1 {
			t.Errorf("t%02d was listed %d times", i, n)
		}
	}
	for _, token := range []string{"x", "????", "AAAAAAAAAAAA"} {
		_, err := c.ListTables(t.Context(), ledger.Read{}, "", Namespace{"a"}, ledger.Page{Paged: true, Token: token})
		wantKind(t, err, ledger.KindInvalid)
	}
	whole, err := c.ListTables(t.Context(), ledger.Read{}, "", Namespace{"a"}, ledger.Page{Size: 3})
	if err != nil {
		t.Fatal(err)
	}
	if ids, next := entries(t, whole); len(ids) != 25 || next != "" {
		t.Errorf("without a token the listing is %d entries, next %q", len(ids), next)
	}
	_, err = c.ListTables(t.Context(), ledger.Read{}, "", Namespace{"none"}, ledger.Page{})
	wantKind(t, err, ledger.KindNoSuchNamespace)
	_, err = c.ListNamespaces(t.Context(), ledger.Read{}, "", Namespace{"none"}, ledger.Page{})
	wantKind(t, err, ledger.KindNoSuchNamespace)
	_, err = c.ListNamespaces(t.Context(), ledger.Read{}, "nowhere", nil, ledger.Page{})
	wantKind(t, err, ledger.KindNoSuchWarehouse)
}

// fill puts entries into the state as they are stored, many in one transaction.
func (s *site) fill(t rapid.TB, keys ...[]byte) {
	t.Helper()
	for batch := range slices.Chunk(keys, 1000) {
		tx := &command.Transaction{}
		for _, key := range batch {
			tx.Writes = append(tx.Writes, command.PutValue(key, nil))
		}
		if _, err := s.log.Propose(s.t.Context(), tx); err != nil {
			t.Fatal(err)
		}
	}
}

func (s *site) remove(t rapid.TB, key []byte) {
	t.Helper()
	if _, err := s.log.Propose(s.t.Context(), &command.Transaction{Writes: []*command.Write{command.DeleteKey(key)}}); err != nil {
		t.Fatal(err)
	}
}

// kinds describes each kind of entry that can be listed: how to build its key, and how to read a page of names.
var kinds = map[string]struct {
	key  func(parent, name string) []byte
	list func(t rapid.TB, c *Catalog, parent string, page ledger.Page) (names []string, next string)
}{
	"tables": {
		key: func(parent, name string) []byte { return state.TableKey("default", []string{parent}, name) },
		list: func(t rapid.TB, c *Catalog, parent string, page ledger.Page) (names []string, next string) {
			list, err := c.ListTables(context.Background(), ledger.Read{}, "", Namespace{parent}, page)
			if err != nil {
				t.Fatal(err)
			}
			ids, next := entries(t, list)
			for _, id := range ids {
				if len(id.Namespace) != 1 || id.Namespace[0] != parent {
					t.Fatalf("%v is not in %q", id, parent)
				}
				names = append(names, id.Name)
			}
			return names, next
		},
	},
	"namespaces": {
		key: func(parent, name string) []byte { return state.NamespaceKey("default", []string{parent, name}) },
		list: func(t rapid.TB, c *Catalog, parent string, page ledger.Page) (names []string, next string) {
			list, err := c.ListNamespaces(context.Background(), ledger.Read{}, "", Namespace{parent}, page)
			if err != nil {
				t.Fatal(err)
			}
			paths, next := entries(t, list)
			for _, path := range paths {
				if len(path) != 2 || path[0] != parent {
					t.Fatalf("%v is not in %q", path, parent)
				}
				names = append(names, path[1])
			}
			return names, next
		},
	},
}

// An entry that exists during the whole listing appears exactly once, in byte order, even if other entries are created and dropped between pages.
func TestPagesWhileEntriesComeAndGo(t *testing.T) {
	t.Parallel()
	for kind, k := range kinds {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			c := s.node()
			parents := 0
			rapid.Check(t, func(t *rapid.T) {
				parents++
				parent := fmt.Sprintf("p%d", parents)
				mustNamespace(s.t, c, parent)
				// These namespaces have adjacent keys. Their entries must not appear in the listing.
				for _, other := range []string{parent + "\x01", parent[:len(parent)-1] + "\x00"} {
					s.fill(t, k.key(other, "x"), state.TableKey("default", []string{parent, "deeper"}, "x"), state.ViewKey("default", []string{parent}, "x"))
				}
				// Use short names from a small alphabet, so that many names are prefixes of other names.
				name := rapid.StringOfN(rapid.RuneFrom([]rune("ab\x00\x1f/\u00e9\U0001f600")), 1, 4, -1)
				there := map[string]bool{}
				stayed := map[string]bool{}
				for _, n := range rapid.SliceOfN(name, 0, 40).Draw(t, "names") {
					there[n], stayed[n] = true, true
					s.fill(t, k.key(parent, n))
				}
				page := ledger.Page{Paged: true, Size: rapid.IntRange(1, 7).Draw(t, "page size")}
				may := func(string) bool { return true }
				switch rapid.IntRange(0, 3).Draw(t, "filter") {
				case 1:
					may = func(n string) bool { return !strings.Contains(n, "b") }
					page.Filter = ledger.FilterFunc(may)
				case 2:
					of := rapid.SliceOfN(name, 0, 8).Draw(t, "may be seen")
					slices.Sort(of)
					of = slices.Compact(of)
					may = func(n string) bool { return slices.Contains(of, n) }
					page.Filter = filter{may: may, ranges: only(of...)}
				case 3:
					prefix := name.Draw(t, "prefix")
					may = func(n string) bool { return strings.HasPrefix(n, prefix) && !strings.HasSuffix(n, "b") || n == "\x00" }
					page.Filter = filter{may: may, ranges: []state.NameRange{state.OneName("\x00"), state.NamesWith(prefix)}}
					if strings.HasPrefix("\x00", prefix) || prefix < "\x00" {
						page.Filter = filter{may: may, ranges: []state.NameRange{state.NamesWith(prefix)}}
					}
				}
				seen := map[string]int{}
				var order []string
				for rounds := 0; ; rounds++ {
					if rounds > 400 {
						t.Fatal("the listing does not end")
					}
					names, next := k.list(t, c, parent, page)
					if len(names) > page.Size || next != "" && len(names) != page.Size {
						t.Fatalf("a page of %d has %d entries and next %q", page.Size, len(names), next)
					}
					for _, n := range names {
						if !there[n] || !may(n) {
							t.Fatalf("%q is listed and not there, or not to be seen", n)
						}
						seen[n]++
					}
					if order = append(order, names...); next == "" {
						break
					}
					// The token contains only the key of the last entry that the client has seen.
					if raw, err := base64.RawURLEncoding.DecodeString(next); err != nil || !bytes.HasSuffix(raw, k.key(parent, names[len(names)-1])) {
						t.Fatalf("after %q the token is %q", names, raw)
					}
					page.Token = next
					for range rapid.IntRange(0, 3).Draw(t, "changes") {
						n := name.Draw(t, "changed")
						if there[n] {
							s.remove(t, k.key(parent, n))
						} else {
							s.fill(t, k.key(parent, n))
						}
						there[n] = !there[n]
						delete(stayed, n)
					}
				}
				for n := range stayed {
					if may(n) && seen[n] != 1 {
						t.Fatalf("%q stayed and was seen %d times", n, seen[n])
					}
				}
				if !slices.IsSorted(order) || len(slices.Compact(slices.Clone(order))) != len(order) {
					t.Fatalf("seen as %q", order)
				}
				whole, next := k.list(t, c, parent, ledger.Page{Filter: page.Filter})
				want := slices.DeleteFunc(slices.Sorted(maps.Keys(maps.Collect(alive(there)))), func(n string) bool { return !may(n) })
				if next != "" || !slices.Equal(whole, want) {
					t.Fatalf("the whole is %q, want %q", whole, want)
				}
			})
		})
	}
}

// filter selects the visible entries of a listing.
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

func alive(there map[string]bool) func(yield func(string, bool) bool) {
	return func(yield func(string, bool) bool) {
		for n, is := range there {
			if is && !yield(n, true) {
				return
			}
		}
	}
}

// BenchmarkPages reads 10,000 tables in pages of 1,000.
func BenchmarkPages(b *testing.B) {
	s := newSite(b)
	c := s.node()
	mustNamespace(b, c, "a")
	var keys [][]byte
	for i := range 10_000 {
		keys = append(keys, state.TableKey("default", []string{"a"}, fmt.Sprintf("table_%05d", i)))
	}
	s.fill(b, keys...)
	page := ledger.Page{Paged: true, Size: 1000}
	for b.Loop() {
		list, err := c.ListTables(b.Context(), ledger.Read{}, "", Namespace{"a"}, page)
		if err != nil {
			b.Fatal(err)
		}
		_, page.Token = entries(b, list)
	}
}
