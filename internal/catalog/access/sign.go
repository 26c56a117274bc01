package access

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/aws"
	"github.com/floeberg/floeberg/internal/base/clienthost"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/s3"
)

// SignRequest is a request to an object store that a client wants to have signed.
type SignRequest struct {
	Region  string      `json:"region"`
	URI     string      `json:"uri"`
	Method  string      `json:"method"`
	Headers http.Header `json:"headers"` // names may be in any case
	// Body is set only for a batch delete.
	Body string `json:"body"`
	// Properties are the signer properties that the catalog told the client to send.
	Properties map[string]string `json:"properties"`
}

// Reads reports whether the request changes nothing.
func (r *SignRequest) Reads() bool { return r.Method == http.MethodGet || r.Method == http.MethodHead }

// Deletes reports whether the request deletes files. The abort of an upload in parts does not.
func (r *SignRequest) Deletes() bool {
	u, err := url.Parse(r.URI)
	if err != nil {
		return false // Sign refuses it.
	}
	query := u.Query()
	if r.Method == http.MethodDelete {
		return query.Get("uploadId") == ""
	}
	return query.Has("delete")
}

// DeletionRefused returns the error for a request that would delete files which are protected for the given reason.
func DeletionRefused(reason string) error {
	return refuse("this client may not delete files: %s", reason)
}

// Signed is a signed request: the client sends these headers besides its own.
type Signed struct {
	URI     string      `json:"uri"`
	Headers http.Header `json:"headers"`
}

// Sign signs a request with the credentials of the warehouse's store. The parameter locations lists a table's locations, which must be
// canonical. If the request concerns anything but files below these locations, Sign refuses it. The exception is a request to get a file below
// getOnly, which lists the directories of a clone's source.
//
// Sign signs and returns a canonical form of the request. So the store can't interpret the request differently than Sign did.
func (a *Access) Sign(ctx context.Context, warehouse string, locations []string, r *SignRequest, getOnly ...string) (*Signed, error) {
	store, err := a.stores.Of(ctx, warehouse)
	if err != nil {
		return nil, err
	}
	if !r.Reads() && store.Config.IsReadOnly() {
		return nil, ledger.DrillRefusal()
	}
	// Refuse an endpoint that takes its host name from the client's request. A host name can select a bucket, so the client must not choose the
	// host name.
	if strings.Contains(store.Settings[clienthost.Setting], clienthost.Placeholder) {
		return nil, ledger.Refuse(ledger.KindUnsupported,
			"Remote signing needs a fixed address of the store: use vended credentials, or remove {host} from the warehouse's s3.endpoint")
	}
	region := cmp.Or(store.Settings["s3.region"], r.Region)
	if strings.Trim(region, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" || region == "" {
		return nil, refuse("%q is not a region", region)
	}
	files := &tableFiles{
		endpoints: endpoints(cmp.Or(store.Settings["s3.endpoint"], store.Config.S3.Endpoint), region),
		hostNames: store.Settings["s3.path-style-access"] == "false",
		folders:   prefixesOf(locations), getOnly: prefixesOf(getOnly),
	}
	if len(files.folders) == 0 {
		return nil, ledger.Refuse(ledger.KindUnsupported, "Requests are signed only for tables in an S3 store")
	}
	checked, err := files.check(r)
	if err != nil {
		return nil, err
	}
	signed, err := s3.Sign(store.Store, checked, region)
	if err != nil {
		return nil, err
	}
	// Some clients append the returned headers to their own, so the response must not repeat the request's headers.
	for name, values := range r.Headers {
		if slices.Equal(values, signed.Header.Values(name)) {
			signed.Header.Del(name)
		}
	}
	return &Signed{URI: signed.URL.String(), Headers: signed.Header}, nil
}

// prefixesOf returns the bucket and the key of each location in S3, with a slash at the end.
func prefixesOf(locations []string) (prefixes []string) {
	for _, location := range locations {
		if place, ok := strings.CutPrefix(location, "s3://"); ok {
			prefixes = append(prefixes, place+"/")
		}
	}
	return prefixes
}

// endpoints returns the addresses of a store. AWS has several for each region.
func endpoints(configured, region string) []string {
	if configured != "" {
		return []string{strings.TrimSuffix(configured, "/")}
	}
	return []string{"https://" + aws.Host("s3", region), "https://" + aws.Host("s3.dualstack", region), "https://s3.amazonaws.com"}
}

// refuse returns the error with which Sign declines to sign a request.
func refuse(format string, args ...any) error {
	return ledger.Refuse(ledger.KindForbiddenLocation, "Forbidden: the request is not signed: "+format, args...)
}
