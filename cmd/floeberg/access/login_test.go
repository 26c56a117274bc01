package access_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// The cluster is a stub, so that polls can fail. test/suites/console tests a login with a real identity provider.
func TestLoginSurvivesFailedPollsAndEndsThePreviousLogin(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	var polls atomic.Int32
	var ended atomic.Value
	token := func(poll int32) string { return fmt.Sprintf("fbl_%043d", poll) }
	stub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case management.PathLoginCodes:
			fmt.Fprint(w, `{"device_code":"d","expires_in":60}`)
		case management.PathLoginPoll:
			switch poll := polls.Add(1); poll {
			case 1:
				panic(http.ErrAbortHandler)
			case 2:
				w.WriteHeader(http.StatusBadGateway)
			default:
				fmt.Fprintf(w, `{"token":%q}`, token(poll))
			}
		case client.LoginTokenPath:
			ended.Store(r.Header.Get("Authorization"))
			fallthrough
		default:
			fmt.Fprint(w, `{}`)
		}
	}))
	defer stub.Close()
	for _, line := range []string{"login --name admin --key " + clitest.AdminKey + " " + stub.URL, "login", "login", "login --key " + clitest.AdminKey} {
		if code, _, stderr := clitest.Command(t, strings.Fields(line)...); code != clitest.ExitDone {
			t.Fatalf("%s: %s", line, stderr)
		}
	}
	sso := strings.NewReplacer("http://", "", ":", "_").Replace(stub.URL) + "-sso"
	if got := ended.Load(); got != "Bearer "+token(3) {
		t.Errorf("the second login ended %v", got)
	}
	for line, want := range map[string]string{"token": clitest.AdminKey, "token --context " + sso: token(4), "token --context admin": clitest.AdminKey} {
		if _, stdout, _ := clitest.Command(t, strings.Fields(line)...); stdout != want+"\n" {
			t.Errorf("%s printed %q, want %s", line, stdout, want)
		}
	}
}
