//go:build !unix

package gosim

import "os/exec"

// cancelWithChildren does nothing: Windows sends Ctrl-C to every process of the console.
func cancelWithChildren(*exec.Cmd) {}
