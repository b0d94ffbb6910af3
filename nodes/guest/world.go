package guest

import (
	"context"
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/internal/talk"
)

// A world is what the nodes of one cluster have in common.
type world struct {
	program *program
	args    []string
	seed    uint64
	mode    crashfs.Mode
	memory  memory
	tracer  *tracer // nil unless the run is traced

	allowance Allowance
	spent     uint64 // steps of it
	said      int    // bytes of its replies

	within context.Context // nil: nobody interrupts them
	ended  time.Time       // when that was seen to have ended
}

// lastReplies is how long programs go on when their run is interrupted, so that clients hear what is nearly done.
const lastReplies = 300 * time.Millisecond

// still says that the programs stand still.
func (w *world) still() bool {
	if w.within == nil || w.within.Err() == nil {
		return false
	}
	if w.ended.IsZero() {
		w.ended = time.Now()
	}
	return time.Since(w.ended) > lastReplies
}

// system returns a system with the program as its node: the path of a WebAssembly file, and its arguments.
func system(s nodes.System, command []string, tap nodes.Tap, a Allowance) (nodes.System, *world, error) {
	p, err := load(command[0])
	if err != nil {
		return s, nil, err
	}
	w := &world{program: p, args: command, allowance: a}
	s, err = talk.System(s, tap, func(t *talk.Talker) nodes.Node {
		t.OnReply = w.say
		return &node{w: w, talker: t}
	})
	if err != nil {
		return s, nil, fmt.Errorf("guest: %w", err)
	}
	return s, w, nil
}

// A ProgramLine is a message from a program to another program or to a service, or the reply of a service.
type ProgramLine = talk.ProgramLine
