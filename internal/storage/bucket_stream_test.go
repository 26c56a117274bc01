package storage_test

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
)

// If a store accepts only the start of a part, the client sends the rest.
func TestGoogleTakesPartOfAPart(t *testing.T) {
	t.Parallel()
	body := noise(9 << 20)
	const session = "https://storage.googleapis.com/upload/session?upload_id=1"
	var ranges []string
	var got []byte
	w := &faultInjector{script: func(n int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
		if n == 1 {
			response, err := respond(r, 200, "")
			response.Header.Set("Location", session)
			return response, err
		}
		if r.URL.String() != session {
			t.Errorf("it sends to %s", r.URL)
		}
		ranges = append(ranges, r.Header.Get("Content-Range"))
		sent := new(bytes.Buffer)
		if _, err := sent.ReadFrom(r.Body); err != nil {
			t.Error(err)
		}
		has := ""
		switch n {
		case 2: // The store accepts half a megabyte.
			got = append(got, sent.Next(512<<10)...)
			has = "bytes=0-524287"
		case 3: // The store accepts everything, but reports a failure.
			got = append(got, sent.Bytes()...)
			return respond(r, 503, "")
		case 4: // The client asks for the upload's status.
			has = "bytes=0-8388607"
		default:
			got = append(got, sent.Bytes()...)
			return respond(r, 200, "{}")
		}
		response, err := respond(r, 308, "")
		response.Header.Set("Range", has)
		return response, err
	}}
	store := open(t, gcsRoot, storage.Config{
		Timeouts: storage.Timeouts{BackoffBase: 1},
		GCS:      storage.GCSConfig{NoAuth: true, Transport: w},
	})
	if _, err := store.Upload(t.Context(), gcsRoot+"/x", bytes.NewReader(body)); err != nil {
		t.Fatal(err)
	}
	want := "bytes 0-8388607/*, bytes 524288-8388607/*, bytes */*, bytes 8388608-9437183/9437184"
	if text := strings.Join(ranges, ", "); text != want || !bytes.Equal(got, body) {
		t.Errorf("it sent %d bytes as %q, want %q", len(got), text, want)
	}
}
