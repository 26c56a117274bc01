package port

import (
	"bytes"
	"testing"
)

// FuzzStreamHeader checks that a header is either refused or read back as it was written, and that the reader consumes no bytes
// beyond the header.
func FuzzStreamHeader(f *testing.F) {
	f.Add(streamHeader(streamRaft, "", "n1")[1:])
	f.Add(streamHeader(streamRaft, "0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99", "node-1")[1:])
	f.Add([]byte{})
	f.Add(bytes.Repeat([]byte{0xff}, 400))
	f.Fuzz(func(t *testing.T, data []byte) {
		in := bytes.NewReader(data)
		hash, node, err := readStreamHeader(in)
		if err != nil {
			return
		}
		read := len(data) - in.Len()
		if len(hash) != clusterHashSize || read != clusterHashSize+1+len(node) || !bytes.Equal(data[:clusterHashSize], hash) || string(data[clusterHashSize+1:read]) != node {
			t.Fatalf("%x is %x, %q", data, hash, node)
		}
	})
}
