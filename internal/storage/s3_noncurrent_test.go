package storage_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

func TestOldestNoncurrent(t *testing.T) {
	t.Parallel()
	for status, versioned := range map[string]bool{"": false, "denied": false, "Enabled": true, "Suspended": true} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body := "<VersioningConfiguration><Status>" + status + "</Status></VersioningConfiguration>"
			if r.URL.Query().Has("versions") {
				body = `<ListVersionsResult>
					<Version><Key>a/live</Key><IsLatest>true</IsLatest><LastModified>2020-01-01T00:00:00Z</LastModified></Version>
					<DeleteMarker><Key>a/marker</Key><IsLatest>false</IsLatest><LastModified>2020-01-01T00:00:00Z</LastModified></DeleteMarker>
					<Version><Key>a/new</Key><IsLatest>false</IsLatest><LastModified>2022-01-01T00:00:00Z</LastModified></Version>
					<Version><Key>a/old</Key><IsLatest>false</IsLatest><LastModified>2021-01-01T00:00:00Z</LastModified></Version></ListVersionsResult>`
			}
			if status == "denied" {
				w.WriteHeader(http.StatusForbidden)
				body = "<Error><Code>AccessDenied</Code></Error>"
			}
			_, _ = io.WriteString(w, body)
		}))
		t.Cleanup(server.Close)
		store, err := provider.Open("s3://bucket/a", storage.Config{S3: storage.S3Config{
			Endpoint: server.URL, Region: "us-east-1", AccessKeyID: "id", SecretAccessKey: "secret", PathStyle: true,
		}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = store.Close() })
		var want error
		if status == "denied" {
			want = storage.ErrVersionsUnknown
		}
		if got, err := store.OldestNoncurrent(t.Context(), "s3://bucket/a"); !errors.Is(err, want) || (got != nil) != versioned || (versioned && got.Location != "s3://bucket/a/old") {
			t.Errorf("%q: got %v, %v", status, got, err)
		}
	}
}
