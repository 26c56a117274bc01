package management

// NodeKeys has the IDs of one node's gossip keys, never the keys.
type NodeKeys struct {
	Node string `json:"node" doc:"The id."`
	// Primary is null if the node does not respond or does not encrypt.
	Primary *string  `json:"primary" doc:"The id of the key that encrypts."`
	Keys    []string `json:"keys" doc:"The ids of all keys that can decrypt."`
	Error   *string  `json:"error" doc:"Why the node failed or does not respond."`
}

// KeyringState lists the IDs of the gossip keys on each node.
type KeyringState struct {
	Nodes []NodeKeys `json:"nodes"`
}

// KeyringChange identifies a gossip key. Installing requires the key itself. The other operations also accept its ID.
type KeyringChange struct {
	Key string `json:"key" schema:"minLength: 1" doc:"A key, base64 of 16, 24 or 32 bytes. Its id is enough to use or remove it."`
}
