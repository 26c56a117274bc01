// Package soak checks that nodes keep their memory limit under a steady load of all kinds of work.
// SOAK_MINUTES sets the duration.
package soak
