package proxy

import (
	"net/netip"
	"slices"
	"testing"
)

// FuzzAddresses checks that an address is found in each notation of HAProxy and keepalived, but not in a comment.
func FuzzAddresses(f *testing.F) {
	f.Add([]byte{192, 0, 2, 1}, "bind 192.0.2.9:443 # 192.0.2.1")
	f.Add(netip.MustParseAddr("2001:db8::1").AsSlice(), "virtual_ipaddress {")
	f.Fuzz(func(t *testing.T, raw []byte, other string) {
		ip, ok := netip.AddrFromSlice(raw)
		if !ok || ip.IsLoopback() || slices.Contains(addressesOnlyIn([]byte(other), nil), ip) {
			return
		}
		for _, word := range []string{ip.String(), ip.String() + "/24", netip.AddrPortFrom(ip, 443).String()} {
			got := addressesOnlyIn([]byte(other+"\nserver "+word+" check"), []byte(other+"\n# "+word))
			if !slices.Equal(got, []netip.Addr{ip}) {
				t.Errorf("%s: got %v", word, got)
			}
		}
	})
}
