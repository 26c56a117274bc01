// Package schedules searches for faults of whole clusters in virtual time. A seed chooses a schedule of crashes, losses
// of files, partitions, clock jumps, membership changes, recoveries and restores. Clients use all nodes meanwhile, and
// a model compares each answer with all earlier ones.
//
//	steps_test.go     the kinds of steps; a new one goes there
//	model_test.go     the invariants of the replicated state
//	clients_test.go   reads and writes, which report to the model
//	nodes_test.go     starts, stops and false alarms
//	operator_test.go  the manual's repairs, and the demand for a whole cluster
//
// A seed fixes the settings, the kinds of steps, the pauses and the roles that each step hits. It does not fix Raft's
// timeouts and the order of goroutines, so a failure may need many runs of its seed.
package schedules
