// Package keycloak runs Keycloak, an OpenID Connect provider, on a free loopback port and in memory.
package keycloak

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// admin is the name and the password of the administrator.
const admin = "admin"

// Server is a running Keycloak.
type Server struct {
	*process.Service
	URL string
}

// Start runs Keycloak until the test ends. It has only the realm master.
func Start(t testing.TB) *Server {
	t.Helper()
	launcher, java := filepath.Join(tool(t, "keycloak.sh"), "bin", "kc.sh"), tool(t, "java.sh")
	s := &Server{}
	s.Service = process.Serve(t, "Keycloak", func(port int) *exec.Cmd {
		s.URL = fmt.Sprintf("http://127.0.0.1:%d", port)
		cmd := exec.Command(launcher, "start", "--optimized", "--cache=local", "--http-enabled=true", "--http-host=127.0.0.1", fmt.Sprint("--http-port=", port), "--hostname="+s.URL,
			"--bootstrap-admin-username="+admin, "--bootstrap-admin-password="+admin)
		// Turn off the JVM's optimizing compiler, so that Keycloak starts sooner on a machine with few CPUs.
		cmd.Env = append(os.Environ(), "JAVA="+java, "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1")
		return cmd
	}, func(int) (string, int) { return s.URL + "/realms/master", http.StatusOK })
	return s
}

// tool returns the path that a script in test/tools prints.
func tool(t testing.TB, script string) string {
	t.Helper()
	root, err := cluster.ModuleRoot()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(root, "test", "tools", script))
	cmd.Stderr = t.Output()
	printed, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	return strings.TrimSpace(string(printed))
}

// Token returns an access token of a realm.
func (s *Server) Token(t testing.TB, realm string, form url.Values) string {
	t.Helper()
	_, body := s.send(t, http.MethodPost, "/realms/"+realm+"/protocol/openid-connect/token", form.Encode(), http.Header{"Content-Type": {"application/x-www-form-urlencoded"}})
	var response struct {
		Token string `json:"access_token"`
	}
	if err := json.Unmarshal(body, &response); err != nil {
		t.Fatal(err)
	}
	return response.Token
}

// JoinAsService puts the service account of a client into a group.
func (s *Server) JoinAsService(t testing.TB, realm, client, group string) {
	t.Helper()
	find := func(query string) string {
		_, body := s.send(t, http.MethodGet, "/admin/realms/"+realm+query, "", s.asAdmin(t))
		var found []struct{ ID string }
		if err := json.Unmarshal(body, &found); err != nil || len(found) != 1 {
			t.Fatalf("%s: %s, %v", query, body, err)
		}
		return found[0].ID
	}
	s.Administer(t, http.MethodPut, "/"+realm+"/users/"+find("/users?exact=true&username=service-account-"+client)+"/groups/"+find("/groups?search="+group), "")
}

// Administer sends JSON to a path below /admin/realms. If the request creates an object, Administer returns the object's id.
func (s *Server) Administer(t testing.TB, method, below, body string) string {
	t.Helper()
	header, _ := s.send(t, method, "/admin/realms"+below, body, s.asAdmin(t))
	return path.Base(header.Get("Location"))
}

func (s *Server) asAdmin(t testing.TB) http.Header {
	t.Helper()
	token := s.Token(t, "master", url.Values{"grant_type": {"password"}, "client_id": {"admin-cli"}, "username": {admin}, "password": {admin}})
	return http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token}}
}

func (s *Server) send(t testing.TB, method, target, body string, header http.Header) (http.Header, []byte) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, s.URL+target, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header = header
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: %s %s, %v", method, target, res.Status, text, err)
	}
	return res.Header, text
}
