package hitrate

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/policy"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	maxFaults = 32              // of a variant, so that its file stays readable
	maxCued   = 128             // replaces maxFaults in a plan with cues, whose faults are dense
	maxTime   = 2 * time.Minute // of the fault phase of a variant
	repeats   = 4
	lead      = time.Second // of load before a pattern of faults
	eventWait = time.Second
)

// variants returns changes of the plan o that may hit more often, the likeliest first. Some may be invalid. example is
// a run of o with the bug, and original is the plan before shrinking.
func variants(lab labs.Lab, o labs.Options, example *labs.Run, original labs.Options) []labs.Options {
	all := []labs.Options{atRoles(lab, o, example)}
	if lab.Internal.Job == nil { // a job decides how long the run lasts
		all = append(all, repeated(o))
		for _, step := range events(lab.Traits(o)) {
			all = append(all, atEvent(o, step))
		}
		loaded := o
		loaded.Clients, loaded.Rate = original.Clients, original.Rate
		all = append(all, loaded, stretched(o), repeated(ending(o)))
	}
	most := maxFaults
	if o.Plan.Cued() {
		most = maxCued
	}
	rushed := rushesRebuild(lab, o, example.Topology)
	all = slices.DeleteFunc(all, func(v labs.Options) bool {
		tooLong := len(v.Plan) > max(most, len(o.Plan)) || v.Time > max(maxTime, o.Time)
		return tooLong || !rushed && rushesRebuild(lab, v, example.Topology)
	})
	return append(all, WithSpareTime(original))
}

// rushesRebuild reports whether the plan of o leaves too little time after a wipe or a corruption, so that it may also
// fail once the bug is fixed.
func rushesRebuild(lab labs.Lab, o labs.Options, t nodes.Topology) bool {
	if lab.Ground == nil {
		return false
	}
	g := lab.Ground(t)
	g.Beyond = o.Beyond
	return o.Plan.Linked(g).RushesRebuild(g)
}

// WithSpareTime lengthens the fault phase of a plan with cues. The cues may take longer under another seed or after a
// fix, and the run must still reach the last fault.
func WithSpareTime(o labs.Options) labs.Options {
	if o.Plan.Cued() {
		o.Time += max(o.Time/2, 5*time.Second).Truncate(time.Second)
	}
	return o
}

// edited returns the options with a change applied to each fault.
func edited(o labs.Options, change func(*nemesis.Fault)) labs.Options {
	o.Plan = slices.Clone(o.Plan)
	for i := range o.Plan {
		change(&o.Plan[i])
	}
	return o
}

// repeated injects the faults several times in one run, which pays for start-up and recovery only once.
func repeated(o labs.Options) labs.Options {
	once := o
	if o.Plan.Cued() {
		once = asRound(o)
		o.Time = once.Time
	}
	for range repeats - 1 {
		o.Plan = append(slices.Clip(o.Plan), edited(once, func(f *nemesis.Fault) { f.At += o.Time }).Plan...)
		o.Time += once.Time
	}
	return WithSpareTime(o)
}

// asRound prepares a plan with cues to follow a copy of itself. It removes the spare time. The first cues replace the
// planned pause between two rounds, so they get a pause of their own, in which clients can observe the damage.
func asRound(o labs.Options) labs.Options {
	var end time.Duration
	round := edited(o, func(f *nemesis.Fault) {
		end = max(end, f.At+f.For)
		if f.At == o.Plan[0].At && len(f.When) > 0 {
			f.When = slices.Concat([]string{lead.String()}, f.When)
		}
	})
	round.Time = (end + lead).Round(time.Second)
	return round
}

// ending keeps only the last faults that overlap each other, without the idle time around them. Shrinking seldom gets
// that far if the bug is rare, but it does cut off the run after the fault that mattered.
func ending(o labs.Options) labs.Options {
	if len(o.Plan) == 0 {
		return o
	}
	first, end := 0, time.Duration(0)
	for i, f := range o.Plan {
		if f.At > end {
			first = i
		}
		end = max(end, f.At+f.For)
		if f.Step != nil {
			end = max(end, f.At+f.Step.Within+f.Step.After+f.For)
		}
	}
	idle := o.Plan[first].At - lead
	o.Plan = o.Plan.Without(func(i int) bool { return i < first })
	o.Time = (end - idle).Truncate(time.Second) + time.Second
	return edited(o, func(f *nemesis.Fault) { f.At -= idle })
}

// stretched doubles all times. Shrinking tends to leave faults that are only just long enough.
func stretched(o labs.Options) labs.Options {
	o.Time *= 2
	return edited(o, func(f *nemesis.Fault) { f.At, f.For = 2*f.At, 2*f.For })
}

// events returns the triggers at which a crash is most dangerous. They name no file or log line, which an edit could
// change.
func events(t labs.Traits) (all []nemesis.Step) {
	if policy.Of(t).SystemCalls {
		return []nemesis.Step{{Name: "call=write"}, {Name: "fsync"}, {Name: "rename"}}
	}
	for _, write := range nodes.Writes {
		all = append(all, nemesis.Step{Name: string(write)})
	}
	return all
}

// atEvent makes the crashes and pauses wait for an event.
func atEvent(o labs.Options, step nemesis.Step) labs.Options {
	step.Within = eventWait
	end := o.Time
	o = edited(o, func(f *nemesis.Fault) {
		if f.Step == nil && slices.ContainsFunc([]string{"kill", "power-loss", "pause"}, f.Is) {
			f.Step = &step
			end = max(end, (f.At+f.For).Truncate(time.Second)+eventWait)
		}
	})
	o.Time = end
	return o
}

// atRoles aims each fault at the role that its target had in the example. Another seed elects another leader.
func atRoles(lab labs.Lab, o labs.Options, example *labs.Run) labs.Options {
	windows := slices.Clone(example.History.Windows)
	return edited(o, func(f *nemesis.Fault) {
		if len(f.Nodes) != 1 || f.Role != "" || f.Group != "" || f.Assume != "" {
			return
		}
		i := slices.IndexFunc(windows, func(w history.Window) bool {
			return w.Kind == f.Kind && w.Form == f.Form && slices.Equal(w.Nodes, []string{string(f.Nodes[0])})
		})
		if i < 0 {
			return
		}
		if role := roleAt(lab, example, f.Nodes[0], windows[i].Start); role != "" {
			f.Role, f.Nodes, f.Links, f.Aim = role, nil, nil, ""
			if kind, _ := nemesis.Find(f.Kind); slices.Contains(kind.Forms, nemesis.Leader) {
				f.Form = nemesis.Leader
			}
		}
		windows = slices.Delete(windows, i, i+1)
	})
}

// roleAt returns a role that only this node had at that time of a run, or "".
func roleAt(lab labs.Lab, run *labs.Run, id nodes.ID, at time.Duration) string {
	before := *run.History
	before.Events = slices.DeleteFunc(slices.Clone(before.Events), func(e history.Event) bool { return e.At > at })
	leader := ""
	for _, e := range before.Events {
		if change, ok := e.Event.(labs.LeaderChange); ok {
			leader = change.Leader
		}
	}
	if leader == string(id) {
		return nemesis.Leader
	}
	if lab.Ground != nil && lab.Resolve != nil {
		for _, role := range lab.Ground(run.Topology).Roles {
			if slices.Equal(lab.Resolve(&before, role), []nodes.ID{id}) {
				return role
			}
		}
	}
	return ""
}
