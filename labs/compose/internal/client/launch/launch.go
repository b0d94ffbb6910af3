// Package launch starts client processes on this machine. It gives them their own /etc/hosts, and ends them when the
// current process ends, even by SIGKILL.
//
// For both jobs the current program re-executes itself, and this package's init function takes over the new process.
// The package imports little, so that its init function runs before those of large libraries.
package launch

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
)

// The first argument of a re-executed process selects its job. The prefix keeps it apart from the commands of a
// program that links this package.
const (
	guardCommand = "faultlab:client-guard"
	enterCommand = "faultlab:client-enter"
)

// markName is the environment variable by which a guard finds processes that have left their group.
const markName = "LAB_GUARD"

func init() {
	switch {
	case len(os.Args) == 2 && os.Args[1] == guardCommand:
		guard(os.Stdin, os.Stdout)
		os.Exit(0)
	case len(os.Args) >= 5 && os.Args[1] == enterCommand:
		fd, _ := strconv.Atoi(os.Args[2])
		status := os.NewFile(uintptr(fd), "status")
		if err := enter(status, os.Args[3], os.Args[4], os.Args[5:]); err != nil {
			fmt.Fprint(status, err)
			os.Exit(126)
		}
		os.Exit(0)
	}
}

// A Guard is a process that kills process groups and removes a temporary folder when the current process ends.
type Guard struct {
	Dir string // the temporary folder

	process *exec.Cmd
	in      io.WriteCloser
	overlay func(*exec.Cmd) // sets the attributes that entering a mount namespace needs; nil without OverlayEtc

	starting sync.Mutex
	starts   chan func() // to the thread whose children are redirected; nil without Redirect; guarded by starting
}

// A Route returns the address that replaces the destination of a "tcp" or "udp" connection, or false if the destination
// stays. An invalid address refuses the connection.
type Route func(protocol string, destination netip.AddrPort) (netip.AddrPort, bool)

// NewGuard starts a guard.
func NewGuard() (*Guard, error) {
	self, err := executable()
	if err != nil {
		return nil, err
	}
	g := &Guard{process: exec.Command(self, guardCommand)}
	detach(g.process)
	if g.in, err = g.process.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := g.process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := g.process.Start(); err != nil {
		return nil, fmt.Errorf("start the guard of the client processes: %w", err)
	}
	line, _ := bufio.NewReader(out).ReadString('\n')
	dir, created := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "dir ")
	if !created {
		g.Close()
		return nil, fmt.Errorf("create a temporary folder for the client: %s", dir)
	}
	g.Dir = dir
	return g, nil
}

// Start starts a command as a new process group, which signals from the terminal do not reach. The caller calls Release
// after the command has exited.
func (g *Guard) Start(c *exec.Cmd) error {
	c.Env = append(c.Environ(), markName+"="+g.Dir)
	if g.overlay == nil || c.Err != nil {
		return g.start(c)
	}
	// If the re-executed copy of this program cannot execute the command, it writes the reason to this pipe. A
	// successful exec closes the pipe.
	status, writer, err := os.Pipe()
	if err != nil {
		return err
	}
	defer status.Close()
	c.ExtraFiles = append(c.ExtraFiles, writer)
	c.Args = append([]string{"lab", enterCommand, strconv.Itoa(2 + len(c.ExtraFiles)), g.Dir, c.Path}, c.Args...)
	c.Path = g.process.Path
	g.overlay(c)
	err = g.start(c)
	writer.Close()
	if err != nil {
		return err
	}
	if reason, _ := io.ReadAll(status); len(reason) > 0 {
		_ = c.Wait()
		g.Release(c)
		return errors.New(string(reason))
	}
	return nil
}

func (g *Guard) start(c *exec.Cmd) error {
	detach(c)
	if err := g.fork(c); err != nil {
		return err
	}
	if _, err := fmt.Fprintln(g.in, c.Process.Pid); err != nil {
		Kill(c.Process.Pid)
		_ = c.Wait()
		return fmt.Errorf("the guard of the client processes has ended: %w", err)
	}
	return nil
}

// fork creates the process of a command.
func (g *Guard) fork(c *exec.Cmd) error {
	g.starting.Lock()
	defer g.starting.Unlock()
	if g.starts == nil {
		return c.Start()
	}
	started := make(chan error)
	g.starts <- func() { started <- c.Start() }
	return <-started
}

// Release kills the remaining processes of a command's group.
func (g *Guard) Release(c *exec.Cmd) {
	Kill(c.Process.Pid)
	fmt.Fprintln(g.in, -c.Process.Pid)
}

// Close kills all guarded process groups and removes the temporary folder.
func (g *Guard) Close() {
	g.in.Close()
	_ = g.process.Wait()
	g.starting.Lock()
	defer g.starting.Unlock()
	if g.starts != nil {
		close(g.starts)
		g.starts = nil
	}
}

// guard is the main function of the [Guard] process. It creates the temporary folder and reads the ids of the processes
// to kill, one per line. A negative id removes a process from the list.
func guard(in io.Reader, out io.Writer) {
	ignoreSignals()
	dir, err := os.MkdirTemp("", "lab-client-")
	if err != nil {
		fmt.Fprintln(out, err)
		return
	}
	defer os.RemoveAll(dir)
	fmt.Fprintln(out, "dir", dir)
	groups := map[int]bool{}
	for lines := bufio.NewScanner(in); lines.Scan(); {
		if pid, _ := strconv.Atoi(lines.Text()); pid > 1 {
			groups[pid] = true
		} else {
			delete(groups, -pid)
		}
	}
	for pid := range groups {
		Kill(pid)
	}
	killMarked(markName + "=" + dir)
}
