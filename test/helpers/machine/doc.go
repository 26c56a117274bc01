// Package machine boots Debian servers with systemd in containers, on the hosts of a simulated network. It needs Linux and root.
package machine
