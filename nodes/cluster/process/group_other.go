//go:build !unix

package process

import "os/exec"

const supported = false

type signal int

const (
	end signal = iota
	kill
	stop
	goOn
)

func group(*exec.Cmd)         {}
func signalGroup(int, signal) {}
