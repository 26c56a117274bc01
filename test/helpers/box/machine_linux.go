package box

import (
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/test/helpers/process"
)

const machinePath = "PATH=/usr/sbin:/usr/bin"

// Machine is a Debian machine in the network of a box. Its shell sees the machine's files, the tools and Box.Dir.
type Machine struct {
	Shell
	Name    string
	Address string

	number        int
	hostDirs      []string // directories of the host that are read-only below /host
	startServices func()
	disconnect    string       // a script that the box runs when the machine loses power
	stop          func() error // nil while the machine is off
}

// newMachine returns a machine that is off.
func (b *Box) newMachine(name string, number int) *Machine {
	m := &Machine{Shell: b.With(machinePath), Name: name, Address: fmt.Sprintf(ipv4.machine, number), number: number}
	m.name = name
	m.enter = slices.Concat(b.enter, m.enterFromBox())
	m.writeEntry()
	b.machines = append(b.machines, m)
	return m
}

// pidFile returns the path of a file with the PID of a process in the machine's namespaces. The PID is valid in the box's PID namespace.
func (m *Machine) pidFile() string { return m.box.path("machines", m.Name+".pid") }

func (m *Machine) enterFromBox() []string {
	return []string{"bash", m.box.script("enter.sh"), m.pidFile()}
}

func (m *Machine) pid() string { return m.box.Run(quote("cat", m.pidFile())) }

// PowerOn boots the machine from its disk, and starts its services. It does not wait until they are ready.
func (m *Machine) PowerOn() {
	b := m.box
	b.t.Helper()
	if m.stop != nil {
		return
	}
	tools, err := process.ToolsDir()
	b.check(err)
	supervisor := []string{"bash", b.script("isolate.sh"), m.pidFile(), m.pidFile()}
	boot := []string{"bash", b.script("machine.sh"), m.Name, Tool(b.t, "runtimes.sh"), b.Dir, tools, Address}
	m.stop, err = isolate(b.Command(quote(slices.Concat(supervisor, boot, m.hostDirs)...)))
	b.check(err)
	// With a fixed MAC address, the other machines' ARP caches stay valid, so they reach this machine at once after a reboot.
	b.Run(fmt.Sprintf("ip link add %s master lan up type veth peer name eth0 address 02:00:00:00:01:%02x netns %s", m.Name, m.number, m.pid()))
	m.Run("ip link set lo up; ip link set eth0 up; ip address add " + m.Address + ipv4.mask + " dev eth0")
	m.startServices()
}

// PowerOff cuts the machine's link, so that its peers get no TCP resets. It then kills all of the machine's processes. The machine's files stay,
// including writes that were not synced.
func (m *Machine) PowerOff() {
	b := m.box
	b.t.Helper()
	if m.stop == nil {
		return
	}
	b.Run("ip link delete " + m.Name + "\n" + m.disconnect)
	err := m.stop()
	m.stop = nil
	b.check(err)
}
