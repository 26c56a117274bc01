// Package recording sends seeded requests through the HTTP API of a node with fixed time and ids. It compares each answer,
// each proposed transaction, and each write and deletion in the store with an earlier recording. So it shows that a
// reorganization of the code changes no behaviour.
package recording
