// Package client calls a floeberg cluster over HTTP. It is the Go API, together with the operations and wire types of
// package [management].
//
// [Call], [Send] and [List] call an operation of the management API with the types of its declaration. The methods of
// [Client], such as [Client.Table], use the Iceberg REST protocol.
//
// A client knows several nodes, and tries the next one if one does not respond. It never repeats a change that may
// have been made: the error says so, and [SendOnce] makes a retry safe. An error from a node is an [*Error].
package client
