package labs

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// A partialLoad is the part of a run's load that [Minimize] has kept. The zero value is the full load.
//
// It holds no requests. The workload still generates each request and sees each reply, so the clients follow their
// protocol, and are merely slow. That cannot cause a safety violation in a correct system.
type partialLoad struct {
	Recovery time.Duration `json:"recovery_ns,omitempty"` // if not 0, limits the recovery phase and omits the final reads
	Turns    []turn        `json:"turns,omitzero"`        // if not nil, the clients have only these turns

	// Thinning, if not nil, has the times at which the load is alternately thinned and restored; see [Helm.KeepLoad].
	Thinning []time.Duration `json:"thinning_ns,omitzero"`
}

// A turn is one call of Workload.Next.
type turn struct {
	Client uint          `json:"client"`          // see [Client.Place]
	At     time.Duration `json:"at_ns"`           // since the start of the cluster
	Final  bool          `json:"final,omitempty"` // a final read, which does not wait until At
	Random []byte        `json:"random"`          // the state of Client.Rand, so that the workload repeats its choices

	op int // the index of the resulting operation in the history, or -1
}

// WithFullLoad returns the options with the requests and the recovery phase that [Minimize] has removed, if any.
func (o Options) WithFullLoad() (full Options, changed bool) {
	changed = o.load.partial()
	o.load = partialLoad{}
	return o, changed
}

func (l partialLoad) partial() bool { return l.Recovery > 0 || l.Turns != nil }

func (l partialLoad) validate() error {
	for i, t := range l.Turns {
		if t.At < 0 || t.At > maxEnd || new(rand.PCG).UnmarshalBinary(t.Random) != nil {
			return &Invalid{fmt.Errorf("load: turn %d has an invalid time or random state", i+1)}
		}
	}
	return within("load: recovery", l.Recovery, maxCalm)
}

// needsFullLoad reports whether a correct system may fail the guarantee under a partial load.
func (g Guarantee) needsFullLoad() bool { return !g.Safety() || !g.holdsOnPrefixes() || g.Once }

// assignTurns restricts the client to its own turns of a partial load.
func (c *client) assignTurns(all []turn) {
	c.scripted = true
	for _, t := range all {
		if t.Client == uint(c.Place()) {
			c.turns = append(c.turns, t)
			if !t.Final {
				c.script = append(c.script, t.At)
			}
		}
	}
}

// takeTurn prepares the client for a call of Workload.Next. It returns false if a partial load has no turn left.
func (c *client) takeTurn() (t turn, ok bool) {
	if c.e.o.load.Turns == nil {
		t = turn{Client: uint(c.Place()), At: c.e.cluster.Now(), Final: c.reading}
		if c.e.o.focus.recordsTurns() {
			t.Random, _ = c.source.MarshalBinary() // it never fails
		}
		return t, true
	}
	i := slices.IndexFunc(c.turns, func(t turn) bool { return t.Final == c.reading })
	if i < 0 {
		return t, false
	}
	t = c.turns[i]
	c.turns = c.turns[i+1:]
	return t, c.source.UnmarshalBinary(t.Random) == nil
}

// recordTurn notes a turn for the shrinker. sends is true if the turn starts the next operation of the history.
func (run *Run) recordTurn(t turn, sends bool) {
	t.op = -1
	if sends {
		t.op = len(run.History.Ops)
	}
	if run.Options.focus.recordsTurns() {
		run.turns = append(run.turns, t)
	}
}
