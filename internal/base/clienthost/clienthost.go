// Package clienthost fills in the host name in the object store address that a client receives. It uses the host name at which that client
// reaches the catalog.
package clienthost

import (
	"net/url"
	"strings"
)

// Placeholder stands for the host name at which the client reaches the catalog. It may appear only in s3.endpoint (see Setting).
const Placeholder = "{host}"

// Setting is the client setting with the address of an S3 store.
const Setting = "s3.endpoint"

// Expand replaces the placeholder in a client's settings. hostHeader is the Host header of the client's request. The client
// chooses that header, so the result must be sent only to that same client.
func Expand(settings map[string]string, hostHeader string) {
	endpoint := settings[Setting]
	if !strings.Contains(endpoint, Placeholder) {
		return
	}
	address := url.URL{Host: hostHeader}
	host := strings.TrimSuffix(hostHeader, ":"+address.Port()) // keeps the brackets of IPv6
	settings[Setting] = strings.ReplaceAll(endpoint, Placeholder, host)
}
