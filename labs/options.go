package labs

import (
	"encoding/json"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/coverage"
)

// Options are one run's arguments. Zero values mean the lab's defaults.
type Options struct {
	Seed     uint64
	Time     time.Duration // length of the safety phase; of the run, where Defaults.Over bounds it
	Calm     time.Duration // length of the recovery phase, however long the run then is; 0: the lab's
	Rate     int
	Clients  int
	Nodes    int
	Bug      string
	Image    string           // if not "", the nodes are containers of this image, which somebody else made: see Guarantee.Inside
	Nemesis  []string         // kinds, "all", "swarm" or "none"
	Vary     []uint64         // if any, faults are not drawn for Seed but are those of the first of these, changed a little for each of the others and then for Seed
	Beyond   bool             // faults may take more from a consensus group than it tolerates; what is promised within that alone is not judged
	Plan     nemesis.Schedule // if not nil, used as it is and nothing is drawn
	Requests []history.Op     // if not nil, clients ask what these asked, when they did, and the workload is not asked
	Demands
	Program []string // see nodes.Spec
	On      string   // the runtime's name, as it is reported: "sim"
	Start   func(nodes.Spec) (Cluster, error)
	Real    bool                                  // it takes real time, in which no two runs are the same, and the runs of a set do not disturb each other: one after another
	Recode  bool                                  // see nodes.Spec
	Brief   bool                                  // of a run that passes only the verdicts are wanted: it has no Logs, and Evidence only where that costs nothing
	Steer   func(*Helm)                           // if not nil, faults are not drawn but done by hand: see Helm
	Tick    func(now, end time.Duration, ops int) // called now and then, for a progress line; may be nil

	DiskModel string // crash-consistency model, "ext4" or "strict"; "" means "ext4"; see nodes.Spec

	// Knobs says how the knobs that Settings does not name get their values: KnobsAuto (also ""), KnobsDefault or KnobsRandom.
	Knobs string

	// Check selects the results that count towards the verdict: ids, and words such as CheckAll. All others are advisory.
	// Empty means CheckDefault.
	Check []string

	// Trace, if not nil, makes the run record its messages, timers and writes in Run.Trace. The history stays the same.
	Trace *TraceOptions

	// Branch, if not nil, makes the run take another course from some moment on. It is not saved with the run.
	Branch *Branch

	Set SetOptions // used by DoSet and DoFor; Do ignores it

	focus *focus // nil unless only one guarantee is judged
}

// SetOptions are the options of a multi-seed run.
type SetOptions struct {
	// Cover lets the first runs under "all" or "swarm" replace their seeds' faults with faults that unjudged guarantees
	// need. Line.Vary reproduces such a run.
	Cover bool
	// Offset is the number of earlier seeds, if the set is one part of a larger range.
	Offset int
	// FailFast ends the set with the first failing run in seed order. Later runs are cancelled and not reported. They
	// are not passed to keep, unless they passed under Options.Brief.
	FailFast bool
}

// spec returns the specification from which a runtime starts the cluster of a run. The observer may be nil.
func (o Options) spec(lab Lab, t nodes.Topology, observer nodes.Observer) nodes.Spec {
	if o.foreign() && len(lab.Protocol) > 0 {
		lab.System.CheckReply = lab.replyCheck()
	}
	return nodes.Spec{
		System: lab.System, Bug: o.Bug, Topology: t, Seed: o.Seed, Observer: observer, Recode: o.Recode,
		Program: o.Program, Settings: o.Settings.Map(), DiskModel: o.DiskModel, Clocks: lab.skewsClocks(t, o),
		Latency: lab.Latency, NoJitter: lab.NoJitter,
	}
}

// foreign says that somebody else made the nodes: what they say of themselves, and who leads them, is not known.
func (o Options) foreign() bool { return o.Image != "" || len(o.Program) > 0 }

// A Run is what one run left: everything in its folder but the files' shapes.
type Run struct {
	Lab      string
	Options  Options
	Edition  int // of the lab's workload
	Topology nodes.Topology
	Schedule nemesis.Schedule // with roles as they were drawn; Windows hold what they resolved to
	Skipped  []string         // what of the lab's faults this runtime cannot do, a sentence each
	Struck   [][]nodes.ID     // by place in Schedule: whom it hit, its role if it has one
	Taken    []string         // by place in Schedule: the name of the step that it struck at, if it waited for one
	History  *history.History
	Reached  map[string]int
	Logs     map[nodes.ID][]string
	Output   []byte // of the lab's Job; nil in a run that was loaded
	Broken   []*nodes.Broken
	Stopped  bool            // it was interrupted: neither recovery nor final reads took place
	Judged   []Judged        // in the order of the lab's guarantees
	Verdict  history.Verdict // the worst of Whole and of the results in Judged that are not advisory
	Whole    history.Verdict // that of Reason alone: NotJudged if it is empty
	Reason   string          // what holds for the whole run and for no guarantee alone: a node broke, a fault never took effect
	Chance   bool            // Reason is but that faults which were drawn never took effect: see history.Result.Chance
	Unfit    []string        // guarantees whose checkers panicked at what the nodes said
	Impact   *Impact         // from Lab.Impact; nil if the lab has none or the run was not judged
	trail    trail           // of the probes that it reached
	Cluster  Cluster         // closed; a runtime may still be able to save its disks; nil in a run that was loaded

	Trace    *trace.Trace // nil unless Options.Trace was set; see also [Run.TraceOrDerived]
	recorded *recording   // nil unless the nodes were processes; nil in a run that was loaded

	Coverage *coverage.Profile // nil unless the nodes have coverage counters; nil in a run that was loaded

	Description json.RawMessage // see Lab.Description
	Variant     json.RawMessage // see Lab.Variant
	Statistics  *Statistics     // from Lab.Statistics; nil if the lab has none or the run was not judged
	Diagnostics *Diagnostics    // nil unless the nodes are a user's program

	AsCall   func(*history.Op) (function string, args, result json.RawMessage) // see Lab.AsCall
	Readable func(reply any) any                                               // see Lab.Readable

	made    bool              // by this process: what History says is what nodes said
	undrawn map[string]string // by guarantee, why there is no picture of its failure
	unused  time.Duration     // part of Options.Time that the safety phase did not get
	cut     time.Duration     // part of unused that a slow start-up took
}

// A Judged is one guarantee's result.
type Judged struct {
	Guarantee
	history.Result
}
