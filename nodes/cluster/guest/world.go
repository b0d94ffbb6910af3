package guest

import (
	"context"
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/internal/talk"
)

// A world is the state that the nodes of one cluster share.
type world struct {
	program *program
	args    []string
	seed    uint64
	mode    crashfs.Mode
	memory  memory
	tracer  *tracer // nil unless the run is traced

	allowance Allowance
	spent     uint64 // steps used of the allowance
	said      int    // bytes of replies used of the allowance

	within context.Context // interrupts the programs; may be nil
	ended  time.Time       // when within was first seen to be done
}

// lastReplies is how long programs continue after an interruption, so that clients get the replies that are nearly done.
const lastReplies = 300 * time.Millisecond

// still reports whether the programs have been stopped by an interruption.
func (w *world) still() bool {
	if w.within == nil || w.within.Err() == nil {
		return false
	}
	if w.ended.IsZero() {
		w.ended = time.Now()
	}
	return time.Since(w.ended) > lastReplies
}

// system returns a copy of s whose nodes run a program. command is the path of a WebAssembly file, followed by its
// arguments.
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
