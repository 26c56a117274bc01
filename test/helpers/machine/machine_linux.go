package machine

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/network"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// boot is the script that boots a machine. It runs in its own mount and process namespaces, so a killed test leaves no mount and no process. The
// overlay is mounted as volatile, because overlayfs would otherwise sync the host's whole disk.
const boot = `base=$1 name=$2
shift 2
for group; do echo 0 >"$group/cgroup.procs"; done
mount -t tmpfs run /run
rm -rf work
mkdir -p upper work root
mount -t overlay -o "lowerdir=$base,upperdir=upper,workdir=work,volatile" overlay root
echo "$name" >root/etc/hostname
md5sum <root/etc/hostname | cut -c -32 >root/etc/machine-id
: >root/etc/resolv.conf
# As on a real machine, root may change the network's sysctls. They belong to the host's own namespace.
export SYSTEMD_NSPAWN_API_VFS_WRITABLE=network
exec systemd-nspawn --quiet --directory root --machine "$name" --boot --keep-unit --register=no --console=pipe --resolv-conf=off \
	--timezone=off --link-journal=no --capability=CAP_NET_ADMIN systemd.mask=timers.target systemd.mask=console-getty.service`

// dropAddresses is a script that removes the virtual IPs from a machine's network namespace. Without it, these addresses would remain after
// the machine is powered off.
const dropAddresses = `ip -4 -oneline address show scope global | while read -r _ device _ address _; do
	[ "${address%/*}" = "$0" ] || ip address delete "$address" dev "$device"
done`

// Machine is a minimal Debian server with SSH, HAProxy and keepalived.
type Machine struct {
	// Name is the host name.
	Name string

	t         testing.TB
	host      *network.Host
	base, dir string
	// The fields below are set while the machine runs.
	container *exec.Cmd
	groups    []string
	systemd   string // its process id
}

// Start boots a new machine, which runs until the test ends. If the test fails, the end of the machine's systemd journal appears in the test
// log.
func Start(t testing.TB, host *network.Host, name string) *Machine {
	t.Helper()
	if _, err := exec.LookPath("systemd-nspawn"); err != nil {
		t.Fatalf("%v; run test/tools/debian.sh", err)
	}
	m := &Machine{Name: name, t: t, host: host, base: process.Tool(t, "debian.sh", "debian-bookworm-proxies"), dir: t.TempDir()}
	t.Cleanup(func() {
		if t.Failed() && m.systemd != "" {
			out, err := m.Try("journalctl --no-pager --lines 60 --unit 'floeberg*' --unit haproxy --unit keepalived")
			t.Logf("journal of %s: %v\n%s", name, err, out)
		}
		m.PowerOff()
	})
	m.PowerOn()
	return m
}

// PowerOn boots the machine from its disk.
func (m *Machine) PowerOn() {
	m.t.Helper()
	groups, err := createGroups()
	m.check(err)
	var printed output.Buffer
	cmd := exec.Command("unshare", append([]string{"--pid", "--fork", "--kill-child", "--mount-proc", "bash", "-euc", boot, "boot", m.base, m.Name}, groups...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = m.dir, &printed, &printed
	m.check(m.host.Start(cmd))
	m.container, m.groups = cmd, groups
	await.Success(m.t, m.Name+" to boot", func() (err error) {
		if m.systemd, err = findSystemd(cmd.Process.Pid); err != nil {
			return fmt.Errorf("%w\n%s", err, printed.String())
		}
		_, err = m.Try("systemctl start multi-user.target")
		return err
	})
}

// findSystemd returns the process id of the container's systemd, which is the child of unshare's child.
func findSystemd(unshare int) (string, error) {
	pid := fmt.Sprint(unshare)
	for _, name := range []string{"systemd-nspawn", "systemd"} {
		child, err := exec.Command("pgrep", "--oldest", "--parent", pid, "--exact", name).Output()
		if err != nil {
			return "", fmt.Errorf("%s does not run: %w", name, err)
		}
		pid = strings.TrimSpace(string(child))
	}
	return pid, nil
}

// PowerOff kills all processes of the machine. Its disk stays.
func (m *Machine) PowerOff() {
	m.t.Helper()
	if m.container == nil {
		return
	}
	// Ignore the errors: they only say that the process was killed, or had already ended.
	_, _ = m.container.Process.Kill(), m.container.Wait()
	m.container, m.systemd = nil, ""
	await.Success(m.t, "the processes of "+m.Name+" to end", func() error { return removeGroups(m.groups) })
	m.check(exec.Command("nsenter", "--net="+m.host.Namespace(), "unshare", "--root", m.base, "/bin/sh", "-ec", dropAddresses, m.host.Address()).Run())
}

// BeginReboot runs reboot, and waits until the machine is down. PowerOn completes the reboot.
func (m *Machine) BeginReboot() {
	m.t.Helper()
	root := m.Path("/")
	// The shutdown may kill the command, so its error matters only if the machine stays up.
	_, errReboot := m.Try("reboot")
	await.Success(m.t, m.Name+" to shut down", func() error {
		if _, err := os.Stat(root); errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return errors.Join(errors.New("systemd still runs"), errReboot)
	})
	m.PowerOff()
}

// Path returns the path at which the test reaches a file of the running machine.
func (m *Machine) Path(path string) string {
	m.t.Helper()
	return "/proc/" + m.pid() + "/root" + path
}

func (m *Machine) pid() string {
	m.t.Helper()
	if m.systemd == "" {
		m.t.Fatalf("%s is off", m.Name)
	}
	return m.systemd
}

// Write replaces a file. If the file is new, only root can read it.
func (m *Machine) Write(path, text string) {
	m.t.Helper()
	m.check(os.WriteFile(m.Path(path), []byte(text), 0o600))
}

// Upload copies files and directories of the test into root's home directory.
func (m *Machine) Upload(paths ...string) {
	m.t.Helper()
	if out, err := exec.Command("cp", append([]string{"-r", "-t", m.Path("/root")}, paths...)...).CombinedOutput(); err != nil {
		m.t.Fatalf("%v: %s", err, out)
	}
}

// Shell returns a command that runs bash as root on the machine.
func (m *Machine) Shell(args ...string) *exec.Cmd {
	m.t.Helper()
	return exec.Command("nsenter", append([]string{
		"--target", m.pid(), "--all", "env", "-i", "-C", "/root", "HOME=/root", "PATH=/usr/sbin:/usr/bin", "bash",
	}, args...)...)
}

// Try runs a script as root, and returns its combined stdout and stderr. The script stops at the first command that fails.
func (m *Machine) Try(script string) (string, error) {
	m.t.Helper()
	out, err := m.Shell("-euc", script).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("on %s: %s\n%w\n%s", m.Name, script, err, out)
	}
	return string(out), err
}

// Run is like Try, but an error fails the test.
func (m *Machine) Run(script string) string {
	m.t.Helper()
	out, err := m.Try(script)
	m.check(err)
	return out
}

func (m *Machine) check(errs ...error) {
	m.t.Helper()
	if err := errors.Join(errs...); err != nil {
		m.t.Fatal(err)
	}
}
