// Package nameless makes the program start 20 ms sooner. During initialization, testcontainers-go reads the whole
// process table to name its session after the parent process, but lab never uses that name. This package hides the
// process table by setting HOST_PROC. It is initialized first because Go initializes independent packages in the order
// of their import paths.
package nameless

import "os"

const table = "HOST_PROC" // where gopsutil looks for it

var hidden bool

func init() {
	if _, is := os.LookupEnv(table); !is {
		hidden = os.Setenv(table, os.DevNull) == nil
	}
}

// Over makes the process table visible again by unsetting HOST_PROC. A package that imports testcontainers-go must call
// Over in its init function.
func Over() {
	if hidden {
		_ = os.Unsetenv(table)
	}
}
