//go:build integration

package access_test

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"encoding/xml"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/catalog/access"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// client sends requests to a real store with the signatures that it gets.
type client struct {
	t      *testing.T
	access *access.Access
	bucket string // its URL
	// table is the location for which requests are signed, and source lists the directories of a clone's source.
	table  string
	source []string
}

func newClient(t *testing.T) *client {
	t.Helper()
	server := s3server.Start(t)
	server.CreateBucket(t, "lake")
	a := accessTo(t, storage.S3Config{
		Endpoint: server.Endpoint, Region: server.Region, AccessKeyID: server.AccessKey, SecretAccessKey: server.SecretKey, PathStyle: true,
	})
	return &client{t: t, access: a, bucket: server.Endpoint + "/lake", table: orders}
}

// do signs a request, sends it, and returns the store's response. The function change, if not nil, modifies the request after signing.
func (c *client) do(method, uri, body string, header http.Header, change func(*http.Request)) (status int, response string) {
	c.t.Helper()
	r := &access.SignRequest{Method: method, URI: c.bucket + uri, Headers: header}
	if strings.Contains(uri, "delete") {
		r.Body = body
	}
	signed, err := c.access.Sign(c.t.Context(), "default", []string{c.table}, r, c.source...)
	if err != nil {
		c.t.Fatalf("%s %s: %v", method, uri, err)
	}
	req, err := http.NewRequestWithContext(c.t.Context(), method, signed.URI, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	for _, headers := range []http.Header{header, signed.Headers} {
		for name, values := range headers {
			req.Header[name] = values
		}
	}
	if change != nil {
		change(req)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return resp.StatusCode, string(raw)
}

// want calls do, and fails the test unless the request succeeds.
func (c *client) want(method, uri, body string, header http.Header) string {
	c.t.Helper()
	status, response := c.do(method, uri, body, header, nil)
	if status >= 300 {
		c.t.Fatalf("%s %s: %d %s", method, uri, status, response)
	}
	return response
}

// TestSignaturesInARealStore uses every operation, with names that need encoding.
func TestSignaturesInARealStore(t *testing.T) {
	t.Parallel()
	c := newClient(t)
	const table = "/wh/sales/orders/"
	const odd = table + "d=a%252Fb/x%20y%27%2A%2B%C3%A9.parquet"
	c.want("PUT", odd, "rows", http.Header{"Content-Type": {"text/plain"}})
	c.want("HEAD", odd, "", nil)
	if got := c.want("GET", odd, "", http.Header{"Range": {"bytes=1-2"}}); got != "ow" {
		t.Errorf("read %q", got)
	}
	c.want("PUT", table+"copy", "", http.Header{"X-Amz-Copy-Source": {"/lake" + odd}})

	var upload struct {
		ID string `xml:"UploadId"`
	}
	if err := xml.Unmarshal([]byte(c.want("POST", table+"large?uploads", "", nil)), &upload); err != nil || upload.ID == "" {
		t.Fatalf("%+v: %v", upload, err)
	}
	id := "uploadId=" + upload.ID
	c.want("PUT", table+"large?partNumber=1&"+id, "part", nil)
	if got := c.want("GET", table+"large?"+id, "", nil); !strings.Contains(got, "<PartNumber>1</PartNumber>") {
		t.Errorf("parts: %s", got)
	}
	sum := md5.Sum([]byte("part"))
	c.want("POST", table+"large?"+id, `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>`+hex.EncodeToString(sum[:])+`</ETag></Part></CompleteMultipartUpload>`, nil)
	if err := xml.Unmarshal([]byte(c.want("POST", table+"other?uploads", "", nil)), &upload); err != nil {
		t.Fatal(err)
	}
	c.want("DELETE", table+"other?uploadId="+upload.ID, "", nil)

	list := func() int {
		return strings.Count(c.want("GET", "?list-type=2&prefix=wh%2Fsales%2Forders%2F", "", nil), "<Key>")
	}
	if n := list(); n != 3 {
		t.Errorf("%d objects, want 3", n)
	}
	body := `<Delete><Object><Key>wh/sales/orders/copy</Key></Object><Object><Key>wh/sales/orders/large</Key></Object></Delete>`
	digest := md5.Sum([]byte(body))
	checked := http.Header{"Content-Md5": {base64.StdEncoding.EncodeToString(digest[:])}}
	c.want("POST", "?delete", body, checked)
	c.want("DELETE", odd, "", nil)
	if n := list(); n != 0 {
		t.Errorf("%d objects, want none", n)
	}
}

func TestCloneSignaturesInARealStore(t *testing.T) {
	t.Parallel()
	c := newClient(t)
	const file = "/wh/sales/orders/data/a"
	c.want("PUT", file, "rows", nil)
	c.table, c.source = "s3://lake/dev/sales/orders", []string{orders}
	c.want("HEAD", file, "", nil)
	for _, method := range []string{"PUT", "DELETE"} {
		if status, _ := c.do("GET", file, "", nil, func(r *http.Request) { r.Method = method }); status != http.StatusForbidden {
			t.Errorf("%s with the signature of a GET: %d", method, status)
		}
	}
	if got := c.want("GET", file, "", nil); got != "rows" {
		t.Errorf("read %q", got)
	}
}

// TestSignaturesFitNoOtherRequest checks that the store refuses a signed request that was
// changed afterwards.
func TestSignaturesFitNoOtherRequest(t *testing.T) {
	t.Parallel()
	c := newClient(t)
	const table = "/wh/sales/orders/"
	c.want("PUT", table+"a", "rows", nil)
	for name, tc := range map[string]struct {
		method, uri, body string
		change            func(*http.Request)
	}{
		"another key":    {method: "GET", uri: table + "a", change: func(r *http.Request) { r.URL.Path, r.URL.RawPath = "/lake/wh/sales/orders2/a", "" }},
		"another method": {method: "GET", uri: table + "a", change: func(r *http.Request) { r.Method = "DELETE" }},
		"a parameter":    {method: "GET", uri: table + "a", change: func(r *http.Request) { r.URL.RawQuery = "acl" }},
		"another prefix": {method: "GET", uri: "?prefix=wh/sales/orders/", change: func(r *http.Request) { r.URL.RawQuery = "prefix=wh/" }},
		"a copy":         {method: "PUT", uri: table + "b", change: func(r *http.Request) { r.Header.Set("X-Amz-Copy-Source", "/lake/wh/other") }},
		"public access":  {method: "PUT", uri: table + "b", change: func(r *http.Request) { r.Header.Set("X-Amz-Acl", "public-read") }},
		"keys in the batch": {method: "POST", uri: "?delete", body: `<Delete><Object><Key>wh/sales/orders/b</Key></Object></Delete>`, change: func(r *http.Request) {
			body := `<Delete><Object><Key>wh/sales/orders/a</Key></Object></Delete>`
			r.Body, r.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
		}},
	} {
		if status, response := c.do(tc.method, tc.uri, tc.body, nil, tc.change); status != http.StatusForbidden && status != http.StatusBadRequest {
			t.Errorf("%s: %d %s", name, status, response)
		}
	}
	if got := c.want("GET", table+"a", "", nil); got != "rows" {
		t.Errorf("after all, the object is %q", got)
	}
}
