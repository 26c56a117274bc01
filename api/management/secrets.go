package management

import (
	"time"
)

// SecretStatus is the state of the keys that encrypt secrets.
type SecretStatus struct {
	DataKeys []DataKey        `json:"data_keys" doc:"The keys that encrypt secrets. There are several during a rotation."`
	Nodes    []NodeSecretKeys `json:"nodes"`
}

// DataKey describes a key that encrypts secrets, never the key itself.
type DataKey struct {
	ID         string    `json:"id"`
	ClusterKey string    `json:"cluster_key" schema:"example: 'local:0123456789abcdef'" doc:"The name of the secret key that encrypts it."`
	CreatedAt  time.Time `json:"created_at"`
	Seals      bool      `json:"seals" doc:"True if it encrypts new secrets."`
	Secrets    int       `json:"secrets" doc:"Number of secrets that it encrypts."`
}

// NodeSecretKeys has the IDs of one node's cluster keys, never the keys.
type NodeSecretKeys struct {
	Node       string   `json:"node" doc:"The id."`
	ClusterKey *string  `json:"cluster_key" doc:"The name of the node's secret key. Null if it has none or does not respond."`
	Previous   []string `json:"previous" doc:"Earlier secret keys that can still decrypt."`
	Open       int      `json:"open" doc:"Number of data keys that the node can decrypt."`
	Closed     int      `json:"closed" doc:"Number of data keys that it can't decrypt."`
	Problem    *string  `json:"problem" doc:"Why the node can't decrypt secrets or does not respond."`
}

// SecretRotation is the result of a rotation.
type SecretRotation struct {
	DataKey    string   `json:"data_key" doc:"The id of the new data key."`
	ClusterKey string   `json:"cluster_key" doc:"The name of the secret key that encrypts it."`
	Secrets    int      `json:"secrets" doc:"Number of secrets that it encrypts."`
	Left       int      `json:"left" doc:"Number of secrets that could not be decrypted and stay unchanged."`
	Forgotten  []string `json:"forgotten" doc:"The ids of the deleted data keys."`
}
