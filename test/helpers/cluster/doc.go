// Package cluster runs floeberg as its users do: as separate processes of the released binary, each with its own data
// directory and ports. Tests can kill, pause, stop and restart them.
//
// The binary is built from the checkout, unless FLOEBERG_BIN names one. Every wait has a deadline, and its error names the
// awaited condition. Processes are killed only by PID, never by name.
package cluster
