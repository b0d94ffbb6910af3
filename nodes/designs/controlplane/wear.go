package controlplane

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	wearsFor = 16 // reports from the start of wear until the machine dies
	deadFor  = 3 * time.Second
)

// A wear is the state of a synthetic memory failure. The machine's corrected memory errors rise, and then the machine is
// down for deadFor. Its disk stays intact.
type wear struct {
	worn  int // 1 plus the number of reports since wear started; 0 on a healthy machine
	burst int // counts down in reports; a harmless burst of errors lasts while it is above quietFor
	dead  bool

	wantsDrain bool // a Wear request included a drain, and this machine has received no request to end the drain
}

// begin handles a Wear request. It starts a simulated memory failure if the request lists this machine. If the sender
// is an administrator, begin also forwards the request to the other listed machines, and replies.
func (m *machine) begin(env nodes.Env, from nodes.ID, b Wear) {
	if m.worn == 0 && slices.Contains(b.Machines, env.ID()) {
		m.worn = 1
		if b.Drain {
			m.drainSelf(env)
		}
	}
	if _, member := m.layout.topology.Member(from); member {
		return
	}
	for _, id := range b.Machines {
		if id != env.ID() && isMachine(id) {
			env.Send(id, b)
		}
	}
	env.Send(from, replicated.Done{})
}

// drainSelf requests a drain of this machine. Wear is acknowledged immediately, so the administrator may end the drain
// before it has started. If this machine forwards that request before it has read the generation, it requests no drain.
// If the drain ends after that read, the generation makes the controllers reject the request.
func (m *machine) drainSelf(env nodes.Env) {
	m.wantsDrain = true
	m.n.Ask(env, m.region, findGeneration{}, func(env nodes.Env, answer any) {
		if b, found := answer.(Entered); found && m.wantsDrain {
			m.n.Ask(env, m.region, Drain{Machine: env.ID(), Seen: b.Generation}, func(nodes.Env, any) {})
		}
	})
}

// errors returns the number of memory errors since the last report. Once a simulated memory failure has lasted for
// wearsFor reports, this method takes the machine down and returns 0.
func (m *machine) errors(env nodes.Env) int {
	if m.worn > wearsFor {
		had := m.runs()
		env.Emit(Died(had))
		env.Emit(Runs{nil, had.Copies})
		m.dead = true
		env.After(deadFor, "back")
		return 0
	}
	errors := m.made(env.Rand().IntN)
	if m.worn > 0 {
		m.worn++
	}
	return errors
}

// The parameters of the synthetic memory errors between two reports.
const (
	usually    = 3   // outside bursts, a healthy machine has fewer errors than this
	burstsEach = 100 // one in burstsEach reports starts a burst
	burstFor   = 2   // the longest burst, in reports
	burstLeast = 8
	burstMore  = 16
	quietFor   = 2 * errorsSeen // reports after a burst in which no new burst starts
	wornEach   = 2              // the increase in errors with each report of wear
	wornMore   = 5
)

// made generates the number of memory errors for one report. A healthy machine has few errors, except in short bursts.
// On a machine with failing memory, the number grows from report to report. The argument is the source of randomness:
// given n, it must return a number from 0 to n-1.
func (w *wear) made(below func(int) int) int {
	errors := below(usually)
	switch {
	case w.burst > quietFor:
		errors += burstLeast + below(burstMore)
		w.burst--
	case w.burst > 0:
		w.burst--
	case below(burstsEach) == 0:
		w.burst = quietFor + burstFor - below(burstFor)
	}
	if w.worn > 0 {
		errors += wornEach*w.worn + below(wornMore)
	}
	return errors
}
