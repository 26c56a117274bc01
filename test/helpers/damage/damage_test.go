package damage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func folderWith(t *testing.T, content string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "file"), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestKindsChangeTheContentAndNotOnlySpareBlocks(t *testing.T) {
	t.Parallel()
	blocks := func(letters string) (out string) {
		for _, letter := range letters {
			out += strings.Repeat(string(letter), blockBytes)
		}
		return out
	}
	for _, tc := range []struct {
		kind       Kind
		file, want string
	}{
		{Empty, "12345678", ""},
		{CutShort, "12345678", "1234"},
		{ZeroedHalf, "12345678", "1234\x00\x00\x00\x00"},
		{ZeroedEnd, "12345678", "123456\x00\x00"},
		{Older, "12345678", "old"},
		{CutShort, blocks("abcd------"), blocks("ab")},
		{ZeroedEnd, blocks("abcd--"), blocks("abc\x00\x00\x00")},
	} {
		dir := folderWith(t, tc.file)
		if err := (Loss{"file", tc.kind}).Apply(dir, folderWith(t, "old")); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(filepath.Join(dir, "file")); err != nil || string(got) != tc.want {
			t.Errorf("%s of %.8q: %d bytes %.8q, %v; want %d bytes %.8q", tc.kind, tc.file, len(got), got, err, len(tc.want), tc.want)
		}
	}
}

func TestListLeavesOutLossesThatChangeNothing(t *testing.T) {
	t.Parallel()
	got, err := List(folderWith(t, ""), folderWith(t, ""))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]Loss{{".", Missing}, {".", Empty}, {"file", Missing}}, got); diff != "" {
		t.Error(diff)
	}
}
