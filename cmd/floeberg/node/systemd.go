package node

import (
	"net"
	"os"
)

// notifySystemd sends a line such as READY=1, if systemd has started this process; see sd_notify(3). It ignores errors, because
// systemd itself reports a missing notification.
func notifySystemd(line string) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	if conn, err := net.Dial("unixgram", socket); err == nil {
		defer conn.Close()
		_, _ = conn.Write([]byte(line))
	}
}
