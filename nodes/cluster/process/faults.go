package process

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"faultlab/nodes"
)

func (c *Cluster) member(doing string, id nodes.ID) (*member, error) {
	if m := c.index[id]; m != nil {
		return m, nil
	}
	return nil, fmt.Errorf("process: %s %s: no such node", doing, id)
}

// lookUp returns the nodes with these names, each once.
func (c *Cluster) lookUp(doing string, ids []nodes.ID) (all []*member, err error) {
	for _, id := range ids {
		m, err := c.member(doing, id)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	return all, nil
}

// effectTimeout is how long a fault waits for a process to exit, start, stop or confirm a control message.
const effectTimeout = time.Second

// confirm waits until a fault has taken effect, for at most effectTimeout, so that the fault's window includes that
// moment. Clients keep sending meanwhile. The function effective is called outside the loop.
func (c *Cluster) confirm(effective func() bool) {
	c.Slowly(effectTimeout, func(ctx context.Context) error {
		for !effective() && ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		return nil
	})
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// Kill sends SIGKILL to a node's process and all its descendants, and waits for their exit. The files in its folder
// survive.
func (c *Cluster) Kill(ctx context.Context, id nodes.ID) error { return c.KillAll(ctx, []nodes.ID{id}) }

// KillAll kills the nodes at once; see Kill.
func (c *Cluster) KillAll(_ context.Context, ids []nodes.ID) error {
	all, err := c.lookUp("kill", ids)
	var dying []*child
	for _, m := range all {
		if m.child != nil {
			dying = append(dying, m.child)
		}
		if m.up {
			m.goDown(killed, nil)
		}
	}
	for _, k := range dying {
		c.confirm(func() bool { return isClosed(k.dead) })
	}
	return err
}

// Boot starts a node that is down, and waits until its process exists. It is a no-op if the node is running. It does
// not wait for the reply to init: a node that does not reply in time counts as broken.
func (c *Cluster) Boot(ctx context.Context, id nodes.ID) error { return c.BootAll(ctx, []nodes.ID{id}) }

// BootAll boots the nodes concurrently; see Boot.
func (c *Cluster) BootAll(_ context.Context, ids []nodes.ID) error {
	all, err := c.lookUp("boot", ids)
	var starts []<-chan struct{}
	for _, m := range all {
		if !m.up {
			starts = append(starts, m.start())
		}
	}
	for _, spawned := range starts {
		c.confirm(func() bool { return isClosed(spawned) })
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
	pid := m.child.pid
	c.confirm(func() bool { return halted(pid) }) // a process on another processor could still reply before it stops
	return nil
}

// Resume continues a paused node.
func (c *Cluster) Resume(_ context.Context, id nodes.ID) error {
	m, err := c.member("resume", id)
	if err != nil || !m.paused {
		return err
	}
	m.paused = false
	m.traceResume()
	m.child.signal(goOn)
	c.confirm(func() bool { return true }) // the signal has made the process runnable
	return nil
}

// signal signals the process, its group, and its descendants that left the group.
func (k *child) signal(s signal) {
	pid := k.pid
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
