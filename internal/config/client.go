package config

// ClientName is a part of a client certificate.
type ClientName string

// The parts of a certificate that can identify a principal.
const (
	// ClientCommonName is the subject's common name.
	ClientCommonName ClientName = "cn"
	// ClientDNS is the DNS name; the certificate must have exactly one.
	ClientDNS ClientName = "dns"
	// ClientEmail is the email address; the certificate must have exactly one.
	ClientEmail ClientName = "email"
	// ClientURI is the URI; the certificate must have exactly one.
	ClientURI ClientName = "uri"
)

func clientSettings() []Setting {
	return []Setting{
		{
			Name: "tls-client-optional", Default: "off", Usage: "also accept clients without a certificate of --tls-client-ca; they need a key or a token", Switch: true, Shared: true,
			parse: parseBool(func(c *Config) *bool { return &c.ClientOptional }),
		},
		{
			Name: "tls-client-name", Cluster: true, Note: "certificates don't authenticate", Usage: "part of a client certificate that identifies the principal: cn, dns, email or uri", Shared: true,
			parse: func(c *Config, value string) error {
				return oneOf(&c.ClientName, value, ClientCommonName, ClientDNS, ClientEmail, ClientURI)
			},
		},
		{
			Name: "tls-client-groups", Cluster: true, Usage: "groups of the principals that --tls-client-name identifies, such as spark=writer,trino=reader", List: true, Quoted: true, Shared: true,
			parse: parseGroups(func(c *Config) *map[string][]string { return &c.ClientGroups }, "spark=writer,trino=reader"),
		},
	}
}
