//go:build long_install

package conformance_test

import (
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/machine"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// TestInstallAfterMishaps interrupts init, loses and removes nodes, and runs the fixes that the error messages suggest.
func TestInstallAfterMishaps(t *testing.T) {
	t.Parallel()
	s := newInstallation(t)
	first, second, third := s.machines[0], s.machines[1], s.machines[2]
	const admin, restore = ". /etc/floeberg/admin.env; floeberg ", "floeberg init --restore " + recoveryFile
	run := func(m *machine.Machine, script string) string { return s.follow(m.Run, manual.Block{Text: script}) }
	eventually := func(m *machine.Machine, script string) {
		s.poll(script, func() error { _, err := m.Try(script); return err })
	}
	applyFix := func(m *machine.Machine, command string) {
		printed, _ := m.Try(command)
		fix := regexp.MustCompile(`systemctl stop floeberg .*--yes`).FindString(printed)
		if fix == "" {
			t.Fatalf("%s names no fix:\n%s", command, printed)
		}
		run(m, fix)
	}
	initialize := s.initCommand(storeCAFlag)
	s.uploadInput(first)
	s.expectNoChange(first, func() { first.Run(initialize + " --dry-run") })
	eventually(first, "systemctl start floeberg; floeberg cluster ready")
	applyFix(first, initialize)
	first.Run(initialize + ` >/dev/null 2>&1 &
until [ -e /var/lib/floeberg/raft ]; do kill -0 $!; done
kill -9 $!`)
	join := s.joinCommand(run(first, initialize))
	if strings.Contains(first.Run("cat /etc/floeberg/{environment,install.json} /proc/$(systemctl show --value -p MainPID floeberg)/environ"), "fb_") {
		t.Error("the service still has the admin key")
	}
	s.write(recoveryFile, s.read(first.Path("/root/"+recoveryFile)))
	first.Run(admin + "namespace create kept")

	s.uploadInput(second)
	s.expectRefusal(second, initialize, "--restore")
	second.Upload(s.at(recoveryFile))
	s.expectRefusal(second, restore, "still responds")
	run(second, join)
	run(third, join)

	// After this wipe, the node starts without the object store's key. It gets the key back with the cluster settings.
	first.Run("systemctl set-environment AWS_EC2_METADATA_DISABLED=true; systemctl stop floeberg; rm -rf /var/lib/floeberg/*")
	s.expectRefusal(first, initialize, "keys of a cluster")
	eventually(first, "systemctl start floeberg; "+admin+"cluster status | grep 'failure tolerance *1'")
	first.Run(admin + "cluster remove node3 --yes")
	applyFix(third, join)
	run(third, join)

	// The machines are reused for a restore, with a recovery file whose admin key is no longer valid.
	key := apiKey.FindString(first.Run(admin + "key rotate bootstrap --overlap 0s"))
	first.Run(admin + "backup create --key " + key)
	for _, m := range s.machines {
		m.Run("systemctl stop floeberg")
		// An update of the proxies for the last join would cancel the stop of keepalived.
		eventually(m, `test ! -e /etc/floeberg/node/members.changed; test "$(systemctl is-active floeberg-proxy.service)" = inactive`)
		m.Run("systemctl stop keepalived")
	}
	applyFix(second, restore)
	join = s.joinCommand(run(second, restore))
	second.Run(admin + "namespace show kept")
	applyFix(first, join)
	run(first, join)
	s.expectRefusal(first, admin+"namespace show kept", "key")
	reader := apiKey.FindString(second.Run(admin + "key create reader --group reader"))
	s.expectRefusal(second, "floeberg cluster recovery-file --out "+recoveryFile+" --key "+reader, "group admin")
	run(first, "floeberg cluster recovery-file --out "+recoveryFile+" --key "+key)
}

// TestInstallByDialog responds to the prompts of init on a terminal, with no virtual IP and a store without STS.
func TestInstallByDialog(t *testing.T) {
	t.Parallel()
	s := newInstallation(t)
	store := minioserver.Start(t, "lake", "lake-backups")
	listener, errListen := s.network.Host(storeHost).Listen(9000)
	target, errURL := url.Parse(store.Endpoint)
	s.check(errListen, errURL)
	routes := http.NewServeMux()
	routes.Handle("/", httputil.NewSingleHostReverseProxy(target))
	routes.HandleFunc("POST /{$}", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNotImplemented) })
	server := &http.Server{Handler: routes, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // returns when the server is closed
	t.Cleanup(func() { _ = server.Close() })

	printed := s.follow(s.machines[0].Run, manual.Block{Text: fmt.Sprintf(
		`printf '%%s\n' %s '' s3://lake/warehouse s3://lake-backups http://s3.example.com:9000 '' '%s' '%s' y | `+
			`script -qec 'floeberg init --address 10.0.0.1' /dev/null | tr -d '\r'`,
		catalogName, store.AccessKey, store.SecretKey), Prints: `clients get remote signing…
maintenance all
old snapshots expire after 5d; unused files are deleted after 7d or more
purged tables are deleted after 7d…
other dropped tables keep their files…
`})
	s.follow(s.machines[1].Run, manual.Block{Text: strings.Replace(strings.TrimSpace(s.joinCommand(printed)), "join", "join - <<<", 1), Prints: "failure tolerance 0\n"})
}
