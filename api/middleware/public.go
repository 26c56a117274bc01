package middleware

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// These patterns match only schemes, hosts and paths that need no escaping in a header, a cookie or the settings of a client.
var (
	publicScheme = regexp.MustCompile(`^https?$`)
	publicHost   = regexp.MustCompile(`^([a-z0-9_.-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?$`)
	publicPath   = regexp.MustCompile(`^(/\.*[A-Za-z0-9_~@:+=-][A-Za-z0-9_~@:+=.-]*)*$`)
)

// Public returns the address at which the client of a request reaches the catalog. It uses the first of these that is available: PublicURL,
// the address in the headers of trusted proxies, or the request's own scheme and host. The result's path is either empty or has the form
// "/prefix", without a trailing slash.
func (p Proxies) Public(r *http.Request) (url.URL, error) {
	if p.PublicURL != nil {
		return *p.PublicURL, nil
	}
	at := Direct(r)
	if !p.Trusts(peerAddress(r.RemoteAddr)) {
		return at, nil
	}
	_, hops := p.follow(r)
	stated := func(parameter, header string) string {
		if p.Header == Forwarded && parameter != "" {
			for _, element := range lastEntries(r, Forwarded, hops) {
				if value := forwardedParameter(element, parameter); value != "" {
					return value
				}
			}
		}
		return cmp.Or(lastEntries(r, header, hops)...)
	}
	scheme := strings.ToLower(stated("proto", "X-Forwarded-Proto"))
	host := strings.ToLower(stated("host", "X-Forwarded-Host"))
	at.Path = strings.TrimRight(stated("", "X-Forwarded-Prefix"), "/")
	switch {
	case scheme != "" && !publicScheme.MatchString(scheme):
		return url.URL{}, fmt.Errorf("the proxy states the protocol %q: make it send http or https", scheme)
	case host != "" && !publicHost.MatchString(host):
		return url.URL{}, fmt.Errorf("the proxy states the host %q: make it send HOST or HOST:PORT", host)
	case !publicPath.MatchString(at.Path):
		return url.URL{}, fmt.Errorf("the proxy states the prefix %q: make it send a path such as /lake", at.Path)
	}
	at.Scheme = cmp.Or(scheme, at.Scheme)
	if host != "" { // browsers leave the default port out
		at.Host = strings.TrimSuffix(host, map[string]string{"http": ":80", "https": ":443"}[at.Scheme])
	}
	return at, nil
}

// Direct returns the address that a request was sent to, without regard to proxies.
func Direct(r *http.Request) url.URL {
	if r.TLS != nil {
		return url.URL{Scheme: "https", Host: r.Host}
	}
	return url.URL{Scheme: "http", Host: r.Host}
}

// lastEntries returns the entries that proxies have appended to a header. The argument hops is the number of proxies, and counts as at
// least 1. The first entry is from the proxy that is nearest to the client.
func lastEntries(r *http.Request, header string, hops int) []string {
	entries := strings.Split(strings.Join(r.Header.Values(header), ","), ",")
	entries = entries[max(0, len(entries)-max(hops, 1)):]
	for i, entry := range entries {
		entries[i] = strings.Trim(entry, " \t")
	}
	return entries
}

// TrimPublicPath returns a handler that removes the path of PublicURL from the start of a request's path. Some proxies can't
// remove that prefix, and links contain the prefix even if a browser connects to a node directly.
func (p Proxies) TrimPublicPath(next http.Handler) http.Handler {
	if p.PublicURL == nil || p.PublicURL.Path == "" {
		return next
	}
	prefix := p.PublicURL.Path
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if u := r.URL; strings.HasPrefix(u.EscapedPath()+"/", prefix+"/") {
			u.Path, u.RawPath = cmp.Or(u.Path[len(prefix):], "/"), strings.TrimPrefix(u.RawPath, prefix)
		}
		next.ServeHTTP(w, r)
	})
}
