package importer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

// REST describes another REST catalog. At most one of Token, Credential and SigV4 is set.
type REST struct {
	URL, Warehouse string
	// Token is a bearer token.
	Token string
	// Credential is the ID:SECRET of an OAuth client. TokenURL defaults to the catalog's endpoint.
	Credential, TokenURL, Scope string
	// SigV4 names the AWS service and region for signing requests, as SERVICE/REGION.
	SigV4 string
	// Headers are more header fields for each request, as NAME=VALUE.
	Headers []string
	// Timeout limits a request with all its attempts.
	Timeout time.Duration
}

// Connect returns the catalog as a source. It makes no requests yet.
func (s REST) Connect(ctx context.Context) (Source, error) {
	header, err := parseHeaders(s.Headers)
	if err != nil {
		return nil, err
	}
	// Raise MaxPause, because other catalogs ask for longer pauses between retries than a floeberg node does.
	o := client.Options{Addresses: []string{s.URL}, Key: s.Token, Header: header, Warehouse: s.Warehouse, Timeout: s.Timeout, MaxPause: time.Minute}
	switch {
	case s.Token != "" && s.Credential+s.SigV4 != "", s.Credential != "" && s.SigV4 != "",
		header["Authorization"] != nil && s.Token+s.Credential+s.SigV4 != "":
		return nil, errors.New("expected one kind of credentials for the source, not several")
	case s.SigV4 != "":
		service, region, ok := strings.Cut(s.SigV4, "/")
		identity, err := provider.NewIdentity(storage.Config{})
		if !ok || err != nil {
			return nil, errors.Join(fmt.Errorf("expected a service and a region of AWS, such as glue/eu-central-1, not %q", s.SigV4), err)
		}
		o.Authorize = func(r *http.Request) error { return signAWS(identity, r, region, service) }
	}
	c, err := client.New(o)
	if err == nil && s.Credential != "" {
		err = c.UseOAuth(ctx, s.Credential, s.TokenURL, s.Scope)
	}
	if err != nil {
		return nil, err
	}
	return restSource{c}, nil
}

// signAWS signs a request without a body. The signer escapes the path once, as S3 requires. All other AWS services require double
// escaping, so signAWS passes an already escaped path. This matters for S3 Tables, whose paths contain an ARN.
func signAWS(identity *provider.Identity, r *http.Request, region, service string) error {
	signed := r.Clone(r.Context())
	signed.URL.Path, signed.URL.RawPath = r.URL.EscapedPath(), ""
	err := identity.SignAWS(signed, nil, region, service)
	r.Header, r.URL.RawQuery = signed.Header, signed.URL.RawQuery
	return err
}

// parseHeaders parses a list of NAME=VALUE. Its errors don't show values, which may be secret.
func parseHeaders(list []string) (http.Header, error) {
	header := http.Header{}
	for _, text := range list {
		name, value, ok := strings.Cut(text, "=")
		switch {
		case !ok || !httpguts.ValidHeaderFieldName(name):
			return nil, errors.New("expected a header for the source as NAME=VALUE, such as Polaris-Realm=prod")
		case !httpguts.ValidHeaderFieldValue(value):
			return nil, fmt.Errorf("the value of the header %s has control characters", name)
		case strings.EqualFold(name, "Host"):
			return nil, errors.New("the header Host can't be set: put the host name into the URL")
		}
		header.Add(name, value)
	}
	return header, nil
}

// explain formats an error from the source catalog. The client's own messages would be misleading, because they refer to floeberg nodes.
func explain(err error) string {
	var refusal *client.Error
	if !errors.As(err, &refusal) {
		return "the source: " + err.Error()
	}
	text := fmt.Sprintf("the source responded with %d %s: %s", refusal.Status, refusal.Type, refusal.Message)
	if refusal.Page > 1 {
		text = fmt.Sprintf("page %d of a listing is missing: %s", refusal.Page, text)
	}
	return text
}
