// Package certs creates and describes the certificates of a cluster: its own CA, and a certificate for each node.
package certs
