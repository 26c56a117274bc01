// Package process runs the programs that tests need beside themselves.
package process
