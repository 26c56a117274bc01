package join_test

import (
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/certs"
	"github.com/floeberg/floeberg/internal/install/join"
)

func TestParse(t *testing.T) {
	t.Parallel()
	token := join.Token{Addresses: []string{"10.0.0.1:8181", "[fd00::2]:8181"}, CA: sha256.Sum256(nil), Secret: [20]byte{1, 2, 3}}
	text := token.Text()
	for _, pasted := range []string{
		text, " \t" + text + "\r\n", `"` + text + `"`, "\u201c" + text + "\u201d", "`" + text + "`", "\ufeff" + text + "\u00a0", strings.ToUpper(text),
		text[:4] + "\n> " + text[4:70] + " \\\n  " + text[70:], "$ sudo floeberg join '" + text + "'\n",
	} {
		if got, err := join.Parse(pasted); err != nil || !reflect.DeepEqual(got, token) {
			t.Errorf("%q: %v", pasted, err)
		}
	}
	damaged := []string{text + text, text + "a", "TOKEN"}
	for i := range text {
		damaged = append(damaged, text[:i], text[i+1:], text[:i]+text[i+1:], text[:i]+string(rune(text[i]^1))+text[i+1:])
	}
	for _, pasted := range damaged {
		if _, err := join.Parse(pasted); !strings.Contains(fmt.Sprint(err), "floeberg cluster token") {
			t.Errorf("%q: %v", pasted, err)
		}
	}
}

// Fetch must not send the token's secret to a server that merely returns the right CA certificate. The certificate is public, so it does not
// authenticate the server.
func TestFetchVerifiesBeforeItSendsTheSecret(t *testing.T) {
	t.Parallel()
	files, err := certs.MakeCA(certs.CAOptions{Dir: t.TempDir(), Now: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(files.Certificate)
	if err != nil {
		t.Fatal(err)
	}
	ca, _ := pem.Decode(text)
	for offset, want := range map[time.Duration]string{0: "the token was not sent", time.Hour: "synchronize", -time.Hour: "synchronize"} {
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet || r.ContentLength != 0 {
				t.Errorf("the server got a %s with %d bytes", r.Method, r.ContentLength)
			}
			_ = json.NewEncoder(w).Encode(management.AdmissionHello{CA: ca.Bytes, Time: time.Now().Add(offset)})
		}))
		t.Cleanup(server.Close)
		token := join.Token{Addresses: []string{server.Listener.Addr().String()}, CA: sha256.Sum256(ca.Bytes)}
		if _, err := join.Fetch(t.Context(), token, join.Request{NodeID: "n2", IP: "10.0.0.2"}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
