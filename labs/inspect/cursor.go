// Package inspect answers questions about a moment of a simulated run. It replays the run up to that moment, and looks at
// the paused cluster. It serves lab inspect, lab explain and the playground, and changes no saved run.
package inspect

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// A Cursor is a paused simulation. It is not safe for concurrent use. The caller must call Close.
type Cursor struct {
	*labs.Helm
	Describe func(nodes.Action) trace.Event

	opaque  bool // the nodes are programs, whose memory cannot be read
	effects *effects
	design  presenter          // nil if the workload is not one
	resume  chan time.Duration // the time of the next pause
	paused  chan *labs.Helm
	ended   chan struct{}
	run     *labs.Run
	err     error
}

// never is later than the end of every run.
const never = time.Duration(1<<63 - 1)

// ErrEnded means that a run has ended before the requested time.
var ErrEnded = errors.New("the run has ended")

// Open starts a run on a deterministic runtime, and pauses it at time 0.
func Open(ctx context.Context, lab labs.Lab, o labs.Options) (*Cursor, error) {
	c := &Cursor{
		Describe: trace.Describer(lab.System), opaque: lab.Traits(o).UserCode(), effects: &effects{},
		resume: make(chan time.Duration), paused: make(chan *labs.Helm), ended: make(chan struct{}),
	}
	if workload := lab.Workload; workload != nil {
		lab.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload {
			w := workload(t, r)
			c.design, _ = w.(presenter)
			return w
		}
	}
	plain := o
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		if spec.Tracer == nil && !lab.Traits(plain).Services { // nothing reads the actions of services
			spec.Tracer = c.effects
		}
		return plain.StartCluster(ctx, spec)
	}
	o.Hooks.Pause = func(h *labs.Helm) time.Duration {
		select {
		case c.paused <- h:
		case <-c.ended: // the run was interrupted and abandoned
			return -1
		}
		select {
		case next := <-c.resume:
			return next
		case <-c.ended:
			return -1
		}
	}
	go func() {
		defer close(c.ended)
		defer labs.Recover(&c.err)
		c.run, c.err = labs.Do(ctx, lab, o)
	}()
	if err := c.wait(); err != nil {
		return nil, err
	}
	return c, nil
}

func (c *Cursor) wait() error {
	select {
	case c.Helm = <-c.paused:
		return nil
	case <-c.ended:
	}
	switch {
	case c.err != nil:
		return c.err
	case c.run.Stopped:
		return context.Canceled
	}
	return fmt.Errorf("%w at %.3f s", ErrEnded, c.run.History.End.Seconds())
}

// ParseTime parses a duration, or a number of seconds as lab prints times.
func ParseTime(text string) (time.Duration, error) {
	text = strings.ToLower(strings.ReplaceAll(text, " ", ""))
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		text += "s"
	}
	return time.ParseDuration(text)
}

// Time returns the time since the start of the cluster. The history has the same clock.
func (c *Cursor) Time() time.Duration { return c.Cluster().Now() }

// RunTo handles all events up to and including the given time. After an error, the run has ended.
func (c *Cursor) RunTo(at time.Duration) error {
	select {
	case c.resume <- at:
	case <-c.ended:
	}
	return c.wait()
}

// Done reports whether the run has ended. Only Finish and Close may then be called.
func (c *Cursor) Done() bool {
	select {
	case <-c.ended:
		return true
	default:
		return false
	}
}

// Finish runs the remaining phases, and returns the judged run.
func (c *Cursor) Finish() (*labs.Run, error) {
	_ = c.RunTo(never) // it fails, because the run ends earlier
	return c.run, c.err
}

// Close ends the run without a verdict.
func (c *Cursor) Close() {
	select {
	case c.resume <- -1:
	case <-c.ended:
	}
	<-c.ended
}

// A Simulator is a cluster whose nodes exchange messages in package sim.
type Simulator interface {
	Node(nodes.ID) nodes.Node
	OnStep(func(step nodes.Action) (after func()))
	NextEvent() (at time.Duration, ok bool)
	InFlight() []nodes.Action
	Carried() uint64
}

// Memory returns the state of a design's node for package state. It returns nil if the node is down or is a program.
func (c *Cursor) Memory(id nodes.ID) nodes.Node {
	if c.opaque {
		return nil
	}
	return c.Simulator().Node(id)
}

// Simulator returns the cluster. It panics for a cluster that is not built on package sim.
func (c *Cursor) Simulator() Simulator { return c.Cluster().(Simulator) }
