package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/labs/compose/internal/client/launch"
)

// A Runner starts client processes, on this machine or in a container.
type Runner struct {
	// Unresolved says why the processes cannot resolve the names of services, or is nil if they can.
	Unresolved error

	// start starts a process and takes ownership of stdin and stdout.
	start       func(stdin, stdout *os.File, stderr io.Writer) (child, error)
	interpreter string // of a Python client on this machine
	banner      bool   // libraries may print before the helper takes over standard output
}

// A child controls a started process.
type child struct {
	wait func() error
	kill func()
	quit func() // makes the process print its stack, if it can
}

// Runner returns a runner whose processes resolve the names in addresses, if this machine permits that.
func (p *Program) Runner(addresses map[string]string) (Runner, error) {
	r := Runner{interpreter: p.interpreter, banner: p.built}
	overlay := func(*exec.Cmd) {}
	if len(addresses) > 0 {
		etc, err := p.writeEtc(addresses)
		if err != nil {
			return r, fmt.Errorf("write the client's /etc/hosts: %w", err)
		}
		var private func(*exec.Cmd)
		if private, r.Unresolved = launch.Overlay(etc); r.Unresolved == nil {
			overlay = private
		}
	}
	pythonPath := strings.Join(append(filepath.SplitList(os.Getenv("PYTHONPATH")), p.guard.Dir), string(os.PathListSeparator))
	env := append(environment(addresses, os.Getenv), "PYTHONPATH="+pythonPath)
	r.start = func(stdin, stdout *os.File, stderr io.Writer) (child, error) {
		defer stdin.Close()
		defer stdout.Close()
		c := exec.Command(p.command[0], p.command[1:]...)
		c.Dir, c.Stdin, c.Stdout, c.Stderr = p.dir, stdin, stdout, stderr
		c.Env = append(c.Environ(), env...)
		c.WaitDelay = time.Second // a process that it started may keep standard error open
		overlay(c)
		if err := p.guard.Start(c); err != nil {
			return child{}, err
		}
		return child{
			wait: func() error { defer p.guard.Release(c); return c.Wait() },
			kill: func() { launch.Kill(c.Process.Pid) },
			quit: func() { launch.Quit(c.Process.Pid) },
		}, nil
	}
	return r, nil
}

// environment returns the variables that are added to a client's environment. They exempt the services from proxies.
func environment(addresses map[string]string, getenv func(string) string) []string {
	direct := slices.Concat(slices.Collect(maps.Keys(addresses)), slices.Collect(maps.Values(addresses)))
	direct = append(direct, "localhost", "127.0.0.1")
	for _, name := range []string{"no_proxy", "NO_PROXY"} {
		direct = append(direct, strings.FieldsFunc(getenv(name), func(r rune) bool { return r == ',' || r == ' ' })...)
	}
	slices.Sort(direct)
	list := strings.Join(slices.Compact(direct), ",")
	if slices.Contains(direct, "*") { // most programs accept the wildcard only on its own
		list = "*"
	}
	return []string{"LAB_CLIENT=1", "no_proxy=" + list, "NO_PROXY=" + list}
}

var hostsSources = regexp.MustCompile(`(?m)^hosts:[ \t]*(.*)$`)

// writeEtc writes the files that replace those in /etc for a client, and returns their folder.
func (p *Program) writeEtc(addresses map[string]string) (string, error) {
	dir, err := os.MkdirTemp(p.guard.Dir, "etc")
	if err != nil {
		return "", err
	}
	machine, _ := os.ReadFile("/etc/hosts")
	err = os.WriteFile(filepath.Join(dir, "hosts"), []byte(hosts(addresses, string(machine))), 0o644)
	// Some distributions query systemd-resolved first, which would not see the new file.
	nsswitch, _ := os.ReadFile("/etc/nsswitch.conf")
	if sources := hostsSources.FindSubmatch(nsswitch); sources != nil && !strings.HasPrefix(string(sources[1]), "files") {
		nsswitch = hostsSources.ReplaceAll(nsswitch, []byte("hosts: files $1"))
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, "nsswitch.conf"), nsswitch, 0o644))
	}
	return dir, err
}

// hosts returns a hosts file with the services, and with the machine's entries for all other names.
func hosts(addresses map[string]string, machine string) string {
	var text strings.Builder
	taken := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(addresses)) {
		if !strings.EqualFold(name, "localhost") {
			taken[strings.ToLower(name)] = true
			fmt.Fprintln(&text, addresses[name], name)
		}
	}
	for line := range strings.Lines(machine) {
		line, _, _ = strings.Cut(line, "#")
		words := slices.DeleteFunc(strings.Fields(line), func(name string) bool { return taken[strings.ToLower(name)] })
		if len(words) > 1 {
			fmt.Fprintln(&text, strings.Join(words, " "))
		}
	}
	return text.String()
}

// An Exec runs a command in a container until the command exits or ctx ends. It returns an error unless the exit status
// is 0.
type Exec func(ctx context.Context, command, env []string, stdin io.Reader, stdout, stderr io.Writer) error

// InContainer returns a runner that starts a command with run. A Python script gets the helper as an argument, so the
// container needs no copy of it. getenv returns the variables of the container.
func InContainer(run Exec, command []string, addresses map[string]string, getenv func(string) string) Runner {
	if strings.EqualFold(filepath.Ext(command[0]), ".py") {
		command = append([]string{"python3"}, command...)
	}
	if script := pythonScript(command); script > 0 {
		command = slices.Concat(command[:script], []string{"-c", pythonHelper}, command[script:])
	}
	env := environment(addresses, getenv)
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
