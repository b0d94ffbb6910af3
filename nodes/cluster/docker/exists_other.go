//go:build !unix

package docker

import (
	"os"
	"os/exec"
)

// exists says whether there is a process of that number.
func exists(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	p.Release()
	return true
}

// apart has nothing to do: there are no sessions.
func apart(*exec.Cmd) {}

func clearUmask() {}
