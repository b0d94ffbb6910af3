package docker

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

// A guard is a process of this program that removes what a cluster started if the lab is killed before it could. It hears of
// that by the end of its input.
type guard struct {
	process *exec.Cmd
	in      io.WriteCloser
}

const (
	allGone       = "gone\n"
	guardAgain    = 3 * time.Second
	guardPatience = 5 * time.Minute
)

// watch starts the guard of a cluster. Without one all works as well, and the next lab cleans up.
func watch(run string) *guard {
	self, err := os.Executable()
	if err != nil {
		return nil
	}
	g := &guard{process: exec.Command(self, sweepCommand, run)}
	apart(g.process)
	if g.in, err = g.process.StdinPipe(); err == nil {
		err = g.process.Start()
	}
	if err != nil {
		return nil
	}
	return g
}

// dismiss ends the guard, which looks for itself if not all is gone.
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

// Guard waits until in ends, and removes what the cluster of that name has left, unless in says that all is gone.
func Guard(run string, in io.Reader) error {
	if text, _ := io.ReadAll(in); string(text) == allGone {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), guardPatience)
	defer cancel()
	e, err := connect(ctx)
	if err != nil {
		return fmt.Errorf("remove what %s left: %w", run, err)
	}
	// The engine may still be creating something that the killed process requested, so look twice.
	if err := e.remove(ctx, run); err != nil {
		return err
	}
	time.Sleep(guardAgain)
	return e.remove(ctx, run)
}
