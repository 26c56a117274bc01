// Package runbook follows the manual through each emergency, on real nodes.
//
// The tests read the commands and their expected output from the manual's pages. The nodes run as a separate user, and the commands run as
// root. The tests therefore need root, and belong to `make faults`. Each emergency happens twice on the same machines. During the second
// emergency, the test runs each block of commands twice. This simulates an operator who is not sure whether a block has run.
package runbook
