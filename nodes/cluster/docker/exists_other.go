//go:build !unix

package docker

import (
	"os"
	"os/exec"
)

// exists reports whether a process with that id exists.
func exists(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	p.Release()
	return true
}

// detach does nothing, because this platform has no sessions.
func detach(*exec.Cmd) {}

func clearUmask() {}
