package client

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/labs/compose/internal/client/launch"
)

// A Runner starts client processes, on this machine or in a container.
type Runner struct {
	// start starts a process and takes ownership of stdin and stdout.
	start       func(stdin, stdout *os.File, stderr io.Writer) (child, error)
	interpreter string // of a Python client on this machine
	unresolved  bool   // the processes cannot resolve the names of services
	moved       bool   // see Moved
	banner      bool   // libraries may print before the helper takes over standard output
}

// A child controls a started process.
type child struct {
	wait func() error
	kill func()
	quit func() // makes the process print its stack, if it can
}

// Marker tells lab.py that its process is a client.
const Marker = "LAB_CLIENT=1"

// Runner returns a runner that starts the program on a host.
func (p *Program) Runner(h *Host) Runner {
	pythonPath := append(filepath.SplitList(os.Getenv("PYTHONPATH")), p.guard.Dir)
	start := func(stdin, stdout *os.File, stderr io.Writer) (child, error) {
		defer stdin.Close()
		defer stdout.Close()
		c := exec.Command(p.command[0], p.command[1:]...)
		c.Dir, c.Stdin, c.Stdout, c.Stderr = p.dir, stdin, stdout, stderr
		c.Env = append(c.Environ(), Marker, "PYTHONPATH="+strings.Join(pythonPath, string(os.PathListSeparator)))
		if err := h.Start(c); err != nil {
			return child{}, err
		}
		return child{
			wait: func() error { return h.Wait(c) },
			kill: func() { launch.Kill(c.Process.Pid) },
			quit: func() { launch.Quit(c.Process.Pid) },
		}, nil
	}
	return Runner{start: start, unresolved: h.Unresolved != nil, interpreter: p.interpreter, banner: p.built}
}

// An Exec runs a command in a container until the command exits or ctx ends. It returns an error unless the exit status
// is 0.
type Exec func(ctx context.Context, command, env []string, stdin io.Reader, stdout, stderr io.Writer) error

// InContainer returns a Runner that starts the command in a container through the given [Exec]. A Python script gets
// the helper library as an argument, so the container needs no copy of the library. getenv looks up the container's
// environment variables.
func InContainer(run Exec, command []string, addresses map[string]string, getenv func(string) string) Runner {
	if isPython(command[0]) {
		command = append([]string{"python3"}, command...)
	}
	if script := pythonScript(command); script > 0 {
		command = slices.Concat(command[:script], []string{"-c", pythonHelper}, command[script:])
	}
	env := append(noProxy(addresses, getenv), Marker)
	return Runner{start: func(stdin, stdout *os.File, stderr io.Writer) (child, error) {
		ctx, cancel := context.WithCancel(context.Background())
		wait := func() error {
			defer cancel()
			defer stdin.Close()
			defer stdout.Close()
			return run(ctx, command, env, stdin, stdout, stderr)
		}
		return child{wait: wait, kill: cancel, quit: func() {}}, nil
	}}
}

// Moved is like [InContainer] for a client that the user's file places on this machine, and that lab has moved.
func Moved(run Exec, command []string, addresses map[string]string, getenv func(string) string) Runner {
	r := InContainer(run, command, addresses, getenv)
	r.moved, r.banner = true, !isPython(command[0]) && pythonScript(command) == 0
	return r
}
