package proxy

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/config"
)

// CheckReplacement returns an error if a client that accepts the current certificate on port 443 would refuse the one in next. The
// nodes don't know the clients' trust stores, so the check assumes that clients trust only the CA at the end of the current chain.
func CheckReplacement(running, next *config.Config) error {
	before := readChain(frontendPair(running).Cert)
	after := readChain(frontendPair(next).Cert)
	if len(before) == 0 || slices.EqualFunc(before, after, (*x509.Certificate).Equal) {
		return nil
	}
	if len(after) == 0 {
		return errors.New("the new certificate can't be read")
	}
	end := chainEnd(before)
	if !slices.ContainsFunc(after, func(c *x509.Certificate) bool { return hasSameIssuer(c, end) }) {
		return explainOtherCA(before, after)
	}
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	for _, c := range after {
		if hasSameIssuer(c, end) {
			options.Roots.AddCert(c)
		} else {
			options.Intermediates.AddCert(c)
		}
	}
	if _, err := after[0].Verify(options); err != nil {
		return fmt.Errorf("its chain to the CA %q is invalid: %w; put the certificate first in the file, and then its intermediate certificates", end.Issuer, err)
	}
	if lost := lostNames(before[0], after[0]); len(lost) > 0 {
		return fmt.Errorf("it no longer covers %s", strings.Join(lost, ", "))
	}
	return nil
}

func explainOtherCA(before, after []*x509.Certificate) error {
	end := chainEnd(after)
	lacksIntermediate := slices.ContainsFunc(before, func(c *x509.Certificate) bool { return isSignedBy(end, c) })
	if lacksIntermediate {
		return fmt.Errorf("it lacks the intermediate certificate %q; append that to the file of proxy-cert", end.Issuer)
	}
	return fmt.Errorf("they trust the CA %q, but the new chain ends at another CA, %q; append any missing intermediate certificate, or let all clients trust that CA first",
		chainEnd(before).Issuer, end.Issuer)
}

// readChain returns the certificates in a file, or nil if it can't be read.
func readChain(file string) (chain []*x509.Certificate) {
	text, err := tlsfiles.ReadPEM(file)
	if err != nil {
		return nil
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			chain = append(chain, c)
		}
	}
	return chain
}

// chainEnd follows the signatures from the first certificate as far as possible. The other certificates may be in any order.
func chainEnd(chain []*x509.Certificate) *x509.Certificate {
	end := chain[0]
	for range chain {
		i := slices.IndexFunc(chain, func(c *x509.Certificate) bool { return isSignedBy(end, c) })
		if i < 0 {
			break
		}
		end = chain[i]
	}
	return end
}

func isSignedBy(c, issuer *x509.Certificate) bool {
	return bytes.Equal(c.RawIssuer, issuer.RawSubject) && issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

// hasSameIssuer reports whether c and known have the same issuer. Most certificate files omit the root CA. In that case no
// signature can be verified, so it compares the issuer's name and key ID.
func hasSameIssuer(c, known *x509.Certificate) bool {
	if isSignedBy(known, known) {
		return isSignedBy(c, known)
	}
	keyID := c.AuthorityKeyId
	if isSignedBy(c, c) {
		keyID = c.SubjectKeyId
	}
	hasOtherKey := len(keyID) > 0 && len(known.AuthorityKeyId) > 0 && !bytes.Equal(keyID, known.AuthorityKeyId)
	return bytes.Equal(c.RawIssuer, known.RawIssuer) && !hasOtherKey
}

// lostNames returns the DNS names and IP addresses that the old certificate covers, but the new certificate does not.
func lostNames(before, after *x509.Certificate) []string {
	names := slices.Clone(before.DNSNames)
	for _, ip := range before.IPAddresses {
		names = append(names, ip.String())
	}
	return slices.DeleteFunc(names, func(name string) bool { return after.VerifyHostname(name) == nil })
}
