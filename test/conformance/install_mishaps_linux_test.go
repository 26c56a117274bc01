package conformance_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/machine"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestInstallAfterMishaps interrupts init, loses and removes nodes, and runs the fixes that the refusals name.
func TestInstallAfterMishaps(t *testing.T) {
	long.Only(t)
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
	s.expectRefusal(second, restore, "still answers")
	run(second, join)
	run(third, join)

	first.Run("systemctl stop floeberg; rm -rf /var/lib/floeberg/*")
	s.expectRefusal(first, initialize, "keys of a cluster")
	eventually(first, "systemctl start floeberg; "+admin+"cluster status | grep 'failure tolerance *1'")
	first.Run(admin + "cluster remove node3 --yes")
	applyFix(third, join)
	run(third, join)

	// The machines are reused for a restore, with a recovery file whose admin key has ended.
	key := apiKey.FindString(first.Run(admin + "key rotate bootstrap --overlap 0s"))
	first.Run(admin + "backup create --key " + key)
	for _, m := range s.machines {
		m.Run("systemctl stop floeberg keepalived")
	}
	applyFix(second, restore)
	join = s.joinCommand(run(second, restore))
	second.Run(admin + "namespace show kept")
	applyFix(first, join)
	run(first, join)
	s.expectRefusal(first, admin+"namespace show kept", "key")
	run(first, "floeberg cluster recovery-file --out "+recoveryFile+" --key "+key)
}
