package middleware

import (
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// A proxy passes on the client's address in one of these headers.
const (
	// ForwardedFor is the most common one.
	ForwardedFor = "X-Forwarded-For"
	// Forwarded is defined by RFC 7239.
	Forwarded = "Forwarded"
)

// maxHops limits the proxy entries that are read from a header. No real request passes through that many proxies.
const maxHops = 32

// Proxies are the trusted proxies. The zero value trusts none.
type Proxies struct {
	// Trusted are their addresses.
	Trusted []netip.Prefix
	// AlsoTrusted reports whether a further address currently belongs to a proxy. Optional.
	AlsoTrusted func(netip.Addr) bool
	// Header is the header that all trusted proxies set: ForwardedFor (the default) or Forwarded. The other header is ignored, because the
	// proxies pass it on unchanged and a client could therefore forge it.
	Header string
	// PublicURL is the address at which all clients reach the catalog. It overrides any address in the headers of proxies. Optional.
	PublicURL *url.URL
}

// Client returns the address of the client. Each proxy appends the address that it got
// the request from, so the header is read from the right for as long as the addresses
// belong to trusted proxies. Anything further left may be forged. The result is invalid
// if a trusted proxy names no address.
func (p Proxies) Client(r *http.Request) netip.Addr {
	at, _ := p.follow(r)
	return at
}

// follow returns the address of the client. It also returns how many entries of the forwarding header come from trusted proxies.
func (p Proxies) follow(r *http.Request) (at netip.Addr, hops int) {
	at = peerAddress(r.RemoteAddr)
	if !p.Trusts(at) {
		return at, 0
	}
	name, parse := ForwardedFor, parseHop
	if p.Header == Forwarded {
		name, parse = Forwarded, parseForwarded
	}
	lines := r.Header.Values(name)
	for ; len(lines) > 0 && hops < maxHops; hops++ {
		line := lines[len(lines)-1]
		comma := strings.LastIndexByte(line, ',')
		if comma < 0 {
			lines = lines[:len(lines)-1]
		} else {
			// Copy: the request's header must not change.
			lines = append(lines[:len(lines)-1:len(lines)-1], line[:comma])
		}
		if at = parse(strings.Trim(line[comma+1:], " \t")); !p.Trusts(at) {
			return at, hops + 1
		}
	}
	return at, hops
}

// Trusts reports whether an address belongs to a trusted proxy.
func (p Proxies) Trusts(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	for _, block := range p.Trusted {
		if block.Contains(a) {
			return true
		}
	}
	return p.AlsoTrusted != nil && p.AlsoTrusted(a)
}

// peerAddress returns the address at the other end of the connection.
func peerAddress(remote string) netip.Addr {
	at, err := netip.ParseAddrPort(remote)
	if err != nil {
		return netip.Addr{}
	}
	return at.Addr().Unmap().WithZone("")
}

// parseHop parses an address with or without a port. If the text is malformed, parseHop returns the zero Addr.
func parseHop(text string) netip.Addr {
	if inner, ok := strings.CutPrefix(text, "["); ok {
		address, port, closed := strings.Cut(inner, "]")
		if !closed || port != "" && !strings.HasPrefix(port, ":") {
			return netip.Addr{}
		}
		text = address
	} else if strings.Count(text, ":") == 1 {
		text, _, _ = strings.Cut(text, ":")
	}
	a, err := netip.ParseAddr(text)
	if err != nil || a.Zone() != "" {
		return netip.Addr{}
	}
	return a.Unmap()
}

// parseForwarded returns the address in one element of the header Forwarded.
func parseForwarded(element string) netip.Addr {
	return parseHop(forwardedParameter(element, "for"))
}

// forwardedParameter returns a parameter from one element of a Forwarded header, or "" if the parameter is missing or repeated. Splitting
// at commas and semicolons can ignore quotes, because no valid value contains these characters. A client therefore can't change the result
// by sending an unclosed quote earlier in the header.
func forwardedParameter(element, parameter string) (found string) {
	seen := false
	for pair := range strings.SplitSeq(element, ";") {
		name, value, ok := strings.Cut(strings.Trim(pair, " \t"), "=")
		if !ok || !strings.EqualFold(name, parameter) {
			continue
		}
		if seen {
			return ""
		}
		seen, found = true, value
		if len(value) >= 2 && value[0] == '"' && value[len(value)-1] == '"' {
			found = value[1 : len(value)-1]
		}
	}
	return found
}

// Block returns the address range that counts as one client: a single IPv4 address, or an IPv6 /64, because every subscriber gets at
// least a /64. All unknown addresses share one block.
func Block(a netip.Addr) netip.Prefix {
	a = a.Unmap()
	bits := a.BitLen()
	if a.Is6() {
		bits = 64
	}
	block, err := a.WithZone("").Prefix(bits)
	if err != nil {
		return netip.Prefix{}
	}
	return block
}
