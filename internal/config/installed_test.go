package config_test

import (
	"encoding/pem"
	"errors"
	"io/fs"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/config"
)

func certificate() string {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
}

func TestWorkersGetOnlyTheCertificatesOfTheStoreCA(t *testing.T) {
	t.Parallel()
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("hush")})
	cfg, err := load(t, config.Sources{Flags: map[string]string{"s3-ca": file(t, string(key)+certificate())}})
	if err != nil {
		t.Fatal(err)
	}
	if got := cfg.Storage().WithoutCredentials().S3CA; got != certificate() {
		t.Error(got)
	}
}

func TestInstalled(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	write := func(path, text string) {
		if err := errors.Join(os.MkdirAll(filepath.Dir(root+path), 0o700), os.WriteFile(root+path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := config.Installed(root); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a file: %v", err)
	}
	write(config.InstalledFile, "")
	write(config.InstalledEnvironment, "#A=0\n\nA=x= \r\nB='\\$'\nC = \"\\\"\\$\"\nD=a\\\nb")
	from, err := config.Installed(root)
	if err != nil || from.File() != root+config.InstalledFile || !slices.Equal(from.Environ, []string{"A=x=", `B=\$`, `C="$`, "D=ab"}) {
		t.Errorf("%+v, %v", from, err)
	}
	write(config.InstalledEnvironment, "export A=hush")
	if _, err := config.Installed(root); err == nil || strings.Contains(err.Error(), "hush") {
		t.Errorf("with export: %v", err)
	}
}
