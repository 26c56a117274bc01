package port

import (
	"crypto/sha256"
	"io"
)

// The first byte of a connection selects the kind of stream. With TLS, this is the first byte after the handshake. A connection
// with any other first byte is closed.
const (
	streamRaft byte = 0x01
	streamCall byte = 0x02
	streamTerm byte = 0x03
)

// Raft streams and term streams begin with a header, which has these parts:
//   - The hash of the cluster's id, or zeros if the sender does not know the id yet.
//   - The length of the target node's id, and that id.
//   - The sender's id, in a term stream only.
//
// The header is needed because the messages name neither the cluster nor the target, and addresses get reused. Without the header,
// a node could accept messages that are meant for another node.

const clusterHashSize = 8

// CallHeader returns the first bytes of a stream that carries node-to-node calls.
func CallHeader() []byte { return []byte{streamCall} }

// RaftHeader returns the beginning of a Raft stream to a node.
func RaftHeader(clusterID, node string) []byte { return streamHeader(streamRaft, clusterID, node) }

// TermHeader returns the beginning of a term stream to a node. On such a stream, one node asks another for its current term. The receiver
// reads the sender's id with ReadName.
func TermHeader(clusterID, node, sender string) []byte {
	return appendName(streamHeader(streamTerm, clusterID, node), sender)
}

func streamHeader(kind byte, clusterID, node string) []byte {
	hash := ClusterHash(clusterID)
	if hash == nil {
		hash = make([]byte, clusterHashSize)
	}
	return appendName(append([]byte{kind}, hash...), node)
}

func appendName(header []byte, node string) []byte {
	return append(append(header, byte(len(node))), node...)
}

// readStreamHeader reads the header after the stream's first byte.
func readStreamHeader(r io.Reader) (hash []byte, node string, err error) {
	hash = make([]byte, clusterHashSize)
	if _, err := io.ReadFull(r, hash); err != nil {
		return nil, "", err
	}
	node, err = ReadName(r)
	return hash, node, err
}

// ReadName reads a node's id.
func ReadName(r io.Reader) (node string, err error) {
	id := make([]byte, 1)
	if _, err = io.ReadFull(r, id); err == nil {
		id = make([]byte, id[0])
		_, err = io.ReadFull(r, id)
	}
	return string(id), err
}

// ClusterHash returns the short form of a cluster's id for headers and gossip; nil if the id is empty.
func ClusterHash(id string) []byte {
	if id == "" {
		return nil
	}
	h := sha256.Sum256([]byte(id))
	return h[:clusterHashSize]
}
