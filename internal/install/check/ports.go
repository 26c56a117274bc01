package check

import (
	"errors"
	"net"
	"syscall"

	"github.com/floeberg/floeberg/internal/config"
)

// Ports checks that this machine can listen on the node's addresses.
func Ports(cfg *config.Config) (found []Finding) {
	for _, address := range []string{cfg.HTTP.Listen, cfg.Cluster.Listen, cfg.Gossip.Listen} {
		switch err := listen(address, address == cfg.Gossip.Listen); {
		case errors.Is(err, syscall.EADDRINUSE):
			found = append(found, Finding{Subject: address, Problem: "the port is in use", Fix: `stop the process that "ss -tulpn" shows for it`, InUse: true})
		case err != nil:
			found = append(found, Finding{Subject: address, Problem: err.Error(), Fix: `listen on an address that "ip address" shows on this machine`})
		}
	}
	return found
}

func listen(address string, alsoUDP bool) error {
	tcp, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	defer tcp.Close()
	if !alsoUDP {
		return nil
	}
	udp, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	return udp.Close()
}
