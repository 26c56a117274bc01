package box

import (
	"slices"

	"github.com/floeberg/floeberg/test/helpers/process"
)

const (
	alpineImage = "docker.io/library/alpine:3"
	clientImage = "localhost/client:1"
)

const configurePodman = `cat >/etc/containers/containers.conf <<EOF
[containers]
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
EOF`

// Docker is a workstation with Docker, Compose and Podman. Its shell can run these tools and the host's binaries, and can
// reach published ports on 127.0.0.1. Build contexts and mounted files must be in Box.Dir.
type Docker struct {
	Shell
	machine *Machine
}

// Image describes a locally built stand-in for an image from a registry. Each stand-in has BusyBox in /bin.
type Image struct {
	// Binaries are installed in /usr/bin. Each entry is either the name of a binary that test/tools/runtimes.sh installs,
	// or a path below the tools directory or Box.Dir.
	Binaries []string
	// Setup is a script that runs in the directory that becomes the root of the image.
	Setup string
	// Changes are instructions of a Containerfile, such as "USER 99".
	Changes []string
}

// Docker starts the box's only workstation. Docker and Podman each get a substitute for the image alpine:3. The substitute trusts
// the host's CAs.
func (b *Box) Docker() *Docker {
	b.t.Helper()
	m := b.newMachine("workstation", 0)
	pythonPrefix := onHost(b.t, Python(b.t), "-c", "import sys; print(sys.base_prefix)")
	m.hostDirs = slices.Compact([]string{"/usr", pythonPrefix})
	m.startServices = func() { m.Start("dockerd", "dockerd") }
	m.PowerOn()
	m.Run(configurePodman)
	m.Run(quote("ln", "-s", Tool(b.t, "compose.sh"), "/usr/libexec/docker/cli-plugins/docker-compose"))
	for _, engine := range []string{"docker", "podman"} {
		b.writeExecutable(b.path("bin", engine), quote(m.enterFromBox()...)+` env -C "$PWD" `+machinePath+" "+engine+` "$@"`)
	}

	d := &Docker{Shell: b.With("COMPOSE_BAKE=false"), machine: m} // Bake needs a newer buildx
	d.name = m.Name
	d.enter = slices.Concat(b.enter, []string{"nsenter", "--net", "--target", m.pid()})
	d.writeEntry()
	d.Await("Docker", "docker version")

	const bundle = "etc/ssl/certs/ca-certificates.crt"
	b.Run(quote("cp", "/"+bundle, b.path("host-ca.crt")))
	d.StandIn(alpineImage, Image{Setup: quote("install", "-D", "-m", "644", b.path("host-ca.crt"), bundle)})
	d.CopyToPodman(alpineImage)
	return d
}

// StandIn creates an image in Docker.
func (d *Docker) StandIn(name string, image Image) {
	d.box.t.Helper()
	root := d.machine.In(d.machine.Run("mktemp -d"))
	root.Run(quote("bash", d.box.script("standin.sh")) + " " + quote(image.Binaries...) + "\n" + image.Setup)
	command := []string{"docker", "import", "--change", "ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
	for _, change := range image.Changes {
		command = append(command, "--change", change)
	}
	root.Run("tar -c . | " + quote(append(command, "-", name)...))
}

// CopyToPodman copies images from Docker.
func (d *Docker) CopyToPodman(images ...string) {
	d.box.t.Helper()
	for _, image := range images {
		d.machine.Run(quote("docker", "save", image) + " | podman load")
	}
}

// ClientImage returns the "docker run" options and the image for running the host's clients, such as Python, in a
// container. The container mounts Box.Dir, and inherits HOME and the working directory from the calling script.
func (d *Docker) ClientImage() string {
	b := d.box
	b.t.Helper()
	if d.Run("docker images --quiet "+clientImage) == "" {
		d.StandIn(clientImage, Image{Setup: "ln -s usr/lib usr/lib64 .", Changes: []string{"ENV AWS_EC2_METADATA_DISABLED=true"}})
	}
	tools, err := process.ToolsDir()
	b.check(err)
	options := []string{"--env=HOME", "--volume=" + b.Dir + ":" + b.Dir, "--volume=" + tools + ":" + tools + ":ro"}
	for _, dir := range d.machine.hostDirs {
		options = append(options, "--volume=/host"+dir+":"+dir+":ro")
	}
	return quote(options...) + ` --workdir="$PWD" ` + clientImage
}
