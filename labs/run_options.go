package labs

import (
	"encoding/json"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/coverage"
	"faultlab/internal/sites"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Options are one run's arguments. Zero values mean the lab's defaults.
type Options struct {
	Seed     uint64
	Time     time.Duration // length of the safety phase, or of the whole run if Defaults.Over bounds it
	Calm     time.Duration // length of the recovery phase, even if that exceeds Defaults.Over; 0 means the lab's default
	Rate     int
	Clients  int
	Nodes    int
	Bug      string
	Image    string           // if not "", the nodes are containers of this third-party image; see Guarantee.Inside
	Nemesis  []string         // kinds, "all", "swarm" or "none"
	Vary     []uint64         // the faults are those of Vary[0], mutated with each further seed and then with Seed; or see picksOf
	Beyond   bool             // faults may exceed what a consensus group tolerates; no guarantee is judged if they do
	Plan     nemesis.Schedule // if not nil, the exact schedule; no faults are generated
	Requests []history.Op     // if not nil, clients replay these requests at their times, in place of the workload
	Demands
	Program []string // see nodes.Spec
	On      string   // the runtime's name, as it is reported: "sim"
	Start   func(nodes.Spec) (Cluster, error)
	Real    bool                                  // uses real time: runs are not reproducible, and a set does one at a time
	Recode  bool                                  // see nodes.Spec
	Brief   bool                                  // a passing run keeps no Logs, and only Evidence that costs nothing
	Steer   func(*Helm)                           // if not nil, faults are injected by hand and not generated; see Helm
	Tick    func(now, end time.Duration, ops int) // called periodically, for a progress line; may be nil

	// Long lets the preset "all" generate outages of minutes and clock offsets of days in a simulation. Time is then no
	// bound, and the options of the [Run] have the actual length.
	Long bool

	// Pause, if not nil, is called between two events of a simulation: first at time 0, and then at the time that it
	// returned. A negative time ends the run with an error. The pauses alone do not change the run.
	Pause func(*Helm) (next time.Duration)

	// Subject is the system under test. It determines Real and Fingerprint. Start is then optional, and replaces the
	// subject's method of that name.
	Subject Subject
	// Fingerprint is that of the subject. It is saved with the run, and is "" if it is not known.
	Fingerprint string

	DiskModel string // crash-consistency model, "ext4" or "strict"; "" means "ext4"; see nodes.Spec

	// Actions selects the kinds of admin actions that the workload performs: some of Lab.Actions, "all" or "none".
	// Empty means all.
	Actions []string
	// ExactClients keeps Clients even if the workload has more roles, as a replay or a regression needs. Otherwise the
	// run has a client for each role, and its options have that number.
	ExactClients bool

	// Knobs decides how the system's tunable parameters are set if Settings does not name them: KnobsAuto (also ""),
	// KnobsDefault or KnobsRandom.
	Knobs string

	// Check selects the results that count towards the verdict: ids, and words such as CheckAll. All others are advisory.
	// Empty means CheckDefault.
	Check []string
	// Graded means that the caller scores each guarantee by itself, so that a part of the system that is missing or
	// untested does not make the whole run unknown. It is not saved with the run.
	Graded bool

	// PorcupineAll makes Porcupine check every object that passed as linearizable, and not only those that fit its budget.
	PorcupineAll bool

	// Trace, if not nil, makes the run record its messages, timers and writes in Run.Trace. The history stays the same.
	Trace *TraceOptions

	// LogPatterns makes the run collect Run.LogPatterns, even if it keeps no Logs.
	LogPatterns bool

	// Branch, if not nil, makes the run diverge at a given time. It is not saved with the run.
	Branch *Branch

	// FailFast judges the safety guarantees on growing prefixes of the history. After a violation, the fault phase ends
	// early; see Run.EndedEarly.
	FailFast bool

	// Fits, if not nil, is called often during the run. It returns an error if memory cannot hold factor times the live
	// heap. The run then ends early, and a multi-seed run first lowers its parallelism.
	Fits func(factor float64) error
	// Throttled, if not nil, is called with the new number of parallel runs each time that Fits lowers it.
	Throttled func(jobs int)

	// Journal, if not nil, has the history written to a folder while the run proceeds. It is for [Do] only.
	Journal *Journal

	Set SetOptions // used by DoSet and DoFor; Do ignores it

	// Known lists expected failures. A run that has only those neither fails its set nor ends it.
	Known Known

	load  partialLoad // of a run that [Minimize] returned
	tried sites.Table // of the earlier runs of the set, if they guide the run's sweep
	row   *int        // if not nil, receives the row of the table of situations that the faults come from
	focus *focus      // nil unless only one guarantee is judged
	inSet bool        // the run is one of a set; see Guarantee.Once

	drewNoFaults bool   // the run repeats one that requested faults and got none
	missedCues   string // why the run that this one repeats did not get to the end of its plan

	// beforePorcupine is set for a saved run whose results.json has no results of Porcupine, and for its replays. Their
	// [Results] omit those too, so that the files can be compared.
	beforePorcupine bool
	// withoutCrossChecks is set for a saved run that was judged without independent models, and for its replays.
	withoutCrossChecks bool
}

// spec returns the specification from which a runtime starts the cluster of a run. The observer may be nil.
func (o Options) spec(lab Lab, t nodes.Topology, observer nodes.Observer) nodes.Spec {
	if o.thirdParty() && len(lab.Protocol) > 0 {
		lab.System.CheckReply = lab.replyCheck()
	}
	if o.Real {
		t = lab.withRunDefaults(t)
	}
	return nodes.Spec{
		System: lab.System, Bug: o.Bug, Topology: t, Seed: o.Seed, Observer: observer, Recode: o.Recode,
		Program: o.Program, Settings: o.Settings.Map(), DiskModel: o.DiskModel, Clocks: lab.skewsClocks(t, o),
		Latency: lab.Latency, NoJitter: lab.NoJitter,
	}
}

// A Run is the record of one run. It holds the content of the run folder, independently of the file formats.
type Run struct {
	Lab      string
	Options  Options
	Edition  int // of the lab's workload
	Topology nodes.Topology
	Schedule nemesis.Schedule // with unresolved roles; Windows hold the nodes that they resolved to
	Skipped  []string         // one sentence for each of the lab's faults that this runtime cannot inject
	Struck   [][]nodes.ID     // by index in Schedule: the nodes that the fault hit, with roles resolved
	Taken    []string         // by index in Schedule: the name of the step that triggered the fault, if any
	History  *history.History
	Reached  map[string]int
	Logs     map[nodes.ID][]string
	Output   []byte // of the lab's Job; nil in a run that was loaded
	Broken   []*nodes.Broken
	Stopped  bool            // the run was interrupted before recovery and the final reads
	Judged   []Judged        // in the order of the lab's guarantees
	Verdict  history.Verdict // the worst of Whole and of the results in Judged that are not advisory
	Whole    history.Verdict // the verdict that belongs to Reason; NotJudged if Reason is empty
	Reason   string          // problems of the run as a whole: a node broke, a fault never took effect
	Chance   bool            // Reason has only gaps that another seed may not have; see history.Result.Chance
	Unfit    []string        // ids of the guarantees whose checkers panicked on the nodes' replies or events

	Warnings []Warning // from the checkers and from Lab.Warnings; events of History may add others

	// Ineffective says which faults of a preset had no effect, if the run would be unknown had the user named them. It
	// does not affect Verdict, but grades and regressions do not count such a run.
	Ineffective string

	// EndedEarly says why Options.FailFast, Options.Fits or an error after a failure ended the run early, or is "". Such
	// a run never passes. Unless it is Stopped or had an error, it had its recovery phase and final reads, and
	// Options.Time and Schedule are cut to what took place.
	EndedEarly string

	// UnsupportedCalls lists the system calls that the nodes used and the simulator lacks; see [Run.Doubted].
	UnsupportedCalls []nodes.UnsupportedCall
	// unsupportedUse describes the first such call of an ordinary executable. If UnsupportedCalls is nil, as in the runs
	// of earlier versions, it makes every failure doubted.
	unsupportedUse string

	Impact  *Impact // from Lab.Impact; nil if the lab has none or the run was not judged
	Cluster Cluster // closed; a runtime may still be able to save its disks; nil in a run that was loaded

	Trace    *trace.Trace // nil unless Options.Trace was set; see also [Run.TraceOrDerived]
	recorded *recording   // nil unless the nodes were processes; nil in a run that was loaded

	// LogPatterns has a hash of every log line, without its numbers, ids and times.
	// It is nil unless Options.LogPatterns was set.
	LogPatterns map[uint64]bool

	Coverage *coverage.Profile // nil unless the nodes have coverage counters; nil in a run that was loaded

	Description json.RawMessage // see Lab.Description
	Variant     json.RawMessage // see Lab.Variant
	Statistics  *Statistics     // from Lab.Statistics; nil if the lab has none or the run was not judged
	Diagnostics *Diagnostics    // nil unless the nodes are a user's program

	AsCall   func(*history.Op) (function string, args, result json.RawMessage) // see Lab.AsCall
	Readable func(reply any) any                                               // see Lab.Readable
	KindOf   func(nodes.Topology) func(*history.Op) string                     // see Lab.KindOf

	actionOf       func(request any) (kind, text string) // see Lab.ActionOf
	withoutActions bool                                  // see Client.Omits; false in a run that was loaded
	lossViews      lossViews                             // of the history that was checked last

	turns      []turn         // nil unless the run is an attempt of [Minimize]
	sites      sites.Table    // nil unless the nodes are Linux programs in the simulator
	journal    *journalWriter // nil unless Options.Journal was set
	unfinished bool           // History is a prefix of a run that continued; see Journal

	abort   string            // the error that ended the run; see Aborted
	noPass  string            // see [Run.RuleOutPass]
	made    bool              // this process recorded the run, so History cannot have been edited
	undrawn map[string]string // by guarantee id: why the picture of its failure could not be rendered
	unused  time.Duration     // part of Options.Time that the safety phase did not get
	cut     time.Duration     // part of unused that a slow start-up took

	hitTypes map[int][]string // nemesis.Strike.Types, by the index of the fault in Schedule

	unserved unservedTypes // set by Judge
}

// A Judged pairs a guarantee with its result in one run.
type Judged struct {
	Guarantee
	history.Result
}

// resolved returns the options with their defaults, and the topology that they select.
func (o Options) resolved(lab Lab) (Options, nodes.Topology, error) {
	o = o.withDefaults(lab)
	if err := o.Validate(); err != nil {
		return o, nodes.Topology{}, err
	}
	if err := lab.checkActions(o.Actions); err != nil {
		return o, nodes.Topology{}, &Invalid{err}
	}
	topology, err := lab.Topology(o.Nodes)
	if err != nil {
		return o, topology, &Invalid{err}
	}
	o = o.Tuned(lab)
	if topology, err = lab.tuned(topology, o.Settings); err != nil {
		return o, topology, &Invalid{err}
	}
	o.Nodes = len(topology.Members)
	return o, topology, nil
}

// withDefaults returns the options with each unset value replaced by the lab's default, or else by the engine's.
func (o Options) withDefaults(lab Lab) Options {
	if o.Subject != nil {
		o = o.With(o.Subject)
	}
	if o.Real || o.Requests != nil { // a partial load depends on the exact timing of its run
		o.load = partialLoad{}
	}
	fill := func(v *int, defaults ...int) {
		for _, d := range defaults {
			if *v <= 0 {
				*v = d
			}
		}
	}
	fill(&o.Rate, lab.Defaults.Rate, 200)
	fill(&o.Clients, lab.Defaults.Clients, 12)
	if o.Time <= 0 {
		o.Time = time.Minute
	}
	if o.Steer != nil && o.Plan == nil {
		o.Plan = nemesis.Schedule{}
	}
	if len(o.Nemesis) == 0 {
		o.Nemesis = []string{"all"}
		if o.Plan != nil {
			o.Nemesis = []string{planned}
		}
	}
	return o
}

// SetOptions are the options of a multi-seed run.
type SetOptions struct {
	// Cover lets the first runs replace their random faults with faults that exercise the guarantees not yet judged. It
	// applies if --nemesis is "all" or "swarm". Line.Vary reproduces such a run.
	Cover bool
	// Offset is the number of preceding seeds, if this multi-seed run is one part of a larger range of seeds.
	Offset int
	// FailFast ends the multi-seed run at the first failing run in seed order. Later runs are cancelled and not
	// reported. The keep callback of [DoSet] does not receive them, unless they passed with Options.Brief set.
	FailFast bool
	// Jobs is the number of simulated runs in progress at a time; 0 means GOMAXPROCS. The results do not depend on it.
	Jobs int
}
