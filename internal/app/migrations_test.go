package app_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// A node starts on a key without its index entry, and on a task that it can't read.
func TestMigrationsOfANode(t *testing.T) {
	t.Parallel()
	n := startReady(t, t.TempDir(), flags{"bootstrap-key": adminKey})
	key, err := state.Encode(&state.APIKey{Id: "key-old", Name: "old", Groups: []string{"reader"}})
	if err != nil {
		t.Fatal(err)
	}
	task := state.TaskKey([]byte("0123456789abcdef"))
	if err := n.Write(t.Context(), command.PutValue(state.APIKeyKey(authn.HashKey("fb_old")), key), command.PutValue(task, []byte{0xFF})); err != nil {
		t.Fatal(err)
	}
	n = n.restartWith(t, nil)
	n.awaitReady(t)
	status := n.awaitProblems(t, "migration-fails")
	if warnings := strings.Join(status.Warnings, "\n"); !strings.Contains(warnings, "the migration of tasks fails") {
		t.Errorf("the status does not name the step:\n%s", warnings)
	}
	await.True(t, "the key's entry", func() bool {
		code, _ := n.try(t, http.MethodPost, "/management/v1/keys/key-old/revoke", "")
		return code == http.StatusOK
	})
	if err := n.Write(t.Context(), command.DeleteKey(task)); err != nil {
		t.Fatal(err)
	}
	n.awaitProblems(t, "-migration-fails")
}
