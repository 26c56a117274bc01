package maintenance_test

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

// walk returns the files that the table t reaches.
func (s *site) walk(ctx context.Context, folders ...string) (files []reach.File) {
	s.t.Helper()
	loaded, err := s.cat.LoadTable(ctx, "", ident("t"), catalog.LoadOptions{})
	if err != nil {
		s.t.Fatal(err)
	}
	table, err := reach.ReadMetadata(ctx, s.store, loaded.MetadataLocation)
	if err != nil {
		s.t.Fatal(err)
	}
	err = reach.Walker{Store: s.store, Folders: folders}.Table(ctx, loaded.MetadataLocation, table, nil, func(f reach.File) error {
		files = append(files, f)
		return nil
	})
	if err != nil {
		s.t.Fatal(err)
	}
	if last := files[len(files)-1]; last.Location != loaded.MetadataLocation {
		s.t.Errorf("the last file is %+v", last)
	}
	return files
}

func TestReachFindsEachFileAndChangesNone(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	location := s.create("t", map[string]string{"write.metadata.previous-versions-max": "2"})
	s.fill("t", location, 5, 3)
	all := s.files()
	var reached []string
	heights := map[string]int{}
	for _, f := range s.walk(t.Context(), location) {
		if f.Outside || f.Missing {
			t.Errorf("got %+v", f)
		}
		reached = append(reached, f.Location)
		for _, part := range []string{"/data/", "-m0-", "/snap-", "/00000-", "/00003-", "/00005-", "/00006-"} {
			if strings.Contains(strings.TrimPrefix(f.Location, location), part) {
				heights[part] = f.Height
			}
		}
	}
	slices.Sort(reached)
	if diff := cmp.Diff(all, reached); diff != "" {
		t.Errorf("(-there +reached)\n%s", diff)
	}
	want := map[string]int{"/data/": 0, "-m0-": 1, "/snap-": 2, "/00000-": 3, "/00003-": 4, "/00005-": 5, "/00006-": 6}
	if diff := cmp.Diff(want, heights); diff != "" {
		t.Errorf("heights (-want +got)\n%s", diff)
	}
	s.wantFiles(all)
}

func TestReachReportsWhatItCanNotFollow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	location := s.create("t", nil)
	s.fill("t", location, 2, 1)
	all := s.files()
	manifest := all[slices.IndexFunc(all, func(f string) bool { return strings.Contains(f, "/1-m0-") })]
	if err := os.Remove(path(manifest)); err != nil {
		t.Fatal(err)
	}
	var missing, outside []string
	for _, f := range s.walk(t.Context(), location+"/metadata") {
		if f.Missing {
			missing = append(missing, f.Location)
		}
		if f.Outside {
			outside = append(outside, f.Location)
		}
	}
	if !slices.Equal(missing, []string{manifest}) || len(outside) != 1 || !strings.HasPrefix(outside[0], location+"/data/p=0%2F/2-") {
		t.Errorf("missing are %v, outside %v", missing, outside)
	}
}
