package access

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// tableFiles are the files of a table in an S3 store.
type tableFiles struct {
	endpoints []string
	// hostNames is true if the store accepts the bucket in the host name. Any other store ignores the bucket in the host name, and
	// would treat the first segment of the key as the bucket.
	hostNames bool
	// folders are the bucket and the key of each location, with a slash at the end.
	folders []string
	// getOnly are like folders, for the directories of a clone's source.
	getOnly []string
}

// operation is a kind of request to S3.
type operation struct {
	method string
	// object is true if the URI names an object, and false if it names the bucket.
	object bool
	// required lists the query parameters that identify the operation.
	required []string
	// optional lists the other query parameters that the operation allows.
	optional []string
}

// operations lists the kinds of requests that the catalog may sign. It refuses all others.
var operations = []operation{
	{method: http.MethodGet, object: true, optional: responseParams},
	{method: http.MethodHead, object: true, optional: responseParams},
	{method: http.MethodPut, object: true}, // upload or copy an object
	{method: http.MethodDelete, object: true},
	// An upload in parts: start it, send and list parts, complete and abort it.
	{method: http.MethodPost, object: true, required: []string{"uploads"}},
	{method: http.MethodPut, object: true, required: []string{"partNumber", "uploadId"}},
	{method: http.MethodGet, object: true, required: []string{"uploadId"}, optional: []string{"encoding-type", "max-parts", "part-number-marker"}},
	{method: http.MethodPost, object: true, required: []string{"uploadId"}},
	{method: http.MethodDelete, object: true, required: []string{"uploadId"}},
	// List objects, and delete several.
	{method: http.MethodGet, required: []string{"prefix"}, optional: []string{
		"continuation-token", "delimiter", "encoding-type", "fetch-owner", "list-type", "marker", "max-keys", "start-after",
	}},
	{method: http.MethodPost, required: []string{"delete"}},
}

// responseParams change only the headers of the response, or select a part of the object.
var responseParams = []string{
	"partNumber", "response-cache-control", "response-content-disposition", "response-content-encoding", "response-content-language",
	"response-content-type", "response-expires",
}

// signedHeaders are the S3-specific headers that a request may have. S3 requires them to be signed.
var signedHeaders = strings.Fields(`
	x-amz-checksum-algorithm x-amz-checksum-crc32 x-amz-checksum-crc32c x-amz-checksum-crc64nvme x-amz-checksum-mode
	x-amz-checksum-sha1 x-amz-checksum-sha256 x-amz-checksum-type x-amz-content-sha256 x-amz-copy-source
	x-amz-copy-source-if-match x-amz-copy-source-range x-amz-decoded-content-length x-amz-expected-bucket-owner
	x-amz-metadata-directive x-amz-mp-object-size x-amz-sdk-checksum-algorithm x-amz-server-side-encryption
	x-amz-server-side-encryption-aws-kms-key-id x-amz-server-side-encryption-bucket-key-enabled
	x-amz-server-side-encryption-context x-amz-server-side-encryption-customer-algorithm
	x-amz-server-side-encryption-customer-key x-amz-server-side-encryption-customer-key-md5 x-amz-storage-class
	x-amz-te x-amz-trailer x-amz-user-agent`)

// otherHeaders are allowed but not signed, because clients and proxies change some of them.
var otherHeaders = strings.Fields(`
	accept accept-encoding amz-sdk-invocation-id amz-sdk-request baggage cache-control connection content-disposition
	content-encoding content-language content-length content-md5 content-type expect expires host if-match
	if-modified-since if-none-match if-unmodified-since range te traceparent tracestate transfer-encoding user-agent
	x-amzn-trace-id`)

const contentHash = "X-Amz-Content-Sha256"

// check returns the canonical form of a request, with the headers to sign. It returns an
// error if the request concerns anything but files of the table.
func (f *tableFiles) check(r *SignRequest) (*http.Request, error) {
	u, bucket, key, err := f.address(r.URI)
	if err != nil {
		return nil, err
	}
	query, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return nil, refuse("its parameters are not valid")
	}
	query.Del("x-id") // It only repeats the name of the operation.
	if !isAllowed(r.Method, key != "", query) {
		return nil, refuse("%s with the parameters %q is not an operation on files of a table", r.Method, u.RawQuery)
	}
	header, err := f.checkHeader(r.Headers)
	if err != nil {
		return nil, err
	}
	keys := []string{key}
	switch {
	case query.Has("prefix"):
		keys = query["prefix"]
	case query.Has("delete"):
		if keys, err = deletedKeys(r.Body); err != nil {
			return nil, refuse("the body of the batch delete: %v", err)
		}
		sum := sha256.Sum256([]byte(r.Body))
		header.Set(contentHash, hex.EncodeToString(sum[:]))
	}
	// Some stores list a directory if a key ends with a slash.
	getsFile := r.Reads() && key != "" && !strings.HasSuffix(key, "/") && !query.Has("uploadId")
	for _, key := range keys {
		isOfSource := isBelow(f.getOnly, bucket+"/"+key)
		if isOfSource && !getsFile {
			return nil, refuse("the table is a clone, and %q is in a directory of its source, where it can't list, write or delete files", key)
		}
		if !isOfSource && !isBelow(f.folders, bucket+"/"+key) {
			return nil, refuse("%q in bucket %s is not below the table's location s3://%s, nor in another directory that the table has to itself", key, bucket, f.folders[0])
		}
	}
	u.RawQuery = query.Encode()
	return &http.Request{Method: r.Method, URL: u, Host: u.Host, Header: header}, nil
}

// address returns the canonical form of a URI, and the bucket and the key in it.
func (f *tableFiles) address(uri string) (u *url.URL, bucket, key string, err error) {
	if u, err = url.Parse(uri); err != nil || u.User != nil || u.Fragment != "" {
		return nil, "", "", refuse("its URI is not valid")
	}
	// The path is decoded once here, as by the store.
	path, port := strings.TrimPrefix(u.Path, "/"), map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	host := strings.TrimSuffix(strings.ToLower(u.Host), port)
	for _, endpoint := range f.endpoints {
		scheme, domain, _ := strings.Cut(strings.TrimSuffix(strings.ToLower(endpoint), port), "://")
		named, ok := strings.CutSuffix(host, "."+domain)
		switch {
		case u.Scheme != scheme:
			continue
		case host == domain:
			bucket, key, _ = strings.Cut(path, "/")
		case ok && f.hostNames:
			bucket, key = named, path
		default:
			continue
		}
		return &url.URL{Scheme: u.Scheme, Host: host, Path: "/" + path, RawQuery: u.RawQuery}, bucket, key, nil
	}
	return nil, "", "", refuse("its URI is not at the store's endpoint %s", f.endpoints[0])
}

// isAllowed reports whether a request matches one of the S3 operations that may be signed.
func isAllowed(method string, object bool, query url.Values) bool {
	return slices.ContainsFunc(operations, func(o operation) bool {
		if method != o.method || object != o.object {
			return false
		}
		for _, name := range o.required {
			if !query.Has(name) {
				return false
			}
		}
		for name, values := range query {
			if len(values) != 1 || !slices.Contains(o.required, name) && !slices.Contains(o.optional, name) {
				return false
			}
		}
		return true
	})
}

// checkHeader returns the headers to sign. It returns an error if a header is not allowed, or if a copy's source is outside the table.
func (f *tableFiles) checkHeader(header http.Header) (http.Header, error) {
	signed := http.Header{}
	for name, values := range header {
		switch name := strings.ToLower(name); {
		case slices.Contains(signedHeaders, name):
			for _, value := range values {
				signed.Add(name, value)
			}
		case !slices.Contains(otherHeaders, name):
			return nil, refuse("the header %q is not allowed", name)
		}
	}
	if sources, ok := signed["X-Amz-Copy-Source"]; ok {
		// Refuse a source that contains "+" or "?". The store may read "+" as a space, and "?" starts the ID of an object version.
		source, err := url.PathUnescape(sources[0])
		if err != nil || len(sources) != 1 || strings.ContainsAny(sources[0], "+?") || !isBelow(f.folders, strings.TrimPrefix(source, "/")) {
			return nil, refuse("the source %q of the copy is not below the table's location", sources)
		}
	}
	switch hash := signed.Get(contentHash); {
	case hash == "" && signed.Get("X-Amz-Trailer") != "":
		signed.Set(contentHash, "STREAMING-UNSIGNED-PAYLOAD-TRAILER")
	case hash == "":
		signed.Set(contentHash, "UNSIGNED-PAYLOAD")
	case strings.HasPrefix(hash, "STREAMING-AWS4"):
		return nil, refuse("only the store's keys can sign each part of a body: switch chunked encoding off in the client")
	}
	return signed, nil
}

// isBelow reports whether a file, given as its bucket and key, is below one of the folders.
func isBelow(folders []string, file string) bool {
	if !slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(file, folder) }) {
		return false
	}
	if _, err := storepath.CanonicalFile("s3://" + strings.TrimRight(file, "/")); err != nil {
		return false
	}
	// Partition names contain percent-encoded characters. The store does not decode them, but a proxy in front of the store may decode
	// the path again. So decode the path fully before checking for "." and "..".
	for again := decodePath.Replace(file); again != file; again = decodePath.Replace(file) {
		file = again
	}
	return !slices.ContainsFunc(strings.Split(file, "/"), func(name string) bool { return name == "." || name == ".." })
}

var decodePath = strings.NewReplacer("%25", "%", "%2e", ".", "%2E", ".", "%2f", "/", "%2F", "/", "%5c", "/", "%5C", "/")

// deletedKeys returns the keys that the body of a batch delete names. It refuses all other XML elements, so that a
// store can't find keys in the body that were not checked.
func deletedKeys(body string) ([]string, error) {
	if body == "" {
		return nil, errors.New("the client has not sent it")
	}
	var keys []string
	path, d := "", xml.NewDecoder(strings.NewReader(body))
	for {
		token, err := d.Token()
		switch {
		case errors.Is(err, io.EOF) && len(keys) > 0:
			return keys, nil
		case errors.Is(err, io.EOF):
			return nil, errors.New("it names no key")
		case err != nil:
			return nil, err
		}
		switch token := token.(type) {
		case xml.StartElement:
			path += "/" + token.Name.Local
			switch path {
			case "/Delete", "/Delete/Quiet", "/Delete/Object":
			case "/Delete/Object/Key":
				keys = append(keys, "")
			default:
				return nil, errors.New("it has the element " + path)
			}
		case xml.EndElement:
			path = path[:strings.LastIndexByte(path, '/')]
		case xml.CharData:
			if path == "/Delete/Object/Key" {
				keys[len(keys)-1] += string(token)
			}
		case xml.ProcInst:
		default:
			return nil, errors.New("it has a comment or a declaration")
		}
	}
}
