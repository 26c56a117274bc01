package authn

import (
	"context"
	"crypto/x509"
	"errors"
	"time"

	"github.com/floeberg/floeberg/authz"
)

// CertificateName is the field of a certificate that contains the principal's name.
type CertificateName string

// The fields.
const (
	// NameCommon is the subject's common name.
	NameCommon CertificateName = "cn"
	// NameDNS, NameEmail and NameURI each select a kind of subject alternative name. The certificate must have exactly
	// one name of that kind.
	NameDNS   CertificateName = "dns"
	NameEmail CertificateName = "email"
	NameURI   CertificateName = "uri"
)

// principalType returns the type of principal: an e-mail address belongs to a person, other names to services.
func (n CertificateName) principalType() authz.PrincipalType {
	if n == NameEmail {
		return authz.TypeUser
	}
	return authz.TypeService
}

// wordCertificate is the reason in metrics when a certificate is refused.
const wordCertificate = "certificate"

// WithCertificates also accepts client certificates, which the listener has verified. Other
// credentials take precedence, because the certificate may belong to a proxy that forwards the
// request.
type WithCertificates struct {
	// Authenticator handles requests with other credentials. A certificate's principal has an empty read set, because
	// it depends on no record.
	Authenticator
	// Name is the field that contains the principal's name.
	Name CertificateName
	// Groups maps the name in a certificate to the principal's groups.
	Groups map[string][]string
	// Now returns the time. Required.
	Now func() time.Time
}

// Authenticate returns the principal of the credentials.
func (w WithCertificates) Authenticate(ctx context.Context, c Credentials) (authz.Principal, error) {
	if c.Certificate == nil || c.Key != "" || c.Malformed {
		return w.Authenticator.Authenticate(ctx, c)
	}
	// A connection may outlive its certificate.
	if w.Now().After(c.Certificate.NotAfter) {
		return authz.Principal{}, &TokenError{Word: wordCertificate, Err: errors.New("it has expired")}
	}
	name, err := w.name(c.Certificate)
	if err != nil {
		return authz.Principal{}, &TokenError{Word: wordCertificate, Err: err}
	}
	return authz.Principal{
		ID: "cert:" + string(w.Name) + ":" + name, Name: name, Groups: w.Groups[name], AuthMethod: authz.AuthCertificate, Type: w.Name.principalType(),
	}, nil
}

var (
	errNoName    = errors.New("it lacks the name")
	errManyNames = errors.New("it has several such names: the principal is ambiguous")
)

func (w WithCertificates) name(cert *x509.Certificate) (string, error) {
	var names []string
	switch w.Name {
	case NameCommon:
		names = []string{cert.Subject.CommonName}
	case NameDNS:
		names = cert.DNSNames
	case NameEmail:
		names = cert.EmailAddresses
	case NameURI:
		for _, u := range cert.URIs {
			names = append(names, u.String())
		}
	}
	switch {
	case len(names) > 1:
		return "", errManyNames
	case len(names) == 0:
		return "", errNoName
	}
	return names[0], CheckName(names[0])
}
