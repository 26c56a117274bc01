package box

import "fmt"

// network has the addresses of one IP family.
type network struct {
	box       string
	machine   string // a format that takes the machine's number
	mask      string // of both
	podSubnet string // a format that takes the machine's number
	pods      string
	services  string
}

var (
	ipv4 = network{box: Address, machine: "10.23.0.1%d", mask: "/24", podSubnet: "10.244.%d.0/24", pods: "10.244.0.0/16", services: "10.96.0.0/24"}
	ipv6 = network{box: "fd23::1", machine: "fd23::1%d", mask: "/64", podSubnet: "fd44:%d::/64", pods: "fd44::/16", services: "fd96::/112"}
)

func (n network) addressOf(m *Machine) string { return fmt.Sprintf(n.machine, m.number) }

func (n network) podsOf(m *Machine) string { return fmt.Sprintf(n.podSubnet, m.number) }

// routeToPods returns the command that makes the pods of a machine reachable.
func (n network) routeToPods(m *Machine) string {
	return "ip route add " + n.podsOf(m) + " via " + n.addressOf(m)
}
