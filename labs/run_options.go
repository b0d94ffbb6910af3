package labs

import (
	"encoding/json"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/coverage"
	"faultlab/internal/sites"
	"faultlab/labs/internal/verdict"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Options are one run's arguments. Zero values mean the lab's defaults.
type Options struct {
	Seed    uint64
	Time    time.Duration    // length of the safety phase, or of the whole run if Defaults.Over bounds it
	Nemesis []string         // kinds, "all", "swarm" or "none"
	Plan    nemesis.Schedule // if not nil, the exact schedule; no faults are generated
	Bug     string           // the name of a known bug to switch on
	Start   func(nodes.Spec) (Cluster, error)
	Real    bool // uses real time: runs are not reproducible, and a set does one at a time

	// The system under test:

	Nodes int
	// Subject is the system under test. It determines Real and Fingerprint. Start is then optional, and replaces the
	// subject's method of that name.
	Subject Subject
	// Fingerprint is that of the subject. It is saved with the run, and is "" if it is not known.
	Fingerprint string
	On          string   // the runtime's name, as it is reported: "sim"
	Image       string   // if not "", the nodes are containers of this third-party image; see Guarantee.Inside
	Program     []string // see nodes.Spec
	Recode      bool     // see nodes.Spec
	DiskModel   string   // crash-consistency model, "ext4" or "strict"; "" means "ext4"; see nodes.Spec
	// Knobs decides how the system's tunable parameters are set if Settings does not name them: KnobsAuto (also ""),
	// KnobsDefault or KnobsRandom.
	Knobs string

	// The load:

	Rate    int
	Clients int
	// ExactClients keeps Clients even if the workload has more roles, as a replay or a regression needs. Otherwise the
	// run has a client for each role, and its options have that number.
	ExactClients bool
	// Actions selects the kinds of admin actions that the workload performs: some of Lab.Actions.Kinds, "all" or "none".
	// Empty means all.
	Actions  []string
	Requests []history.Op // if not nil, clients replay these requests at their times, in place of the workload

	// The faults:

	Calm   time.Duration // length of the recovery phase, even if that exceeds Defaults.Over; 0 means the lab's default
	Vary   []uint64      // the faults are those of Vary[0], mutated with each further seed and then with Seed; or see picksOf
	Beyond bool          // faults may exceed what a consensus group tolerates; no guarantee is judged if they do
	// Long lets the preset "all" generate outages of minutes and clock offsets of days in a simulation. Time is then no
	// bound, and the options of the [Run] have the actual length.
	Long bool
	// Branch, if not nil, makes the run diverge at a given time. It is not saved with the run.
	Branch *Branch

	// The verdict:

	Demands
	// Check selects the results that count towards the verdict: ids, and words such as CheckAll. All others are advisory.
	// Empty means CheckDefault.
	Check []string
	// Known lists expected failures. A run that has only those neither fails its set nor ends it.
	Known Known
	// FailFast judges the safety guarantees on growing prefixes of the history. After a violation, the fault phase ends
	// early; see Run.EndedEarly.
	FailFast bool
	// Graded means that the caller scores each guarantee by itself, so that a part of the system that is missing or
	// untested does not make the whole run unknown. It is not saved with the run.
	Graded bool
	// PorcupineAll makes Porcupine check every object that passed as linearizable, and not only those that fit its budget.
	PorcupineAll bool

	Record RecordOptions
	Hooks  Hooks
	Set    SetOptions // used by DoSet and DoFor; Do ignores it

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
	// ignoresTraffic is set for a saved run that did not observe the traffic on its links, and for its replays.
	ignoresTraffic bool
}

// RecordOptions select the data that a run keeps besides its history. They change no verdict.
type RecordOptions struct {
	// Brief makes a passing run keep no Logs, and only Evidence that costs nothing.
	Brief bool
	// Trace, if not nil, makes the run record its messages, timers and writes in Run.Trace.
	Trace *TraceOptions
	// LogPatterns makes the run collect Run.LogPatterns, even if it keeps no Logs.
	LogPatterns bool
	// Journal, if not nil, has the history written to a folder while the run proceeds. It is for [Do] only.
	Journal *Journal
}

// Hooks are the callbacks with which a caller watches or steers a run in progress. Each may be nil.
type Hooks struct {
	// Tick is called periodically, for a progress line.
	Tick func(now, end time.Duration, ops int)
	// Steer injects faults by hand, and the run then generates none; see [Helm].
	Steer func(*Helm)
	// Pause is called between two events of a simulation: first at time 0, and then at the time that it returned. A
	// negative time ends the run with an error. The pauses alone do not change the run.
	Pause func(*Helm) (next time.Duration)
	// Fits is called often during the run. It returns an error if memory cannot hold factor times the live heap. The
	// run then ends early, and a multi-seed run first lowers its parallelism.
	Fits func(factor float64) error
	// Throttled is called with the new number of parallel runs each time that Fits lowers it.
	Throttled func(jobs int)
}

// SetOptions are the options of a multi-seed run.
type SetOptions struct {
	// Cover lets the first runs replace their random faults with faults that exercise the guarantees not yet judged. It
	// applies if --nemesis is "all" or "swarm". Line.Vary reproduces such a run.
	Cover bool
	// Offset is the number of preceding seeds, if this multi-seed run is one part of a larger range of seeds.
	Offset int
	// FailFast ends the multi-seed run at the first failing run in seed order. Later runs are cancelled and not
	// reported. The keep callback of [DoSet] does not receive them, unless they passed with Options.Record.Brief set.
	FailFast bool
	// Jobs is the number of simulated runs in progress at a time; 0 means GOMAXPROCS. The results do not depend on it.
	Jobs int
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
		Latency: lab.Internal.Latency, NoJitter: lab.Internal.NoJitter,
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

	Unmet []Obligation // the faults and checks that a pass needs, and that the run lacks

	Warnings []Warning // from the checkers and from Lab.Gaps.Warnings; events of History may add others

	// Ineffective says which faults of a preset had no effect, if the run would be unknown had the user named them. It
	// does not affect Verdict, but grades and regressions do not count such a run.
	Ineffective string

	// EndedEarly says why Options.FailFast, Options.Hooks.Fits or an error after a failure ended the run early, or is "". Such
	// a run never passes. Unless it is Stopped or had an error, it had its recovery phase and final reads, and
	// Options.Time and Schedule are cut to what took place.
	EndedEarly string

	// UnsupportedCalls lists the system calls that the nodes used and the simulator lacks; see [Run.Doubted].
	UnsupportedCalls []nodes.UnsupportedCall
	// unsupportedUse describes the first such call of an ordinary executable. If UnsupportedCalls is nil, as in the runs
	// of earlier versions, it makes every failure doubted.
	unsupportedUse string

	Impact  *Impact // from Lab.Internal.Impact; nil if the lab has none or the run was not judged
	Cluster Cluster // closed; a runtime may still be able to save its disks; nil in a run that was loaded

	Trace    *trace.Trace // nil unless Options.Record.Trace was set; see also [Run.TraceOrDerived]
	recorded *recording   // nil unless the nodes were processes; nil in a run that was loaded

	// LogPatterns has a hash of every log line, without its numbers, ids and times.
	// It is nil unless Options.Record.LogPatterns was set.
	LogPatterns map[uint64]bool

	Coverage *coverage.Profile // nil unless the nodes have coverage counters; nil in a run that was loaded

	Description json.RawMessage // see Lab.Internal.Description
	Variant     json.RawMessage // see Lab.Internal.WithVariant
	Statistics  *Statistics     // from Lab.Internal.Statistics; nil if the lab has none or the run was not judged
	Diagnostics *Diagnostics    // nil unless the nodes are a user's program
	Display     Display         // see Lab.Display

	actionOf       func(request any) (kind, text string) // see Lab.Actions.Of
	withoutActions bool                                  // see Client.Omits; false in a run that was loaded
	lossViews      lossViews                             // of the history that was checked last

	turns      []turn         // nil unless the run is an attempt of [Minimize]
	sites      sites.Table    // nil unless the nodes are Linux programs in the simulator
	journal    *journalWriter // nil unless Options.Record.Journal was set
	unfinished bool           // History is a prefix of a run that continued; see Journal

	abort   string            // the error that ended the run; see Aborted
	noPass  string            // see [Run.RuleOutPass]
	made    bool              // this process recorded the run, so History cannot have been edited
	undrawn map[string]string // by guarantee id: why the picture of its failure could not be rendered
	unused  time.Duration     // part of Options.Time that the safety phase did not get
	cut     time.Duration     // part of unused that a slow start-up took

	hitTypes map[int][]string // nemesis.Strike.Types, by the index of the fault in Schedule

	omissions verdict.Omissions // the meaning of some entries of Skipped
	unserved  verdict.Unserved  // set by Judge
	omitted   int               // the requests that became due while the load was thinned or stopped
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
	if o.Hooks.Steer != nil && o.Plan == nil {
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
