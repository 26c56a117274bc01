package client_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

// A change that fails in the TLS handshake was not sent, and the error says how to fix the cause.
func TestAdviceForTLS(t *testing.T) {
	secure := httptest.NewUnstartedServer(http.NotFoundHandler())
	secure.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	secure.StartTLS()
	defer secure.Close()
	plain := httptest.NewServer(http.NotFoundHandler())
	defer plain.Close()
	for _, tc := range []struct{ address, file, want string }{
		{secure.URL, "", "set SSL_CERT_FILE to the certificate of the CA"},
		{secure.URL, filepath.Join(t.TempDir(), "ca.crt"), "ca.crt: no such file"},
		{secure.URL, "tls_test.go", "SSL_CERT_FILE=tls_test.go does not contain the CA"},
		{strings.Replace(secure.URL, "127.0.0.1", "localhost", 1), "", "use a name that the certificate has"},
		{strings.Replace(secure.URL, "https", "http", 1), "", "begin the address with https://"},
		{strings.Replace(plain.URL, "http", "https", 1), "", "begin the address with http://"},
	} {
		t.Setenv("SSL_CERT_FILE", tc.file)
		err := newClient(t, tc.address).Post(t.Context(), "/x", nil, nil)
		if err == nil || !strings.Contains(err.Error(), tc.want) || strings.Contains(err.Error(), "may have been made") {
			t.Errorf("%s: %v; want %q", tc.address, err, tc.want)
		}
	}
}
