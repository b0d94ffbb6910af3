package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file runs a command or sends a read in a frozen run, and copies a disk out of one. The load stops meanwhile, and
// no fault starts or ends.

const (
	aloneTimeout   = time.Second      // of virtual time, for a command while the other services are paused
	commandTimeout = 30 * time.Second // while they run
	readTimeout    = 10 * time.Second
	maxOutput      = 16 << 20 // bytes of a command's output that are kept
)

// A commandRunner is a simulated cluster of a compose file.
type commandRunner interface {
	nemesis.Pauses
	Inspect(id nodes.ID, user string, argv []string, output io.Writer, done func(status int, err error))
}

// A Command is a program to run in a service.
type Command struct {
	Node nodes.ID
	User string // "" means the service's
	Args []string
}

// A CommandResult says how a command ended.
type CommandResult struct {
	Output string        `json:"output"` // standard output and standard error
	Status int           `json:"status"`
	Took   time.Duration `json:"took_ns"` // in virtual time
	Alone  bool          `json:"alone"`   // the other services were paused
}

// ErrDown means that a fault has killed or paused the service of a command.
var ErrDown = errors.New("a fault has killed or paused the service at that time")

// ErrTimeout means that a command has exceeded its limit of virtual time.
var ErrTimeout = errors.New("it did not end")

// Exec runs a command at a moment of a compose run. It first pauses the other services. If the command does not end
// soon, a second replay runs it with all services.
func (r *Replay) Exec(ctx context.Context, at time.Duration, command Command) (CommandResult, error) {
	alone, err := r.exec(ctx, at, command, true)
	if !errors.Is(err, ErrTimeout) {
		return alone, err
	}
	result, err := r.exec(ctx, at, command, false)
	if errors.Is(err, ErrTimeout) {
		err = fmt.Errorf("%w within %s of virtual time", err, commandTimeout)
	}
	return result, err
}

func (r *Replay) exec(ctx context.Context, at time.Duration, command Command, alone bool) (result CommandResult, err error) {
	err = r.At(ctx, at, func(c *Cursor) (err error) {
		if slices.Contains(c.down(), command.Node) {
			return ErrDown
		}
		c.Freeze()
		cluster, timeout := c.Cluster().(commandRunner), commandTimeout
		for _, id := range c.Topology().IDs() {
			if alone && id != command.Node {
				timeout, err = aloneTimeout, errors.Join(err, cluster.Pause(ctx, id))
			}
		}
		output, ended := &limitedBuffer{}, false
		cluster.Inspect(command.Node, command.User, command.Args, output, func(status int, failure error) {
			ended, result.Status, result.Took, err = true, status, c.Time()-at, errors.Join(err, failure)
		})
		waitErr := c.await(ctx, timeout, func() bool { return ended })
		result.Output, result.Alone = string(output.data), alone
		return errors.Join(err, waitErr)
	})
	return result, err
}

// A limitedBuffer keeps the first maxOutput bytes.
type limitedBuffer struct{ data []byte }

func (b *limitedBuffer) Write(p []byte) (int, error) {
	b.data = append(b.data, p[:min(len(p), maxOutput-len(b.data))]...)
	return len(p), nil
}

// down returns the nodes that active faults have killed or paused.
func (c *Cursor) down() (ids []nodes.ID) {
	faults, _ := c.Faults()
	for i := range faults {
		ids = append(ids, c.Struck(i).Down...)
	}
	return ids
}

// await runs a frozen cluster until done returns true.
func (c *Cursor) await(ctx context.Context, timeout time.Duration, done func() bool) error {
	for deadline := c.Time() + timeout; !done(); {
		if c.Time() >= deadline {
			return ErrTimeout
		}
		err := c.Cluster().Run(c.Time() + time.Millisecond)
		if _, crashed := errors.AsType[*nodes.Broken](err); err != nil && !crashed || ctx.Err() != nil {
			return errors.Join(ctx.Err(), err)
		}
	}
	return nil
}

// A Reply is a node's reply to a read.
type Reply struct {
	Node     nodes.ID      `json:"node"`
	Text     string        `json:"text"` // "no reply" after a timeout
	Took     time.Duration `json:"took_ns"`
	TimedOut bool          `json:"-"`
}

// Read sends the request of an operation to each of the nodes at a moment, from new clients. All nodes keep running.
func (r *Replay) Read(ctx context.Context, at time.Duration, op history.Op, to []nodes.ID) (replies []Reply, err error) {
	replies = make([]Reply, len(to))
	err = r.At(ctx, at, func(c *Cursor) error {
		c.Freeze()
		open := len(to)
		for i, id := range to {
			client, _ := c.Topology().Member(id)
			client.ID = nodes.ID(fmt.Sprint("c", r.Saved.Options.Clients+i+1))
			c.Cluster().Call(client, id, op.In, readTimeout, func(body any, ok bool) {
				open--
				replies[i] = Reply{id, "no reply", c.Time() - at, !ok}
				if ok {
					e := c.Describe(nodes.Action{Body: body})
					replies[i].Text = e.Body
				}
			})
		}
		return c.await(ctx, commandTimeout, func() bool { return open == 0 })
	})
	return replies, err
}

// A diskSaver is a cluster that can write the files of each node to DIR/NODE/disk.
type diskSaver interface{ SaveDisks(dir string) error }

// A FolderError means that the folder for a copy could not be created.
type FolderError struct{ error }

func (e FolderError) Unwrap() error { return e.error }

// CopyDisks writes the files of the nodes at a moment into a new folder, as a run folder has them. It returns the folder,
// which has a suffix if path exists; see [labs.Place].
func (r *Replay) CopyDisks(ctx context.Context, at time.Duration, ids []nodes.ID, path string) (folder string, err error) {
	path = filepath.Clean(path)
	if name := filepath.Base(path); name == "." || name == ".." {
		return "", FolderError{errors.New("name a new folder")}
	}
	tmp, err := atomicfile.Folder(filepath.Dir(path))
	if err != nil {
		return "", FolderError{err}
	}
	defer os.RemoveAll(tmp)
	err = r.At(ctx, at, func(c *Cursor) error {
		saver, saves := c.Cluster().(diskSaver)
		if !saves {
			return errors.New("this runtime cannot copy the files of its nodes")
		}
		return saver.SaveDisks(tmp)
	})
	for _, id := range r.Saved.Topology.IDs() {
		if !slices.Contains(ids, id) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(tmp, filepath.Base(string(id)))))
		}
	}
	if err != nil {
		return "", err
	}
	folder, err = labs.Place(tmp, path)
	if err != nil {
		return "", FolderError{err}
	}
	return folder, nil
}
