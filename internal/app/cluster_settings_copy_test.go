package app_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestClusterSettingsCopyIsEncrypted(t *testing.T) {
	t.Parallel()
	const change = `{"set":{"s3-access-key-id":"id","s3-secret-access-key":"planted"}}`
	n := startReady(t, t.TempDir(), withSecretKey(t, nil))
	restart := func(setting, value string) {
		n.stop(t)
		n.set[setting] = value
		n = startReady(t, n.dir, n.set)
	}
	awaitCopy := func(when string) {
		await.True(t, "the copy "+when, func() bool {
			text, err := os.ReadFile(filepath.Join(n.dir, "settings", "current.json"))
			nextStart := settings(t, n.dir, flags{"secret-key": n.set["secret-key"]})
			return err == nil && !strings.Contains(string(text), "planted") && nextStart.S3.SecretAccessKey == "planted"
		})
	}
	newKey := func() string { return withSecretKey(t, nil)["secret-key"] }
	n.applyConfig(t, 1, `{"set":{"token-lifetime":"2h"}}`)
	n.applyConfig(t, 2, change)
	awaitCopy("after a change")

	n.set["secret-key-previous"] = n.set["secret-key"]
	restart("secret-key", newKey())
	awaitCopy("during a rotation")

	delete(n.set, "secret-key-previous")
	restart("secret-key", newKey())
	if code, _ := n.try(t, "POST", configPath, change); code == 200 {
		t.Error("a node with a wrong key has changed the settings")
	}
	n.must(t, 200, "POST", "/management/v1/secrets/rotate?force=true", "")
	if response := n.applyConfig(t, 3, change); !strings.Contains(response, "this version lacks them") {
		t.Errorf("no warning of the lost secrets in %s", response)
	}
	awaitCopy("after the loss of the key")
	wantValues(t, n.awaitConfig(t, 1, 3, "token-lifetime"), "cluster: 2h")
}
