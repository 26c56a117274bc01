package check

import (
	"context"
	"crypto/x509"
	"errors"
	"os"
	"os/exec"
	"os/user"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/config"
)

// HAProxyFile is the configuration file of this machine's HAProxy.
const HAProxyFile = "/etc/haproxy/haproxy.cfg"

// Certificate checks that HAProxy, with the configuration that floeberg ships, would accept the certificate of the HTTP listener. If the
// settings or haproxyFile show that such an HAProxy is in use, a finding is an error. Otherwise it is a warning.
func Certificate(cfg *config.Config, haproxyFile string) []Finding {
	if !cfg.TLS.IsSet() || cfg.ClusterTLS.CA == "" || !hasOtherCA(cfg.TLS, cfg.ClusterTLS.CA) {
		return nil
	}
	found := Finding{
		Subject: "tls.cert", Problem: "cluster.ca has not signed it, so the shipped HAProxy drops this node",
		Fix: "put the node's certificate into [tls] and the company's into proxy.cert and proxy.key, then run floeberg proxy update",
	}
	haproxy, _ := os.ReadFile(haproxyFile) // most machines don't have this file
	verifies := regexp.MustCompile(`(?m)^[^#\n]*server\s.*ca-file\s+"?` + regexp.QuoteMeta(strings.ToValidUTF8(cfg.ClusterTLS.CA, "")))
	if cfg.Proxy.Name == "" && !verifies.Match(haproxy) {
		found.Warning, found.Fix = true, "unless you use another load balancer, "+found.Fix
	}
	return []Finding{found}
}

// hasOtherCA reports whether the certificate in files was issued by a CA that is not in caFile. It returns false for
// invalid files, which the node reports when it starts.
func hasOtherCA(files tlsfiles.Files, caFile string) bool {
	pair, invalid := files.ReadPair()
	roots, err := tlsfiles.ReadCAs(caFile)
	if invalid != nil || err != nil {
		return false
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, der := range pair.Certificate[1:] {
		if certificate, err := x509.ParseCertificate(der); err == nil {
			options.Intermediates.AddCert(certificate)
		}
	}
	_, err = pair.Leaf.Verify(options)
	return errors.As(err, &x509.UnknownAuthorityError{})
}

// Readable checks that a user can read files. It returns no findings unless this process runs as root and the user exists.
func Readable(ctx context.Context, userName string, paths []string) []Finding {
	account, unknown := user.Lookup(userName)
	if unknown != nil || os.Geteuid() != 0 {
		return nil
	}
	number := func(id string) uint32 {
		n, _ := strconv.ParseUint(id, 10, 32) // ids are numbers on Unix
		return uint32(n)
	}
	credential := &syscall.Credential{Uid: number(account.Uid), Gid: number(account.Gid)}
	groups, _ := account.GroupIds() // after an error, only the primary group is used
	for _, group := range groups {
		credential.Groups = append(credential.Groups, number(group))
	}
	var denied []string
	for _, path := range paths {
		// Let the kernel check the access as that user, so that parent directories, links and ACLs are taken into
		// account.
		test := exec.CommandContext(ctx, "/bin/sh", "-c", `test -r "$0"`, path)
		test.Env, test.SysProcAttr = []string{}, &syscall.SysProcAttr{Credential: credential}
		if _, refused := errors.AsType[*exec.ExitError](test.Run()); refused {
			denied = append(denied, usertext.ShellWord(path))
		}
	}
	if denied == nil {
		return nil
	}
	return []Finding{{
		Subject: "permissions", Problem: "the service's user can't read some files",
		Fix: "let it enter their directories, and run: chown " + userName + " " + strings.Join(denied, " "),
	}}
}
