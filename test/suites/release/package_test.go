//go:build release

package release

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/port"
)

var dist = flag.String("dist", "", "the directory of the release, which make dist built")

// built returns the path of a file of the release.
func built(t *testing.T, dir, suffix string) string {
	t.Helper()
	if dir == "" {
		t.Fatal("-dist must name the directory of a release: run make release")
	}
	found, err := filepath.Glob(filepath.Join(dir, "floeberg_*_linux_amd64"+suffix))
	if err != nil || len(found) != 1 {
		t.Fatalf("files *%s in %s: %q, %v", suffix, dir, found, err)
	}
	return found[0]
}

// TestReproducible rebuilds the linux/amd64 release from a source archive in another directory. The checksums must match.
func TestReproducible(t *testing.T) {
	built(t, *dist, ".deb")
	source := t.TempDir()
	run(t, moduleRoot(t), "git", "archive", "--output", filepath.Join(source, "source.tar"), "HEAD")
	run(t, source, "tar", "-xf", "source.tar")
	run(t, source, "make", "dist", "PLATFORMS=linux/amd64")
	run(t, *dist, "sha256sum", "--check", "--strict", filepath.Join(source, "dist/SHA256SUMS"))
}

// packReleased builds deb and rpm packages from the current packaging files, but with the binary of the last release.
func packReleased(t *testing.T) (dir string) {
	t.Helper()
	binary, root, work := cluster.LastRelease.MustBinary(t), moduleRoot(t), t.TempDir()
	dir = filepath.Join(work, "dist")
	files := filepath.Join(dir, "files")
	run(t, "", "mkdir", "-p", files)
	run(t, root, "cp", "-r", "--parents", "deploy/package", work)
	run(t, files, "tar", "-xf", built(t, *dist, ".tar.gz"), "--strip-components=1")
	run(t, files, "cp", binary, "floeberg")
	for _, format := range []string{"deb", "rpm"} {
		run(t, files, "env", "ARCH=amd64", "PACKAGE_VERSION=0~0", run(t, root, "test/tools/nfpm.sh"), "package",
			"--config", "../../deploy/package/nfpm.yaml", "--packager", format, "--target", "../floeberg_0_linux_amd64."+format)
	}
	return dir
}

const (
	settings    = "/etc/floeberg/floeberg.toml"
	environment = "/etc/floeberg/environment"
	data        = "/var/lib/floeberg"
)

// TestPackages installs, upgrades and removes the packages, and runs a node.
func TestPackages(t *testing.T) {
	deb, rpm := built(t, *dist, ".deb"), built(t, *dist, ".rpm")
	released := packReleased(t)
	for _, tc := range []struct {
		name             string
		old, new         string
		install, upgrade []string
		remove           []string
	}{
		{
			"deb", built(t, released, ".deb"), deb,
			[]string{"dpkg", "--install"}, []string{"dpkg", "--install"},
			[]string{"dpkg", "--remove", "floeberg"},
		},
		{
			"rpm", built(t, released, ".rpm"), rpm,
			[]string{"rpm", "--install", "--nodeps"}, []string{"rpm", "--upgrade", "--nodeps"},
			[]string{"rpm", "--erase", "floeberg"},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := newSystem(t)
			manage, place := s.run, s.put
			if tc.name == "rpm" { // the system has no rpm, but the host's rpm can work on its root directory
				manage = func(args ...string) string {
					return run(t, "", append([]string{"rpm", "--root", s.root}, args[1:]...)...)
				}
				place = func(path string) string { return path }
			}

			manage(append(tc.install, place(tc.old))...)
			if calls := s.calls(); calls != "daemon-reload; try-restart floeberg.service; try-restart floeberg-worker.service" {
				t.Errorf("the installation called systemctl: %s", calls)
			}
			if version := s.run("floeberg", "version"); !strings.Contains(version, cluster.LastRelease.Commit) {
				t.Errorf("the old package has the program %s", version)
			}
			s.checkPermissions()

			s.run("sed", "-i", "s/^#listen.*/listen = \"127.0.0.1:1\"/", settings)
			s.write(environment, "FLOEBERG_NODE_ID=installed\n")
			manage(append(tc.upgrade, place(tc.new))...)
			if calls := s.calls(); !strings.Contains(calls, "try-restart floeberg.service") || strings.Contains(calls, "disable") {
				t.Errorf("the upgrade called systemctl: %s", calls)
			}
			if version := s.run("floeberg", "version"); strings.Contains(version, cluster.LastRelease.Commit) {
				t.Errorf("the upgrade left the program %s", version)
			}
			if !strings.Contains(s.run("cat", settings, environment), "127.0.0.1:1\"\nFLOEBERG_NODE_ID=installed") {
				t.Error("the upgrade changed the settings")
			}
			s.checkPermissions()
			s.serve()

			manage(tc.remove...)
			if calls := s.calls(); !strings.Contains(calls, "disable --now floeberg.service floeberg-worker.service") {
				t.Errorf("the removal called systemctl: %s", calls)
			}
			if s.exists("/usr/bin/floeberg") || !s.exists(data+"/raft") {
				t.Error("the removal left the program, or removed data")
			}
			if tc.name == "rpm" { // rpm has no purge
				return
			}
			if !s.exists(settings) {
				t.Error("the removal removed the settings")
			}
			s.checkPurge(place(tc.new))
		})
	}
}

// TestPackagesPageWithAnArchive installs the archive as the manual says, and runs a node.
func TestPackagesPageWithAnArchive(t *testing.T) {
	archive := built(t, *dist, ".tar.gz")
	s := newSystem(t)
	s.run("mkdir", "-p", "/unpacked", "/etc/systemd/system")
	s.run("tar", "-xf", s.put(archive), "-C", "/unpacked", "--strip-components=1")
	s.run("sh", "-ec", "cd /unpacked\n"+manual.Blocks(t, "install-manual.md", "## Archives")[0].Text)
	s.run("install", "-d", "-m", "0700", "-o", "floeberg", data) // systemd does this for the unit's StateDirectory
	s.serve()
}

// TestPackagesWithDNF pastes the install page's line for Fedora, and runs a node. TestRunbook pastes the line for Debian.
func TestPackagesWithDNF(t *testing.T) {
	built(t, *dist, ".rpm")
	s, root := newSystem(t), moduleRoot(t)
	if _, err := exec.LookPath("dnf"); err != nil {
		run(t, root, "test/tools/apt.sh", "dnf")
	}
	// The system is Debian, so rpm does not know which binaries are installed. Install an empty package that declares the needed binaries.
	s.write("/base.yaml", "{name: base, version: 1.0.0, arch: all, provides: [/bin/sh, /usr/sbin/useradd]}")
	run(t, s.root, run(t, root, "test/tools/nfpm.sh"), "package", "--config", "base.yaml", "--target", "base.rpm")
	run(t, s.root, "rpm", "--root", s.root, "--install", "base.rpm")

	const inSystem = `dnf() { command dnf --installroot "$0" --releasever 1 --disablerepo '*' --assumeyes "$@"; }`
	_, install, _ := strings.Cut(manual.Blocks(t, "install-manual.md", "# Manual installation")[0].Text, "\n")
	run(t, *dist, "sh", "-ec", inSystem+"\n"+install, s.root)
	s.checkPermissions()
	s.serve()
}

// checkPurge runs "dpkg --purge" while the node has data and a key file. It then installs the deb package again. The data and the key must
// survive.
func (s *system) checkPurge(deb string) {
	s.t.Helper()
	const key = "/etc/floeberg/node.key"
	purge := func() string { return s.run("sh", "-c", "dpkg --purge floeberg 2>&1") }
	installAgain := func() {
		s.run("dpkg", "--install", deb)
		s.checkPermissions()
		if text := run(s.t, "", "chroot", "--userspec=floeberg:floeberg", s.root, "cat", key); text != "kept" {
			s.t.Errorf("the key has %q", text)
		}
		s.serve()
	}
	s.write(key, "kept")
	s.run("chown", "floeberg", key)

	out := purge()
	if !strings.Contains(out, data+" is not empty and was kept") || !s.exists(data+"/raft") || s.exists(settings) {
		s.t.Errorf("after the purge, data: %t, settings: %t; it says: %s", s.exists(data+"/raft"), s.exists(settings), out)
	}
	s.run("useradd", "--system", "other") // gets the highest free UID
	installAgain()

	// Imitate older packages, which deleted the user floeberg when the package was purged. When the user is created again, its UID no longer
	// matches the owner of the files.
	purge()
	s.run("sh", "-ec", "chown root:root /etc/floeberg "+data+"; userdel floeberg; useradd --system --user-group --uid 900 floeberg")
	installAgain()

	s.run("rm", "-r", key, data)
	purge()
	if s.exists("/etc/floeberg") || strings.Contains(s.run("cat", "/etc/passwd", "/etc/group"), "floeberg") {
		s.t.Error("without data and keys, the purge left the settings or the user")
	}
}

// checkPermissions compares the owners and permissions of the installed files with those that the unit needs.
func (s *system) checkPermissions() {
	s.t.Helper()
	const want = `/etc/floeberg root:floeberg 750
/etc/floeberg/floeberg.toml root:floeberg 640
/etc/floeberg/environment root:root 600
/var/lib/floeberg floeberg:floeberg 700
/usr/bin/floeberg root:root 755
/usr/share/floeberg/haproxy.cfg root:root 644
/usr/share/floeberg/keepalived.conf root:root 644
/usr/share/man/man1/floeberg-serve.1 root:root 644
/usr/share/bash-completion/completions/floeberg root:root 644
/usr/lib/systemd/system/floeberg.service root:root 644
/usr/lib/systemd/system/floeberg-worker.service root:root 644`
	if got := s.run("stat", "-c", "%n %U:%G %a", "/etc/floeberg", settings, environment, data, "/usr/bin/floeberg",
		"/usr/share/floeberg/haproxy.cfg", "/usr/share/floeberg/keepalived.conf",
		"/usr/share/man/man1/floeberg-serve.1", "/usr/share/bash-completion/completions/floeberg",
		"/usr/lib/systemd/system/floeberg.service", "/usr/lib/systemd/system/floeberg-worker.service"); got != want {
		s.t.Errorf("installed:\n%s\nwant:\n%s", got, want)
	}
	s.run("ls", "/usr/share/floeberg/floeberg.rules.yml", "/usr/share/floeberg/floeberg.json", "/usr/lib/systemd/system/floeberg-proxy.path")
}

// serve starts a node as the systemd unit does, with the settings that the manual names. It stops the node once it is ready.
func (s *system) serve() {
	s.t.Helper()
	address := port.Address(s.t)
	s.run("sed", "-i", "-e", `s|^#warehouse = .*|warehouse = "file:///var/lib/floeberg/tables"|`, "-e", `s|^#\?listen = .*|listen = "`+address+`"|`, settings)
	cmd := exec.Command("chroot", "--userspec=floeberg:floeberg", s.root, "floeberg", "serve", "--config", settings)
	cmd.Env = append(os.Environ(), "FLOEBERG_NODE_ID=installed", "FLOEBERG_CLUSTER_LISTEN="+port.Address(s.t), "FLOEBERG_GOSSIP_LISTEN="+port.Address(s.t))
	serve(s.t, cmd, func() error {
		out, err := exec.Command("chroot", s.root, "/usr/bin/floeberg", "cluster", "ready", "--addr", "http://"+address).CombinedOutput()
		return says(out, err)
	})
}
