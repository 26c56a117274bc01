package tlsfiles_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

var errInvalid = errors.New("invalid")

func TestReloader(t *testing.T) {
	t.Parallel()
	files := tlsfiles.Files{CA: filepath.Join(t.TempDir(), "ca"), Cert: filepath.Join(t.TempDir(), "cert")}
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(files.Cert, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	parse := func(f tlsfiles.Files) (*string, error) {
		raw, err := os.ReadFile(f.Cert)
		if err != nil || string(raw) == "invalid" {
			return nil, errors.Join(errInvalid, err)
		}
		return new(string(raw)), nil
	}
	var reloads []error
	if _, err := tlsfiles.New(files, parse, nil); !errors.Is(err, errInvalid) {
		t.Errorf("without the files: %v", err)
	}
	write("1")
	r, err := tlsfiles.New(files, parse, func(_ *string, err error) { reloads = append(reloads, err) })
	if err != nil {
		t.Fatal(err)
	}
	check := func(want string, count int) {
		t.Helper()
		if got := *r.Current(); got != want || len(reloads) != count {
			t.Errorf("%q after %d reloads, want %q after %d", got, len(reloads), want, count)
		}
	}
	r.Poll()
	check("1", 0)
	write("22")
	r.Poll()
	check("1", 0) // the files may still change
	r.Poll()
	r.Poll()
	check("22", 1)
	write("invalid")
	r.Poll()
	r.Poll()
	r.Poll()
	check("22", 2)
	if !errors.Is(reloads[1], errInvalid) {
		t.Error(reloads[1])
	}
	if err := r.Reload(files); !errors.Is(err, errInvalid) {
		t.Error(err)
	}
	write("4444")
	if err := r.Reload(files); err != nil {
		t.Error(err)
	}
	check("4444", 4)
}
