// Package secret encrypts secrets that are stored in the replicated state, so that they
// are readable neither there nor in logs, snapshots and backups.
//
// Data keys encrypt the secrets. They are part of the state, each encrypted ("wrapped") by the secret key. The secret key is not in
// the state: each node's settings say where to get it. A node unwraps each data key once and keeps it in memory, so no request waits
// for a key management service. Changing either key is one operation, Rotate: it creates a data key, wraps it with the current
// secret key, and encrypts all secrets again.
package secret
