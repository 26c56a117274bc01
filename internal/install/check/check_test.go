//go:build integration

package check_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/check"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

func TestOnline(t *testing.T) {
	t.Parallel()
	server := s3server.Start(t)
	server.CreateBucket(t, "lake")
	var wrote, ahead atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.Address()})
	proxy.Transport = &http.Transport{DisableKeepAlives: true} // The check closes its upload connection, so the proxy must not keep it open.
	proxy.ModifyResponse = func(r *http.Response) error {
		wrote.CompareAndSwap(false, r.Request.Method != http.MethodGet && r.Request.Method != http.MethodHead)
		if ahead.Load() {
			r.Header.Set("Date", time.Now().Add(time.Hour).UTC().Format(http.TimeFormat))
		}
		return nil
	}
	front := httptest.NewServer(proxy)
	defer front.Close()
	cfg := &config.Config{Warehouse: "s3://lake/tables", SnapshotStore: "s3://lake/backups", S3: storage.S3Config{
		Endpoint: front.URL, Region: server.Region, AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey, STS: storage.STSConfig{Endpoint: front.URL},
	}}
	want := func(text string, noSTS bool, options ...check.Option) {
		t.Helper()
		found := check.Online(t.Context(), cfg, options...)
		if len(found) != 1 || !check.Failed(found) || found[0].NoSTS != noSTS || !strings.Contains(found[0].String(), text) {
			t.Errorf("want %q, got %#v", text, found)
		}
	}
	if found := check.Online(t.Context(), cfg, check.ReadOnly); len(found) > 0 || wrote.Load() {
		t.Errorf("read-only: %v, wrote: %v", found, wrote.Load())
	}
	want("no STS", true)
	store, err := provider.Open("s3://lake", cfg.Storage())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	for object, err := range store.List(t.Context(), "s3://lake") {
		t.Errorf("left behind: %v, %v", object, err)
	}
	cfg.S3.STS.Endpoint = "http://" + port.Address(t)
	want("check the STS endpoint", false)
	ahead.Store(true)
	want("NTP", false, check.ReadOnly)
	cfg.S3.Endpoint = cfg.S3.STS.Endpoint
	want("host and port", false)
}

// If a store accepts the node's requests but refuses those of clients, the check warns and names the settings that fix it.
func TestOnlineTriesWhatClientsDo(t *testing.T) {
	t.Parallel()
	server := s3server.Start(t)
	server.CreateBucket(t, "lake")
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.Address()})
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("X-Amz-Trailer") != "":
			w.WriteHeader(http.StatusLengthRequired)
		case r.URL.Query().Has("delete"):
			w.WriteHeader(http.StatusForbidden)
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	defer front.Close()
	cfg := &config.Config{Warehouse: "s3://lake/tables", S3: storage.S3Config{
		Endpoint: front.URL, Region: server.Region, AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey,
	}}
	found := check.Online(t.Context(), cfg)
	if len(found) != 2 || check.Failed(found) || !strings.Contains(found[0].Problem, "411") ||
		!strings.Contains(found[0].Fix, "AWS_REQUEST_CHECKSUM_CALCULATION=when_required") || found[1].Subject != "batch deletes" {
		t.Errorf("got %v", found)
	}
	store, err := provider.Open("s3://lake", cfg.Storage())
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	for object, err := range store.List(t.Context(), "s3://lake") {
		t.Errorf("left behind: %v, %v", object, err)
	}
}
