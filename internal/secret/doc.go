// Package secret encrypts secrets that are stored in the replicated state, so that nobody can read them in the state, logs,
// snapshots or backups.
//
// Data keys encrypt the secrets. The data keys are part of the state, and each is encrypted ("wrapped") by the secret key. The
// secret key is not in the state: each node's settings say where to get it. A node unwraps each data key once and keeps it in
// memory, so no request waits for a key management service. A single operation, Rotate, changes both kinds of key: it creates a
// data key, wraps that key with the current secret key, and encrypts all secrets again.
package secret
