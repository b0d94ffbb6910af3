package docker

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

// A guard is a child process that removes a cluster's resources if lab is killed before it can. The guard detects that by the
// end of its standard input.
type guard struct {
	process *exec.Cmd
	in      io.WriteCloser
}

const (
	allGone      = "gone\n"
	guardAgain   = 3 * time.Second
	guardTimeout = 5 * time.Minute
)

// watch starts the [guard], the process that removes a cluster's resources if lab is killed. It returns nil on failure.
// The cluster works without a guard; the next lab process then cleans up.
func watch(run string) *guard {
	self, err := os.Executable()
	if err != nil {
		return nil
	}
	g := &guard{process: exec.Command(self, sweepCommand, run)}
	detach(g.process)
	if g.in, err = g.process.StdinPipe(); err == nil {
		err = g.process.Start()
	}
	if err != nil {
		return nil
	}
	return g
}

// dismiss ends the guard. Unless gone is true, the guard first removes the remaining resources.
func (g *guard) dismiss(gone bool) {
	if g == nil {
		return
	}
	if gone {
		io.WriteString(g.in, allGone)
	}
	g.in.Close()
	if gone {
		g.process.Wait()
	}
}

// Guard reads its input until EOF. It then removes the resources of the cluster named run, unless the input says that
// they are already removed.
func Guard(run string, in io.Reader) error {
	if text, _ := io.ReadAll(in); string(text) == allGone {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), guardTimeout)
	defer cancel()
	e, err := connect(ctx)
	if err != nil {
		return fmt.Errorf("remove the leftovers of %s: %w", run, err)
	}
	// The engine may still be creating something that the killed process requested, so look twice.
	if err := e.remove(ctx, run); err != nil {
		return err
	}
	time.Sleep(guardAgain)
	return e.remove(ctx, run)
}
