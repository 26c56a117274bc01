// Package history records the requests and responses of clients and checks that they are linearizable (with porcupine)
// and that no acknowledged change is lost.
//
// It tracks two kinds of objects. A table is a register with the id of its current snapshot: an append changes the
// register from the parent's id to a new, unique id, and a load reads it. A name either exists or doesn't, and can be
// created, dropped and looked up.
package history
