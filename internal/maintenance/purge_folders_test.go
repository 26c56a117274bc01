package maintenance_test

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

func TestPurgeRemovesEmptyFolders(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		// afterDrop runs before the purge.
		afterDrop  func(s *site, location string)
		kept, gone []string
	}{
		"all": {func(*site, string) {}, []string{"", "/t2/data"}, []string{"/t"}},
		"beside an unknown file": {
			func(s *site, location string) { s.write(location+"/data/other/file", nil) },
			[]string{"/t/data/other"}, []string{"/t/metadata", "/t/data/empty"},
		},
		"none of a new table": {func(s *site, _ string) { s.create("t", nil) }, []string{"/t/metadata", "/t/data/empty"}, nil},
		"none of a staged table": {func(s *site, location string) {
			_, err := s.cat.CreateTable(s.t.Context(), ledger.Change{}, "", catalog.CreateTable{
				Identifier: ident("t"), Location: location, Schema: json.RawMessage(schema), Stage: true,
			})
			if err != nil {
				s.t.Fatal(err)
			}
		}, []string{"/t/metadata", "/t/data/empty"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inSite(t, func(t *testing.T, s *site) {
				location := s.create("t", nil)
				s.fill("t", location, 2, 3)
				for _, folder := range []string{location + "/data/empty", s.create("t2", nil) + "/data"} {
					if err := os.MkdirAll(path(folder), 0o755); err != nil {
						t.Fatal(err)
					}
				}
				s.drop("t")
				tc.afterDrop(s, location)
				s.start(&node{name: "a"})
				s.awaitDone()
				for _, folder := range tc.kept {
					if _, err := os.Stat(s.dir + "/ns" + folder); err != nil {
						t.Error(err)
					}
				}
				for _, folder := range tc.gone {
					if _, err := os.Stat(s.dir + "/ns" + folder); !os.IsNotExist(err) {
						t.Errorf("%s is still there: %v", folder, err)
					}
				}
			})
		})
	}
}
