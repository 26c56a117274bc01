//go:build long_settings

package conformance_test

import (
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/servers/dexserver"
)

// chainedCertificates is a script that issues the catalog's certificates from an intermediate CA. The NAME.leaf files
// omit the intermediate certificate.
const chainedCertificates = `cd "$SITE"
new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -keyout "$1.key" -out "$1.leaf" -subj "/CN=$1" "${@:2}"; }
new issuing -CA company-ca.crt -CAkey company-ca.key -addext keyUsage=keyCertSign
for name in catalog renewed; do
	new $name -CA issuing.leaf -CAkey issuing.key -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:` + catalogName + `
	cat $name.leaf issuing.leaf >$name.crt
done
openssl x509 -in renewed.leaf -outform der -out renewed.der
openssl pkcs12 -export -in renewed.crt -inkey renewed.key -passout pass: -out renewed.pfx`

// fetchToken exports the token of a member of the group analysts.
const fetchToken = `export TOKEN=$(curl -sS --fail --cacert "$SITE/company-ca.crt" -u floeberg:change-me ` + issuer + `/token \
	-d grant_type=password -d username=ann@example.com -d password=fram -d 'scope=openid email groups' | jq -r .access_token)`

// expectFailure checks that a command on the workstation fails, and that its output contains all the given texts.
func (s *installation) expectFailure(command string, texts ...string) {
	s.t.Helper()
	printed := s.paste("if " + command + " 2>&1; then exit 1; fi")
	s.t.Logf("%s\n%s", command, printed)
	for _, text := range texts {
		if !strings.Contains(printed, text) {
			s.t.Errorf("the output lacks %q", text)
		}
	}
}

// expectBreaking checks that a command that changes settings is refused without --yes, and that its output names the cause.
func (s *installation) expectBreaking(command, cause string) {
	s.t.Helper()
	s.expectFailure(command, "Nothing was changed", cause, "--yes")
}

func (s *installation) tryWrongCertificates() {
	s.expectBreaking(`floeberg config set proxy-cert=@"$SITE/renewed.leaf"`, `lacks the intermediate certificate "CN=issuing"`)
	s.expectBreaking("floeberg config unset proxy-cert proxy-key", `they trust the CA "CN=company-ca"`)
	s.expectFailure(`floeberg config set proxy-cert=@"$SITE/renewed.der"`, "openssl x509")
	s.expectFailure(`floeberg config set proxy-cert=@"$SITE/renewed.pfx"`, "openssl pkcs12")
}

// changeSignOn changes the sign-on settings as an admin who signed in through the identity provider. Before changeSignOn is called, every node
// must have received a request with the admin's token.
func (s *installation) changeSignOn(provider *dexserver.Server) {
	s.expectBreaking(`floeberg config set --key "$TOKEN" oidc-groups-map=interns=reader`, "loses analysts=admin")
	s.paste(`printf 'analysts=admin\ninterns=reader\n' | floeberg config set --key "$TOKEN" oidc-groups-map=@-`)
	s.expectBreaking("floeberg config set oidc-client-secret=wrong", "nobody could sign in")

	provider.Freeze(s.t)
	defer provider.Thaw(s.t)
	s.paste(`floeberg config set --key "$TOKEN" slow-request=9s`)
	s.follow(s.paste, manual.Block{Text: `floeberg config rollback --key "$TOKEN"`, Prints: "slow-request 9s (default)\n"})
	for host := range s.machines {
		s.paste(fmt.Sprintf(`SSL_CERT_FILE=~/ca.crt floeberg config history --addr https://%s:8181 --key "$TOKEN"`, s.network.Host(host).Address()))
	}
}

func (s *installation) changeStoreAccess() {
	s.paste("floeberg config set warehouse-locations=s3://lake/team; floeberg warehouse create team --root s3://lake/team")
	s.expectBreaking("floeberg config set s3-access-key-id=limited s3-secret-access-key=limited-secret", "commits would fail in warehouse team")
	s.expectBreaking("floeberg config unset s3-sts-endpoint", "vended credentials would fail in warehouse default")

	const endpoint = "https://s3.example.com:9443"
	s.publish(9443, s.store.Endpoint)
	s.check(s.whileWriting("floeberg config set s3-endpoint=" + endpoint))
	s.follow(s.paste, manual.Block{Text: "floeberg config show", Prints: "s3-sts-endpoint all cluster " + endpoint + "\n"})
}

// changeCAAndProvider switches away from the company's CA and identity provider with one command, and switches back with
// another. The admin trusts both CAs.
func (s *installation) changeCAAndProvider() {
	const trustingBoth = `cat ~/ca.crt "$SITE/company-ca.crt" >both.crt; SSL_CERT_FILE=both.crt floeberg config `
	s.follow(s.paste, manual.Block{
		Text:   trustingBoth + "unset --yes proxy-cert proxy-key oidc-issuer oidc-client-id oidc-client-secret 2>&1",
		Prints: "warning: clients would refuse…\nwarning: single sign-on would end…\n…in effect on node1, node2, node3\n",
	})
	s.poll("the cluster's CA on port 443", func() error {
		_, err := s.try("openssl s_client -verify_return_error -no-CApath -no-CAstore -CAfile ~/ca.crt -connect " + catalogName + ":443 </dev/null")
		return err
	})
	s.follow(s.paste, manual.Block{Text: trustingBoth + "rollback --yes"})
	s.poll("the company's certificate and the sign-on", func() error {
		_, err := s.try(s.checkChanges())
		return err
	})
}
