// Package runbook follows the manual through each emergency, on real nodes.
//
// The tests read the commands and their expected output from the pages. The nodes run as their own user, and the commands run as root. The tests
// therefore need root, and belong to `make faults`. Each emergency happens twice on the same machines. The second time, each block is also pasted
// again, as by an operator who is not sure that it ran.
package runbook
