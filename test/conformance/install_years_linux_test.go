//go:build long_install

package conformance_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/machine"
)

// TestInstallOverYears runs a cluster that uses a company's certificate. The cluster goes through a restore drill, a power cut
// during which the nodes' certificates expire, and two losses of all machines.
func TestInstallOverYears(t *testing.T) {
	t.Parallel()
	s := newInstallation(t)
	s.install(certificateFlags)
	s.writeRow("all machines run")
	s.checkCompanyCertificate()

	s.awaitArchive()
	drill := s.startMachine(3)
	drill.Upload(s.at(recoveryFile))
	s.follow(drill.Run, s.step("backup.md", recoveryFile+" --drill"))
	s.expectRefusal(drill, ". /etc/floeberg/admin.env; floeberg table drop first.pyiceberg --yes", "drill")
	s.awaitHolder(3)
	s.awaitNodes()
	s.writeRow("a drill runs")
	s.lose(3)

	for _, m := range s.machines {
		s.expireCertificate(m)
		m.PowerOff()
	}
	for _, m := range s.machines {
		m.PowerOn()
	}
	s.awaitNodes()
	s.awaitHolder(nobody)
	s.writeRow("the certificates had expired")

	s.follow(s.machines[0].Run, s.step("backup.md", "cluster recovery-file"))
	s.write(recoveryFile, s.read(s.machines[0].Path("/root/new-recovery.json")))
	for _, row := range []string{"all machines were lost", "all machines were lost again"} {
		s.restoreOn(0, 1, 2)
		s.writeRow(row)
		s.checkCompanyCertificate()
	}
}

// expireCertificate stops a node, and gives it a certificate that has expired. The test can't advance the clock instead, because
// containers share the host's date.
func (s *installation) expireCertificate(m *machine.Machine) {
	s.t.Helper()
	m.Run("systemctl stop floeberg-proxy.path floeberg")
	ca, errCA := tls.LoadX509KeyPair(m.Path("/etc/floeberg/ca.crt"), m.Path("/etc/floeberg/ca.key"))
	node, errNode := tls.LoadX509KeyPair(m.Path("/etc/floeberg/node/node.crt"), m.Path("/etc/floeberg/node/node.key"))
	s.check(errCA, errNode)
	node.Leaf.NotBefore, node.Leaf.NotAfter = time.Now().AddDate(-1, -1, 0), time.Now().AddDate(0, -1, 0)
	der, err := x509.CreateCertificate(rand.Reader, node.Leaf, ca.Leaf, node.Leaf.PublicKey, ca.PrivateKey)
	s.check(err)
	m.Write("/etc/floeberg/node/node.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
}
