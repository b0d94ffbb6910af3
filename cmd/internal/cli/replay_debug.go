package cli

import (
	"bufio"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/internal/secret"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// This file has the flags of lab replay that look into simulated Go programs.

const traceFile = "syscalls.log"

type debugFlags struct {
	stops  bool // --stop-at was given
	stopAt time.Duration
	trace  bool
	nodes  []string
}

func (f *debugFlags) flags(c *cobra.Command) {
	c.Flags().DurationVar(&f.stopAt, "stop-at", 0,
		"for simulated Go programs: stop at this virtual `time`, and dump all goroutines")
	c.Flags().BoolVar(&f.trace, "trace", false, "for simulated Go programs: write each system call to "+traceFile+" in RUN")
	c.Flags().StringSliceVar(&f.nodes, "node", nil,
		"with --stop-at or --trace: only these `nodes` or clients (default: all nodes)")
}

// An inspectable is a cluster of simulated Go programs.
type inspectable interface {
	Goroutines() ([]gosim.Dump, error)
	Checkpoints() nodes.Checkpoints
}

// A debugger observes the replay of the run that is saved in dir. It writes its files into that folder.
type debugger struct {
	debugFlags
	dir string

	mu      sync.Mutex // an interrupted simulation may go on in the background
	started bool       // start-up is over
	secrets secret.Values
	file    *atomicfile.File
	calls   *bufio.Writer // nil unless calls are being traced
	stopped *stop         // nil until the time of --stop-at
}

// A stop is the state of a replay at the time of --stop-at.
type stop struct {
	dumps       []gosim.Dump
	checkpoints nodes.Checkpoints
	err         error
}

// debugger validates the debug flags against the saved run, and returns a debugger for the replay. machines lists the
// simulated machines in the run's checkpoints.
func (f debugFlags) debugger(dir string, saved *labs.Run, machines []nodes.ID) (*debugger, error) {
	switch {
	case !f.stops && !f.trace && f.nodes != nil:
		return nil, usage.Errorf("--node needs --stop-at or --trace")
	case !f.stops && !f.trace:
		return &debugger{}, nil
	case !savedTraits(saved).Kernel:
		return nil, usage.Errorf("--stop-at and --trace apply only to Linux programs in the simulator")
	case f.stopAt < 0 || f.stopAt > saved.History.End:
		return nil, usage.Errorf("--stop-at %s: the run lasted from 0s to %s", f.stopAt, saved.History.End)
	}
	var members, known []string
	for _, id := range saved.Topology.IDs() {
		members = append(members, string(id))
	}
	for _, id := range machines {
		known = append(known, string(id))
	}
	for _, name := range f.nodes {
		if !slices.Contains(members, name) && !slices.Contains(known, name) {
			return nil, usage.Errorf("--node: %s", usage.Unknown("node", name, known))
		}
	}
	if len(f.nodes) == 0 {
		f.nodes = members
	}
	return &debugger{debugFlags: f, dir: dir}, nil
}

// attach makes the run with these options report to the debugger, and compare its calls with the saved checkpoints.
// cancel ends that run. The caller calls closeTrace.
func (d *debugger) attach(
	ctx context.Context, o *labs.Options, saved *nodes.Checkpoints, cancel context.CancelFunc,
) (err error) {
	if d.trace {
		if d.file, err = atomicfile.Create(filepath.Join(d.dir, traceFile), 0o666); err != nil {
			return usage.Errorf("--trace: cannot write to %s: %w", d.dir, usage.Cause(err))
		}
		d.calls = bufio.NewWriterSize(d.file, 1<<16)
	}
	subject := o.Subject
	d.secrets = secret.Of(subject)
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		spec.Replays = saved
		if d.trace {
			spec.Trace = d.call
		}
		c, err := subject.Start(ctx, spec)
		d.locked(func() { d.started = true })
		if cluster, ok := c.(inspectable); err == nil && ok && d.stops {
			c.After(d.stopAt-c.Now(), func() {
				s := &stop{checkpoints: cluster.Checkpoints()}
				s.dumps, s.err = cluster.Goroutines()
				d.locked(func() { d.stopped = s })
				cancel()
			})
		}
		return c, err
	}
	return nil
}

func (d *debugger) locked(do func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do()
}

// call writes one system call to the trace, in the format of the merged log. As in that log, every event during
// start-up has time zero.
func (d *debugger) call(at time.Duration, node nodes.ID, call string) {
	d.locked(func() {
		if !d.started {
			at = 0
		}
		if d.calls != nil && d.stopped == nil && slices.Contains(d.nodes, string(node)) {
			fmt.Fprintf(d.calls, "%d.%06d %s | %s\n", at/time.Second, at%time.Second/time.Microsecond, node,
				d.secrets.Hide(call))
		}
	})
}

// closeTrace completes the file of --trace and returns its path. It returns "" without that flag.
func (d *debugger) closeTrace() (path string, err error) {
	d.locked(func() {
		if d.calls == nil {
			return
		}
		path = filepath.Join(d.dir, traceFile)
		defer d.file.Discard()
		if err = d.calls.Flush(); err == nil {
			err = d.file.Commit()
		}
		d.calls = nil
		if err != nil {
			err = usage.Errorf("cannot write %s: %w", path, usage.Cause(err))
			path = ""
		}
	})
	return path, err
}

// reached returns the state at the time of --stop-at, or nil if the replay did not get there.
func (d *debugger) reached() (s *stop) {
	d.locked(func() { s = d.stopped })
	return s
}

// saveDumps writes the goroutines of the chosen machines to a file. It returns their dumps, and the path.
func (d *debugger) saveDumps(s *stop) (dumps []gosim.Dump, path string, err error) {
	var text strings.Builder
	for _, dump := range s.dumps {
		if slices.Contains(d.nodes, string(dump.Machine)) {
			dumps = append(dumps, dump)
			fmt.Fprintf(&text, "=== %s at %s%s\n\n%s", dump.Machine, d.stopAt, ifDown(dump), dump.Text)
		}
	}
	path = filepath.Join(d.dir, "goroutines-"+d.stopAt.String()+".txt")
	if err := atomicfile.Replace(path, []byte(text.String())); err != nil {
		return nil, "", usage.Errorf("cannot write %s: %w", path, usage.Cause(err))
	}
	return dumps, path, nil
}

func ifDown(dump gosim.Dump) string {
	if dump.Running {
		return ""
	}
	return ": not running"
}
