package app_test

import (
	"crypto/tls"
	"os"
	"slices"
	"strings"
	"testing"
)

// The console offers the cluster's CA only if that CA has signed the HTTPS certificate that clients see. It never serves
// a private key from the CA's file.
func TestConsoleOffersCA(t *testing.T) {
	t.Parallel()
	ours, company, dir := newTestCA(t), newTestCA(t), t.TempDir()
	ours.issue(t, dir+"/node.crt", dir+"/node.key", "n1")
	key, err := os.ReadFile(dir + "/node.key")
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir+"/ca.crt", slices.Concat(ours.pem, key))
	for _, c := range []struct{ node, proxy *testCA }{{ours, nil}, {company, nil}, {ours, company}} {
		c.node.issue(t, dir+"/https.crt", dir+"/https.key", "n1")
		settings := flags{
			"auth": "off", "node-id": "n1", "tls-cert": dir + "/https.crt", "tls-key": dir + "/https.key", "gossip-key": strings.Repeat("A", 32),
			"cluster-ca": dir + "/ca.crt", "cluster-cert": dir + "/node.crt", "cluster-key": dir + "/node.key",
		}
		signer := c.node
		if c.proxy != nil {
			signer = c.proxy
			settings["proxy-cert"], settings["proxy-key"] = dir+"/proxy.crt", dir+"/proxy.key"
			signer.issue(t, dir+"/proxy.crt", dir+"/proxy.key", "catalog")
		}
		n := start(t, t.TempDir(), settings)
		n.client = withTLS(&tls.Config{RootCAs: c.node.pool()})
		n.awaitReady(t)
		if offered := strings.Contains(n.must(t, 200, "GET", "/ui/connect", ""), "/ui/connect/ca.crt"); offered != (signer == ours) {
			t.Errorf("the page offers the CA: %v", offered)
		}
		if signer == company {
			n.must(t, 404, "GET", "/ui/connect/ca.crt", "")
		} else if got := n.must(t, 200, "GET", "/ui/connect/ca.crt", ""); got != string(ours.pem) {
			t.Errorf("the download is %s", got)
		}
		n.stop(t)
	}
}
