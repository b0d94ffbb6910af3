package labs

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Again returns the options that replay a run on the same build: its arguments and its schedule. The caller must set
// Subject or Start, unless the run has a subject.
func (run *Run) Again() Options {
	o := run.Options
	o.Start, o.Hooks.Tick, o.Hooks.Steer, o.Plan, o.Requests = nil, nil, nil, run.Schedule, nil
	o.Record.Trace, o.Branch, o.focus, o.inSet = nil, nil, nil, false
	o.FailFast, o.Hooks.Fits, o.Record.Journal, o.Hooks.Pause = false, nil, nil, nil
	o.drewNoFaults, o.missedCues = run.omissions.AllFaults, ""
	if run.Verdict != history.Fail && slices.Equal(o.Nemesis, []string{planned}) {
		o.missedCues = run.omissions.Cues
	}
	o.ExactClients = true
	o.Fingerprint = ""                    // the programs may have changed
	o.Knobs = KnobsDefault                // Settings has all the knobs of the run
	if o.Plan == nil && run.abort == "" { // a run that did not start has not generated its faults yet
		o.Plan = nemesis.Schedule{}
	}
	return run.upToStop(o)
}

// upToStop shortens the options of a stopped run, so that a replay does not continue for the hours that were planned. The
// faults that had started get up to a minute to end. The options of other runs are returned unchanged.
func (run *Run) upToStop(o Options) Options {
	if !run.Stopped || run.History == nil || run.History.End == 0 {
		return o
	}
	stop := run.History.End
	end := stop.Truncate(time.Second) + time.Minute
	if run.Options.Time <= end {
		return o
	}
	o.Plan = slices.DeleteFunc(cutAt(o, end-lastPart).Plan, func(f nemesis.Fault) bool { return f.At > stop })
	o.Time = end
	return o
}

// Anew returns the options that replay a run on another build, whose random choices may differ. The faults hit the same nodes.
//
// The workload generates the requests again from the seed. The saved requests would be wrong once a reply differs, because
// requests depend on earlier replies: they carry watermarks, offsets and tokens, and checkers rely on that.
func (run *Run) Anew() Options {
	o := run.Again()
	o.Plan = run.Resolved()
	return run.upToStop(o)
}

// A script is a workload that replays the requests of another run. Under load it keeps their order. Each request goes first to
// the node that it was last sent to, and after a timeout to the other nodes that clients of its region used. In the final phase,
// each request is repeated until it succeeds, or fails as it did in that run. A history does not record retry timeouts, so
// the script takes its timeout from the lab's current workload, which may not retry at all. A script ignores replies, so
// it does not follow a protocol in which requests depend on replies.
type script struct {
	load, final map[nodes.ID][]history.Op // by client
	asked       map[string][]nodes.ID     // the nodes that each region used, in the order of first use
	wait        time.Duration             // as in Request; 0 if a retry could be unsafe
	deadline    time.Duration
}

func newScript(ops []history.Op, like Request) *script {
	s := &script{
		wait: like.Wait, deadline: max(defaultTimeout, like.Deadline),
		load: map[nodes.ID][]history.Op{}, final: map[nodes.ID][]history.Op{}, asked: map[string][]nodes.ID{},
	}
	for _, op := range ops {
		name, _, _ := strings.Cut(op.Client, ".")
		id := nodes.ID(name)
		if op.Phase == history.Final {
			s.final[id] = append(s.final[id], op)
		} else {
			s.load[id] = append(s.load[id], op)
		}
		if to := nodes.ID(op.Node); !slices.Contains(s.asked[op.Region], to) {
			s.asked[op.Region] = append(s.asked[op.Region], to)
		}
		if op.ClientFault == "" {
			s.deadline = max(s.deadline, op.Return-op.Call)
		}
	}
	return s
}

// due returns the times at which a client sent its requests in the original run, excluding the final reads.
func (s *script) due(id nodes.ID) []time.Duration {
	var times []time.Duration
	for _, op := range s.load[id] {
		times = append(times, op.Call)
	}
	return times
}

// Next returns the next request that c sent in the original run.
func (s *script) Next(c *Client, phase history.Phase) (Request, bool) {
	list := s.load
	if phase == history.Final {
		list = s.final
	}
	ops := list[c.ID]
	if len(ops) == 0 {
		return Request{}, false
	}
	if phase != history.Final {
		list[c.ID] = ops[1:]
	}
	to := []nodes.ID{nodes.ID(ops[0].Node)}
	for _, id := range s.asked[ops[0].Region] {
		if id != to[0] {
			to = append(to, id)
		}
	}
	return Request{Body: ops[0].In, To: to, Wait: s.wait, Deadline: s.deadline}, true
}

// Done removes a final request from those that remain to be replayed, if it succeeded or failed as in the original run.
func (s *script) Done(c *Client, op *history.Op) {
	left := s.final[c.ID]
	if op.Phase != history.Final || len(left) == 0 {
		return
	}
	if op.Outcome == history.OK || op.Outcome == history.Failed && left[0].Outcome == history.Failed {
		s.final[c.ID] = left[1:]
	}
}

// cutAt returns the options with a fault phase that ends at that time. Faults that are active then are healed early.
func cutAt(o Options, end time.Duration) Options {
	o.Time = end
	o.Plan = slices.DeleteFunc(slices.Clone(o.Plan), func(f nemesis.Fault) bool { return f.At >= end })
	for i := range o.Plan {
		if f := &o.Plan[i]; f.At+f.For > end {
			f.For, f.Until = end-f.At, nil
		}
	}
	return o
}
