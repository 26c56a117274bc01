package warehouse_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

// yard manages the warehouses of a test site, which starts with the warehouses "default" and "other".
type yard struct {
	*warehouse.Warehouses
	t    *testing.T
	site *apitest.Site
	cat  *catalog.Catalog
}

func newYard(t *testing.T) *yard {
	t.Helper()
	site := apitest.NewSite(t)
	cat := site.Catalog(site.OwnStores())
	return &yard{Warehouses: site.Warehouses(), t: t, site: site, cat: cat}
}

func by(key string) ledger.Change {
	ch := ledger.Change{Principal: "ann", Key: key, Permissions: permit.Writer{}}
	if key != "" {
		ch.Fingerprint = []byte("the same request")
	}
	return ch
}

func (y *yard) create(q warehouse.Create) *warehouse.Info {
	y.t.Helper()
	info, err := y.Create(y.t.Context(), by(""), q)
	if err != nil {
		y.t.Fatal(err)
	}
	return info
}

// folder returns a request to create a warehouse in a local directory.
func (y *yard) folder(name string) warehouse.Create {
	return warehouse.Create{Name: name, Root: y.site.Made() + "/" + name}
}

func (y *yard) record(name string) *state.Warehouse {
	y.t.Helper()
	v, err := y.site.Log.State()
	if err != nil {
		y.t.Fatal(err)
	}
	defer v.Close()
	rec, _, ok, err := v.Warehouse(name)
	if err != nil || !ok {
		y.t.Fatalf("warehouse %s: %v, %v", name, ok, err)
	}
	return rec
}

// refused checks that an error has the given kind and contains the given text.
func refused(t *testing.T, err error, kind ledger.Kind, says string) {
	t.Helper()
	if err == nil || ledger.KindOf(err) != kind || !strings.Contains(err.Error(), says) {
		t.Errorf("got %v (%q), want %s and %q", err, ledger.KindOf(err), kind, says)
	}
}

func same[T any](t *testing.T, what string, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got)\n%s", what, diff)
	}
}

// fakeS3 is a minimal S3 server for requests on single objects. It accepts one access key. Other tests use a real server.
type fakeS3 struct {
	*httptest.Server

	mu      sync.Mutex
	key     string
	objects map[string][]byte
	refuse  string // a method that is forbidden
	asked   []string
	// sts selects how the fake STS behaves:
	//   - "": there is no STS.
	//   - "limits": it restricts its credentials correctly.
	//   - "no parts": its credentials can't continue a multipart upload.
	//   - "any case": its policies ignore case.
	//   - "ignores": its credentials may do everything.
	sts     string
	granted string // the prefix for which temporary credentials are valid
}

func newFakeS3(t *testing.T, key string) *fakeS3 {
	t.Helper()
	f := &fakeS3{key: key, objects: map[string][]byte{}}
	f.Server = httptest.NewServer(f)
	t.Cleanup(f.Close)
	return f
}

// takes replaces the access key that the server accepts. The parameter refuse is an HTTP method that the server must deny, or "".
func (f *fakeS3) takes(key, refuse string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.key, f.refuse = key, refuse
}

// The method left returns the number of stored objects and the number of requests so far.
func (f *fakeS3) left() (objects, requests int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.objects), len(f.asked)
}

// ServeHTTP implements http.Handler.
func (f *fakeS3) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked = append(f.asked, r.Method+" "+r.URL.Path)
	object, found := f.objects[r.URL.Path]
	by := r.Header.Get("Authorization")
	resource := r.URL.Path + r.URL.Query().Get("prefix")
	if f.sts == "any case" {
		resource = strings.ToLower(resource)
	}
	allowed := strings.Contains(by, "Credential="+f.key+"/") ||
		f.sts != "" && strings.Contains(by, "Credential=temporary/") && (f.sts == "ignores" || strings.HasPrefix(resource, f.granted))
	switch query := r.URL.Query(); {
	case allowed && query.Has("uploads"):
		f.objects[r.URL.Path+"?part"] = nil
		fmt.Fprint(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
	case query.Has("uploadId") && f.sts == "no parts" && strings.Contains(by, "Credential=temporary/"):
		w.WriteHeader(http.StatusForbidden)
	case allowed && query.Has("uploadId"):
		f.serveUpload(w, r, body)
	case r.Method == http.MethodPost && f.sts != "" && allowed:
		form, err := url.ParseQuery(string(body))
		_, after, found := strings.Cut(form.Get("Policy"), `"arn:aws:s3:::`)
		if err != nil || !found {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		f.granted = "/" + after[:strings.Index(after, "*")]
		fmt.Fprintf(w, `<AssumeRoleResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleResult><Credentials><AccessKeyId>temporary</AccessKeyId>
			<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`,
			time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	case r.Method == http.MethodPost:
		w.WriteHeader(http.StatusMethodNotAllowed)
		fmt.Fprint(w, "<Error><Code>MethodNotAllowed</Code><Message>no</Message></Error>")
	case allowed && r.URL.Query().Has("list-type") && r.Method != f.refuse:
		fmt.Fprint(w, `<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Name>lake</Name><KeyCount>0</KeyCount><IsTruncated>false</IsTruncated></ListBucketResult>`)
	case !allowed, r.Method == f.refuse:
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprint(w, "<Error><Code>AccessDenied</Code><Message>no</Message></Error>")
	case r.Method == http.MethodPut:
		f.objects[r.URL.Path] = body
		w.Header().Set("ETag", `"e"`)
	case r.Method == http.MethodDelete:
		delete(f.objects, r.URL.Path)
		w.WriteHeader(http.StatusNoContent)
	case !found:
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, "<Error><Code>NoSuchKey</Code><Message>no</Message></Error>")
	default:
		w.Header().Set("ETag", `"e"`)
		w.Header().Set("Last-Modified", "Mon, 02 Jan 2006 15:04:05 GMT")
		w.Header().Set("Content-Length", fmt.Sprint(len(object)))
		_, _ = w.Write(object)
	}
}

// serveUpload handles a request of a multipart upload with one part. Until the upload ends, the part is stored as an object.
func (f *fakeS3) serveUpload(w http.ResponseWriter, r *http.Request, body []byte) {
	part := r.URL.Path + "?part"
	switch r.Method {
	case http.MethodPut:
		f.objects[part] = body
		w.Header().Set("ETag", `"e"`)
	case http.MethodPost:
		f.objects[r.URL.Path] = f.objects[part]
		delete(f.objects, part)
		fmt.Fprint(w, "<CompleteMultipartUploadResult><Bucket>lake</Bucket></CompleteMultipartUploadResult>")
	case http.MethodDelete:
		delete(f.objects, part)
		w.WriteHeader(http.StatusNoContent)
	}
}

// bucket returns a request to create a warehouse on this server.
func (f *fakeS3) bucket(name, key string) warehouse.Create {
	return warehouse.Create{
		Name: name, Root: "s3://lake/" + name, Endpoint: f.URL, Region: "eu-test-1", PathStyle: new(true),
		Credentials: &warehouse.Credentials{AccessKeyID: key, SecretAccessKey: plainSecret},
	}
}

const plainSecret = "a-plainSecret-that-nobody-may-see"

// table makes a namespace and a table in a warehouse, and returns the table's location.
func (y *yard) table(name string) string {
	y.t.Helper()
	if _, err := y.cat.CreateNamespace(y.t.Context(), by(""), name, []string{"ns"}, nil); err != nil {
		y.t.Fatal(err)
	}
	made, err := y.cat.CreateTable(y.t.Context(), by(""), name, catalog.CreateTable{
		Identifier: catalog.Identifier{Namespace: []string{"ns"}, Name: "t"},
		Schema:     []byte(`{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"id","type":"long","required":true}]}`),
	})
	if err != nil {
		y.t.Fatal(err)
	}
	return made.MetadataLocation
}

func (y *yard) load(name string) error {
	_, err := y.cat.LoadTable(context.Background(), name, catalog.Identifier{Namespace: []string{"ns"}, Name: "t"}, catalog.LoadOptions{})
	return err
}
