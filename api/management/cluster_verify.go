package management

// ClusterVerification compares the states of all nodes at one log index.
type ClusterVerification struct {
	OK       bool           `json:"ok" doc:"Every node answered and all have the same state."`
	Index    uint64         `json:"index" doc:"The log index at which the states were compared."`
	Checksum *string        `json:"checksum" doc:"The checksum of most nodes, in hexadecimal. Null if no two agree."`
	Deep     bool           `json:"deep" doc:"The nodes also read their disks."`
	Nodes    []VerifiedNode `json:"nodes"`
}

// VerifiedNode is the result of one node.
type VerifiedNode struct {
	ID       string  `json:"id"`
	Index    *uint64 `json:"index" doc:"Null if the node did not respond."`
	Checksum *string `json:"checksum" doc:"Checksum of the state at that index."`
	Result   string  `json:"result" schema:"enum: [ok, different, damaged, unreachable]" doc:"A damaged node has other data on disk than it wrote."`
	Reason   *string `json:"reason" doc:"The reason for a result other than ok."`
}
