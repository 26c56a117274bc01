//go:build long_settings

package conformance_test

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/servers/dexserver"
)

const (
	issuer = "https://s3.example.com:8443/dex"
	// listFiles prints the checksums of a node's configuration files, and the node's process id. The output changes if a file is edited or the
	// node restarts.
	listFiles = "find /etc/floeberg -maxdepth 1 -type f -exec md5sum {} + | sort; systemctl show --property MainPID floeberg"
	rotateKey = `floeberg config set s3-access-key-id=second s3-secret-access-key=@- <<<second-secret`
)

// TestInstallChangesSettings changes the settings of a cluster while clients write, and also while nodes fail. Then it destroys all machines,
// and restores the cluster with a recovery file that was written before the changes.
func TestInstallChangesSettings(t *testing.T) {
	t.Parallel()
	s := newInstallation(t)
	s.paste(chainedCertificates)
	s.addStoreKey("first")
	s.install(certificateFlags)
	s.awaitNodes()
	provider := s.startProvider()
	s.addStoreKeyWith("limited", "no-team")
	s.addStoreKey("second")
	files := map[int]string{}
	for host, m := range s.machines {
		files[host] = m.Run(listFiles)
	}

	// Without keep-alives, each request verifies the certificate again.
	c := s.clientWith(&http.Transport{DisableKeepAlives: true}, s.read(s.at("company-ca.crt")))
	commits, err := load.New(t.Context(), c, load.Options{Pause: 50 * time.Millisecond})
	s.check(err)
	working, stop := context.WithCancel(t.Context())
	defer stop()
	commits.Go(working, c, 2)
	if err := s.whileWriting(`floeberg config set s3-access-key-id=second s3-secret-access-key=wrong-secret`); !strings.Contains(fmt.Sprint(err), "Nothing was changed") {
		t.Fatalf("a wrong key: %v", err)
	}
	s.check(s.whileWriting(rotateKey))
	s.check(s.whileWriting(`floeberg config set oidc-issuer=` + issuer + ` oidc-client-id=floeberg oidc-client-secret=change-me \
	oidc-groups-map=analysts=admin oidc-ca=@"$SITE/company-ca.crt"`))
	s.check(s.whileWriting(`floeberg config set proxy-cert=@"$SITE/renewed.crt" proxy-key=@"$SITE/renewed.key"`))
	s.poll("the new certificate and the sign-on", func() error { return s.whileWriting(s.checkChanges()) })
	s.expectBreaking("floeberg config rollback 1", "single sign-on would end")
	s.administerStore(http.MethodDelete, "remove-user?accessKey=first", nil)
	s.tryWrongCertificates()
	s.changeSignOn(provider)
	s.changeStoreAccess()
	stop()
	commits.Wait()
	if report := commits.Report(); len(report.Failed)+len(report.Wrong) > 0 {
		t.Errorf("requests have failed: %v\n%v\n%v", report, report.Failed, report.Wrong)
	} else {
		t.Log(report)
	}
	for host, m := range s.machines {
		if now := m.Run(listFiles); now != files[host] {
			t.Errorf("%s has other files, or has restarted:\n%s\n%s", m.Name, files[host], now)
		}
	}

	s.changeCAAndProvider()

	s.machines[1].Run("systemctl stop floeberg")
	s.awaitLeader()
	s.check(s.whileWriting("floeberg config set token-lifetime=2h"))
	s.machines[1].Run("systemctl start floeberg")
	s.awaitSetting(`"token-lifetime":"2h"`)

	// Make node3 the leader. It is the last node to apply a settings change, so the test can kill it while the change is under way.
	s.poll("node3 to lead", func() error { _, err := s.try("floeberg cluster transfer node3"); return err })
	leader, ended := s.machines[2], make(chan error)
	go func() { _, err := s.try("floeberg config set token-lifetime=3h --timeout 20s"); ended <- err }()
	await.True(t, "node1 to have the change", func() bool { return strings.Contains(s.copyOf(0), `"3h"`) })
	s.lose(2)
	t.Logf("the change whose leader was killed has ended with: %v", <-ended)
	s.awaitHolder(2)
	s.awaitLeader()
	s.writeRow("the leader was killed")
	leader.PowerOn()
	s.machines[2] = leader
	s.awaitSetting(`"token-lifetime":"3h"`)

	s.awaitArchive()
	s.lose(s.hosts()...)
	first := s.startMachine(3)
	first.Upload(s.at(recoveryFile), s.at("key.json"))
	restore := strings.TrimSpace(s.step("backup.md", recoveryFile+" --yes").Text)
	s.expectRefusal(first, restore, "--credentials")
	join := s.joinCommand(s.follow(first.Run, manual.Block{Text: restore + " --credentials key.json"}))
	s.paste(s.checkChanges())
	s.startMachine(4).Run(join)
	s.startMachine(5).Run(join)
	s.paste(s.checkChanges())
	s.awaitSetting(`"token-lifetime":"3h"`)
	s.writeRow("all machines were lost")
}

// TestInstallMovesSettings restores a point in time with a recovery file in the format of release 0.5, so the restored
// settings end up in local files. The test then moves the settings into the cluster, and adds a replica.
func TestInstallMovesSettings(t *testing.T) {
	t.Parallel()
	s := newInstallation(t)
	s.install(certificateFlags)
	s.writeRow("before the restored time")
	at := time.Now().UTC().Format(time.RFC3339Nano)
	s.paste("floeberg namespace create later")
	s.write(recoveryFile, s.paste(`jq 'del(.cluster) | .settings["proxy-cert"] = "/etc/floeberg/proxy.crt" | .settings["proxy-key"] = "/etc/floeberg/proxy.key" |
	.files["/etc/floeberg/proxy.crt"] = ($cert | @base64) | .files["/etc/floeberg/proxy.key"] = ($key | @base64)' \
	--rawfile cert "$SITE/catalog.crt" --rawfile key "$SITE/catalog.key" "$SITE/`+recoveryFile+`"`))
	s.awaitArchive()
	s.lose(s.hosts()...)
	first := s.startMachine(0)
	first.Upload(s.at(recoveryFile))
	join := s.joinCommand(s.follow(first.Run, manual.Block{Text: "floeberg init --yes --restore " + recoveryFile + " --to-time " + at}))
	s.startMachine(1).Run(join)
	s.startMachine(2).Run(join)
	s.awaitNodes()
	if listed := s.paste("floeberg namespace list"); strings.Contains(listed, "later") {
		t.Errorf("the restore has a later change:\n%s", listed)
	}

	s.addStoreKey("second")
	if _, err := s.try(rotateKey); !strings.Contains(fmt.Sprint(err), "config move") {
		t.Fatalf("a change of a setting in the files: %v", err)
	}
	admin := "export FLOEBERG_KEY=" + strings.TrimSpace(s.paste(`echo "$FLOEBERG_KEY"`)) + "; . /etc/floeberg/admin.env; "
	for host, next := range []string{"node2, node3", "of node3", "recovery-file"} {
		s.follow(s.machines[host].Run, manual.Block{Text: admin + "floeberg config move", Prints: "moved …s3-secret-access-key…\nnext …" + next + "…\n"})
	}
	s.expectNoChange(first, func() { first.Run(admin + "floeberg config move") })
	s.check(s.whileWriting(rotateKey))
	s.checkCompanyCertificate()

	replica := s.startMachine(3)
	s.follow(replica.Run, manual.Block{Text: strings.TrimSpace(join) + " --nonvoter"})
	s.follow(s.paste, manual.Block{Text: `floeberg config set proxy-cert=@"$SITE/catalog.crt" proxy-key=@"$SITE/catalog.key" token-lifetime=2h
floeberg cluster status`, Prints: "…in effect on node1, node2, node3, node4\nnode4 nonvoter …\n"})
	replica.Run(admin + "floeberg table head first.pyiceberg; ! systemctl is-active keepalived")
}

// whileWriting runs a script on the workstation. PyIceberg appends rows while the script runs, and one more row afterwards.
func (s *installation) whileWriting(script string) error {
	s.t.Helper()
	ended := make(chan error, 1)
	go func() { _, err := s.try(script); ended <- err }()
	for running := true; running; {
		running = len(ended) == 0
		s.writeRow(fmt.Sprint("row ", len(s.rows)))
	}
	return <-ended
}

// checkChanges returns a script that checks the renewed certificate and the sign-on on each machine.
func (s *installation) checkChanges() string {
	script := fetchToken
	for host := range s.machines {
		script += fmt.Sprintf(`
openssl s_client -connect %[1]s:443 </dev/null 2>&1 | grep 'subject=.*renewed'
SSL_CERT_FILE=~/ca.crt floeberg table list --addr https://%[1]s:8181 --key "$TOKEN"`, s.network.Host(host).Address())
	}
	return script
}

// copyOf reads the cluster settings that a machine has stored locally, and returns their unencrypted part.
func (s *installation) copyOf(host int) string {
	s.t.Helper()
	plain, _, _ := strings.Cut(s.read(s.machines[host].Path("/var/lib/floeberg/settings/current.json")), `"encrypted"`)
	return plain
}

// awaitSetting waits until all machines are healthy and have the same cluster settings. The settings must contain the given text.
func (s *installation) awaitSetting(text string) {
	s.t.Helper()
	s.awaitNodes()
	s.poll("the same settings on all machines", func() error {
		for host := range s.machines {
			if saved := s.copyOf(host); saved != s.copyOf(s.hosts()[0]) || !strings.Contains(saved, text) {
				return fmt.Errorf("host %d has others", host)
			}
			if strings.Contains(s.copyOf(host), "second-secret") {
				return fmt.Errorf("host %d has an unencrypted secret", host)
			}
		}
		return nil
	})
}

// startProvider starts Dex as the company's identity provider, with the configuration from docs/authentication.md.
func (s *installation) startProvider() *dexserver.Server {
	s.t.Helper()
	provider := dexserver.StartWith(s.t, func(_ string, port int) []byte {
		return []byte(strings.NewReplacer("http://127.0.0.1:5556/dex", issuer, "5556", strconv.Itoa(port)).Replace(s.step("authentication.md", "staticClients").Text))
	})
	s.publish(8443, "http://"+provider.Address())
	return provider
}

// addStoreKey creates a user in MinIO, and writes its key to key.json.
func (s *installation) addStoreKey(name string) {
	s.t.Helper()
	s.addStoreKeyWith(name, "readwrite")
}

// addStoreKeyWith creates a MinIO user with the given policy. The policy is either built into MinIO, or is "no-team",
// which forbids writes below team/.
func (s *installation) addStoreKeyWith(name, policy string) {
	s.t.Helper()
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for file, text := range map[string]string{
		"users":         fmt.Sprintf(`{"%s": {"secretKey": "%[1]s-secret", "status": "enabled"}}`, name),
		"user_mappings": fmt.Sprintf(`{%q: {"version": 1, "policy": %q}}`, name, policy),
		"policies": `{"no-team": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::*"]},
			{"Effect": "Deny", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::lake/team/*"]}]}}`,
	} {
		f, err := w.Create("iam-assets/" + file + ".json")
		s.check(err)
		_, err = io.WriteString(f, text)
		s.check(err)
	}
	s.check(w.Close())
	s.administerStore(http.MethodPut, "import-iam", archive.Bytes())
	s.write("key.json", fmt.Sprintf(`{"access_key_id": "%s", "secret_access_key": "%[1]s-secret"}`, name))
}

func (s *installation) administerStore(method, call string, body []byte) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.store.Endpoint+"/minio/admin/v3/"+call, bytes.NewReader(body))
	s.check(err)
	request.Header.Set("X-Amz-Content-Sha256", fmt.Sprintf("%x", sha256.Sum256(body)))
	response, err := http.DefaultClient.Do(signer.SignV4(*request, s.store.AccessKey, s.store.SecretKey, "", s.store.Region))
	s.check(err)
	defer response.Body.Close()
	if said, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusOK {
		s.check(err, errors.New(call+": "+string(said)))
	}
}
