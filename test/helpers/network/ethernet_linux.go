package network

// station is the hardware address of an interface.
type station [6]byte

// switchFrame forwards an Ethernet frame as a learning switch does. If a host has used the destination's MAC address before,
// only that host gets the frame. Otherwise all hosts but the sender get it.
func (n *Network) switchFrame(from int, frame []byte) {
	const size = len(station{})
	if len(frame) < 2*size {
		return
	}
	n.mu.Lock()
	n.stations[station(frame[size:])] = from
	owner, known := n.stations[station(frame)]
	n.mu.Unlock()
	for to := range n.hosts {
		if to != from && (!known || to == owner) {
			n.send(from, to, frame)
		}
	}
}
