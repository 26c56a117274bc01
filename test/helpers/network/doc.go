// Package network simulates a network that can fail. Each host is a network namespace with a loopback and one interface whose packets this process
// forwards. The network can drop, delay and reorder the packets between two hosts in one direction or both. The hosts notice nothing but silence, as
// with a bad cable. A network from NewEthernet also carries ARP, so an IP address can move between hosts.
//
// It needs Linux and root, and no external tool. Namespaces and interfaces are made by system calls and have no names, so
// the kernel removes them with the last process that uses them. No packet can leave: this process forwards only between
// the hosts.
package network
