// Package process runs the external processes that tests need.
package process
