package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"faultlab/nodes"
)

func (c *Cluster) member(doing string, id nodes.ID) (*member, error) {
	if m := c.index[id]; m != nil {
		return m, nil
	}
	return nil, fmt.Errorf("process: %s %s: no such node", doing, id)
}

// Kill sends SIGKILL to a node's process and all its descendants. The files in its folder survive.
func (c *Cluster) Kill(_ context.Context, id nodes.ID) error {
	m, err := c.member("kill", id)
	if err == nil && m.up {
		m.goDown(killed, nil)
	}
	return err
}

// Boot starts a node that is down. It is a no-op if the node is running. It does not wait for the node, which counts as
// broken if it does not reply to init in time.
func (c *Cluster) Boot(_ context.Context, id nodes.ID) error {
	m, err := c.member("boot", id)
	if err == nil && !m.up {
		m.start()
	}
	return err
}

// Pause sends SIGSTOP to a running node and all its descendants. The node handles and sends nothing until Resume. A crash
// ends the pause.
func (c *Cluster) Pause(_ context.Context, id nodes.ID) error {
	m, err := c.member("pause", id)
	if err != nil || m.child == nil || m.paused {
		return err
	}
	m.paused = true
	c.trace(nodes.Action{Kind: nodes.ActionPause, Node: id})
	m.child.signal(stop)
	for began := time.Now(); !halted(m.child.cmd.Process.Pid) && time.Since(began) < stopTimeout; {
		time.Sleep(time.Millisecond) // a process on another processor could still reply before it stops
	}
	return nil
}

const stopTimeout = time.Second // timeout for a process to stop

// Resume continues a paused node.
func (c *Cluster) Resume(_ context.Context, id nodes.ID) error {
	m, err := c.member("resume", id)
	if err != nil || !m.paused {
		return err
	}
	m.paused = false
	m.traceResume()
	m.child.signal(goOn)
	return nil
}

// signal signals the process, its group, and its descendants that left the group.
func (k *child) signal(s signal) {
	pid := k.cmd.Process.Pid
	signalGroup(pid, s)
	signalStrays(k.mark+"\x00", pid, s)
}

// Wipe kills a node and empties its folder.
func (c *Cluster) Wipe(_ context.Context, id nodes.ID) error {
	m, err := c.member("wipe", id)
	if err != nil {
		return err
	}
	m.goDown("wiped", nil)
	m.own.wiped()
	last, busy := m.last, m.busy
	err = c.Slowly(callTimeout, func(ctx context.Context) error {
		if err := await(ctx, last, busy); err != nil {
			return err
		}
		return empty(m.dir)
	})
	if err != nil {
		return fmt.Errorf("process: wipe %s: %w", id, err)
	}
	return nil
}

// await waits until a process is gone and no background work uses its folder.
func await(ctx context.Context, k *child, busy <-chan struct{}) error {
	if k != nil {
		select {
		case <-k.dead:
		case <-ctx.Done():
			return fmt.Errorf("the process did not exit after it was killed")
		}
	}
	if busy != nil {
		<-busy
	}
	return nil
}

// empty removes the contents of a folder.
func empty(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if err == nil {
			err = os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
	return err
}

// Use makes a node run the program at path, with unchanged arguments, from its next boot on. An empty path restores the
// original program.
func (c *Cluster) Use(_ context.Context, id nodes.ID, path string) error {
	m, err := c.member("use another build for", id)
	if err != nil {
		return err
	}
	if path == "" {
		m.program[0] = c.program[0]
		return nil
	}
	if path, err = filepath.Abs(path); err == nil {
		err = Runnable(path)
	}
	if err != nil {
		return fmt.Errorf("process: upgrade %s: %w", id, err)
	}
	m.program = append([]string{path}, m.program[1:]...)
	return nil
}

// Runnable returns an *Unrunnable if the file at path is not an executable program, and nil otherwise.
func Runnable(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return &Unrunnable{path, cause(err)}
	case info.IsDir():
		return &Unrunnable{path, fmt.Errorf("it is a folder, not a program")}
	case info.Mode()&0o111 == 0:
		return &Unrunnable{path, fmt.Errorf("it is not executable (chmod +x %s)", path)}
	}
	return nil
}
