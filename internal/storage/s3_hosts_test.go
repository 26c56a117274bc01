package storage_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

// regionError is how S3 refuses a request that is signed for another region than the bucket's.
const regionError = `<?xml version="1.0" encoding="UTF-8"?>
<Error><Code>AuthorizationHeaderMalformed</Code><Message>The authorization header is malformed; the region 'us-east-1' is wrong; expecting 'eu-west-1'</Message><Region>eu-west-1</Region><RequestId>1</RequestId></Error>`

// Requests to AWS go to the given endpoint, or to the host of the region that they are signed for.
func TestAWSHosts(t *testing.T) {
	clearAWS(t)
	for name, tc := range map[string]struct {
		endpoint, region string
		want             string
	}{
		"default":         {"", "eu-west-1", "eu-west-1 bucket.s3.dualstack.eu-west-1.amazonaws.com"},
		"unknown region":  {"", "xx-new-1", "xx-new-1 bucket.s3.dualstack.xx-new-1.amazonaws.com"},
		"other partition": {"", "eusc-de-east-1", "eusc-de-east-1 bucket.s3.dualstack.eusc-de-east-1.amazonaws.eu"},
		"endpoint":        {"https://s3.eu-west-1.amazonaws.com", "", "eu-west-1 bucket.s3.eu-west-1.amazonaws.com"},
		"dual-stack":      {"https://s3.dualstack.eu-west-1.amazonaws.com", "", "eu-west-1 bucket.s3.dualstack.eu-west-1.amazonaws.com"},
		"unknown, given":  {"https://s3.xx-new-1.amazonaws.com", "", "xx-new-1 bucket.s3.xx-new-1.amazonaws.com"},
		"bucket's region": {"", "", "eu-west-1 bucket.s3.dualstack.eu-west-1.amazonaws.com"},
	} {
		t.Run(name, func(t *testing.T) {
			var got string
			w := &faultInjector{script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				region := strings.Split(r.Header.Get("Authorization"), "/")[2]
				got = region + " " + r.URL.Host
				switch {
				case r.URL.Query().Has("location"):
					return respond(r, 403, "<Error><Code>AccessDenied</Code></Error>")
				case name == "bucket's region" && region != "eu-west-1":
					return respond(r, 400, regionError)
				}
				return respond(r, 200, "")
			}}
			mustPut(t, open(t, bucketRoot, storage.Config{
				Timeouts: storage.Timeouts{BackoffBase: time.Millisecond},
				S3:       storage.S3Config{Endpoint: tc.endpoint, Region: tc.region, AccessKeyID: "AKID", SecretAccessKey: "secret", Transport: w},
			}), place, []byte("x"))
			if got != tc.want {
				t.Errorf("the request went to %s, want %s", got, tc.want)
			}
		})
	}
}

// Nodes and clients use the same addressing style, with the bucket either in the host or in the path.
func TestBucketInHostOrPath(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		s3   storage.S3Config
		want string // the URL of a request, s3.path-style-access and s3.force-virtual-addressing
	}{
		{storage.S3Config{Endpoint: "https://obs.example"}, "obs.example/lake/x true "},
		{storage.S3Config{Endpoint: "https://obs.example", PathStyle: true}, "obs.example/lake/x true "},
		{storage.S3Config{Endpoint: "https://obs.example", HostStyle: true}, "lake.obs.example/x false true"},
		{storage.S3Config{Endpoint: "http://192.0.2.1:9000", HostStyle: true}, "192.0.2.1:9000/lake/x true "},
		{storage.S3Config{Endpoint: "http://[2001:db8::1]:9000", HostStyle: true}, "[2001:db8::1]:9000/lake/x true "},
		{storage.S3Config{HostStyle: true}, "lake.s3.dualstack.eu-west-1.amazonaws.com/x false "},
		{storage.S3Config{PathStyle: true}, "s3.dualstack.eu-west-1.amazonaws.com/lake/x true "},
	} {
		var target string
		cfg := storage.Config{S3: tc.s3}
		cfg.S3.Region, cfg.S3.AccessKeyID, cfg.S3.SecretAccessKey = "eu-west-1", "AKID", "secret"
		cfg.S3.Transport = &faultInjector{script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
			target = r.URL.Host + r.URL.Path
			return respond(r, 200, "")
		}}
		mustPut(t, open(t, "s3://lake", cfg), "s3://lake/x", []byte("x"))
		settings, err := provider.ClientSettings("s3://lake", cfg)
		if got := target + " " + settings["s3.path-style-access"] + " " + settings["s3.force-virtual-addressing"]; err != nil || got != tc.want {
			t.Errorf("%+v: got %q, %v, want %q", tc.s3, got, err, tc.want)
		}
	}
}

// If a store is overloaded, the client waits as long as the store asks, and retries more often than after other errors.
func TestOverloadedStore(t *testing.T) {
	t.Parallel()
	for root, overloaded := range map[string]struct {
		status int
		body   string
	}{
		bucketRoot: {503, "<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>"},
		gcsRoot:    {429, `{"error":{"code":429,"message":"The rate of requests is too high.","errors":[{"domain":"usageLimits","reason":"rateLimitExceeded"}]}}`},
		azureRoot:  {503, "<Error><Code>ServerBusy</Code><Message>The server is busy.</Message></Error>"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := &faultInjector{script: func(n int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				if n > 6 && root == azureRoot {
					return respond(r, 201, "")
				}
				if n > 6 {
					return respond(r, 200, "{}")
				}
				response, err := respond(r, overloaded.status, overloaded.body)
				response.Header.Set("Retry-After", "3")
				return response, err
			}}
			begun := time.Now()
			mustPut(t, open(t, root, storage.Config{
				S3:    storage.S3Config{Endpoint: "http://host", AccessKeyID: "AKID", SecretAccessKey: "secret", Transport: w},
				GCS:   storage.GCSConfig{Endpoint: "http://host", NoAuth: true, Transport: w},
				Azure: storage.AzureConfig{AccountKey: "a2V5", Transport: w},
			}), root+"/x", []byte("x"))
			if took := fmt.Sprint(time.Since(begun).Round(3 * time.Second)); took != "18s" {
				t.Errorf("%s: six pauses of three seconds took %s", root, took)
			}
		})
	}
}
