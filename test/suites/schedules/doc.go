// Package schedules searches for bugs in whole clusters in virtual time. A seed chooses a schedule of crashes, losses of
// files, partitions, clock jumps, membership changes, recoveries and restores. Clients use all nodes meanwhile, and a
// model compares each response with all earlier ones.
//
//	steps_test.go     the list of steps; disks_test.go and losses_test.go have more of them
//	model_test.go     the invariants of the replicated state
//	leaps_test.go     leaps of the clocks, and the invariant that nothing is deleted before its time
//	ready_test.go     the invariant that a ready node serves
//	clients_test.go   reads and writes, which report to the model
//	nodes_test.go     starts, stops and false alarms
//	operator_test.go  the manual's repairs, and the demand for a whole cluster
//
// A seed fixes the settings, the kinds of steps, the pauses and the roles that each step hits. It does not fix Raft's
// timeouts and the order of goroutines, so a failure may need many runs of its seed.
package schedules
