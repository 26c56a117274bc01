// Package certs creates and describes the certificates of a cluster: its own authority, and a
// certificate for each node.
package certs
