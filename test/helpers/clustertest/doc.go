// Package clustertest runs whole clusters in a test: real nodes with their files in temporary folders,
// on a network in memory that the test can cut, and in virtual time (testing/synctest).
//
//	func TestSomething(t *testing.T) {
//		t.Parallel()
//		clustertest.Run(t, func(t *testing.T) {
//			c := clustertest.Start(t, clustertest.Options{})
//			c.Isolate(c.Leader())
//			time.Sleep(time.Minute) // takes almost no real time
//			...
//		})
//	}
//
// Virtual time begins in the year 2000, and advances only when all goroutines of the test wait for a
// channel, a timer, a sync.Cond or a sync.WaitGroup. Computing and disks take no time, and the network
// takes a millisecond. So a busy machine causes no election, and a test can check limits of time. The order
// of goroutines and Raft's random timeouts still differ from run to run.
//
//   - Call t.Run and t.Parallel outside of Run. Make contexts, channels and certificates inside.
//   - Time stands still while a goroutine waits for a mutex or a socket. To hold a node up, use a channel.
//   - A loop must wait in each round: for another node, or with time.Sleep.
//   - The nodes' heartbeats cost processor time for each virtual second: sleep for minutes, not for days.
//
// Benchmarks and tests of sockets call Start without Run, and with Options.TCP.
package clustertest
