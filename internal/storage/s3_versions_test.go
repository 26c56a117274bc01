package storage_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

func TestKeepsOldVersions(t *testing.T) {
	t.Parallel()
	const (
		on     = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
		denied = "<Error><Code>AccessDenied</Code></Error>"
		noRule = "<Error><Code>NoSuchLifecycleConfiguration</Code></Error>"
		rule   = `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>a/</Prefix></Filter>
			<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>`
	)
	for name, c := range map[string]struct {
		versioning, lifecycle string
		want                  bool
	}{
		"not versioned":        {"<VersioningConfiguration/>", noRule, false},
		"versioning is hidden": {denied, noRule, false},
		"rules are hidden":     {on, denied, false},
		"excluded":             {strings.Replace(on, "</Status>", "</Status><ExcludedPrefixes><Prefix>a/*</Prefix></ExcludedPrefixes>", 1), noRule, false},
		"no rule":              {on, noRule, true},
		"a rule":               {on, rule, false},
		"disabled rule":        {on, strings.Replace(rule, "Enabled", "Disabled", 1), true},
		"another prefix":       {on, strings.Replace(rule, "a/", "ab/", 1), true},
		"only with a tag":      {on, strings.Replace(rule, "<Prefix>a/</Prefix>", "<Tag><Key>k</Key><Value>v</Value></Tag>", 1), true},
		"one version stays":    {on, strings.Replace(rule, "</NoncurrentDays>", "</NoncurrentDays><NewerNoncurrentVersions>1</NewerNoncurrentVersions>", 1), true},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body := c.versioning
			if r.URL.Query().Has("lifecycle") {
				body = c.lifecycle
			}
			if status, fails := map[string]int{denied: http.StatusForbidden, noRule: http.StatusNotFound}[body]; fails {
				w.WriteHeader(status)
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
		if got := store.KeepsOldVersions(t.Context(), "s3://bucket/a"); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
