// Package load puts a cluster under load while a test injects faults. Workers send requests through all nodes. They commit to shared tables
// and load those tables. They also create and drop other tables, which this package calls "names" because only their existence matters. Every
// response is checked and counted by its status code. The operations are recorded in a history for the linearizability check.
package load
