package settings

import (
	"testing"

	"github.com/floeberg/floeberg/internal/config"
)

func TestRestoredSTSFollowsTheRecoveryFilesStore(t *testing.T) {
	t.Parallel()
	dataDir := t.TempDir()
	own := config.ClusterSettings{Values: map[string]string{"s3-endpoint": "https://file.invalid"}}
	if err := own.Save(config.ClusterDirectory(dataDir)); err != nil {
		t.Fatal(err)
	}
	running, err := config.Load(config.Sources{Flags: map[string]string{"node-id": "n1", "data-dir": dataDir}})
	if err != nil {
		t.Fatal(err)
	}
	var s Settings
	s.running.Store(running)
	for restored, want := range map[string]string{"https://backup.invalid": "https://file.invalid", "https://sts.invalid": "https://sts.invalid"} {
		values := s.withOwn(map[string]string{"s3-endpoint": "https://backup.invalid", "s3-sts-endpoint": restored})
		if got := values["s3-sts-endpoint"]; got != want {
			t.Errorf("the STS at %s is now at %s, want %s", restored, got, want)
		}
	}
}
