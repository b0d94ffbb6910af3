package labs

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/coverage"
	"faultlab/internal/soften"
)

// A Share identifies one of the consecutive parts into which a range of seeds is split (lab run --part). It is saved
// with the part's results, so that a missing part can be detected when the parts are added up.
type Share struct {
	Number int    `json:"number"` // from 1 to Of
	Of     int    `json:"of"`     // the number of parts
	Seed   uint64 `json:"seed"`   // the first seed of the whole range
	Seeds  int    `json:"seeds"`  // the number of seeds in the whole range
}

// A Set is the result of a multi-seed run of one lab. It is the content of summary.json.
type Set struct {
	Format     int             `json:"format"`
	Lab        string          `json:"lab"`
	On         string          `json:"on"`
	Nemesis    string          `json:"nemesis"`
	Nodes      int             `json:"nodes"`
	Bug        string          `json:"bug,omitempty"`
	Image      string          `json:"image,omitempty"`
	Pinned     []string        `json:"set,omitempty"`   // knobs or settings that all runs have, as "name=value"
	Knobs      string          `json:"knobs,omitempty"` // see Options; empty for KnobsAuto
	Seed       uint64          `json:"seed"`            // the first seed
	Seeds      int             `json:"seeds"`           // the number of planned runs
	Share      *Share          `json:"part,omitempty"`  // set if the seeds are one part of a larger range
	Verdict    history.Verdict `json:"verdict"`
	Reason     string          `json:"reason,omitempty"`
	Guarantees []Count         `json:"guarantees"`
	Runs       []Line          `json:"runs"`                // the finished runs, in seed order
	Unreached  []string        `json:"unreached,omitempty"` // probes of the lab's system that no run reached
	Reached    []string        `json:"reached,omitempty"`   // probes that some run reached
	Struck     []string        `json:"struck,omitempty"`    // faults that took effect, by kind and form
	Sum        *Sum            `json:"sum,omitempty"`       // the form in which sets are added up

	Doubted int          `json:"doubted,omitempty"` // see [Sum.Doubted]
	Unmet   []Obligation `json:"unmet,omitempty"`   // see [Sum.Unmet]

	Grouped []Group `json:"groups,omitempty"` // Sum.Groups, for the readers of summary.json

	Coverage *coverage.Count `json:"coverage,omitempty"` // of all runs together; see Run.Coverage

	// Parts of a set must agree in Flags and Fingerprint. Older versions wrote neither.
	Flags       map[string]string `json:"flags,omitempty"`       // of lab run, by name
	Fingerprint string            `json:"fingerprint,omitempty"` // see Subject

	Description json.RawMessage `json:"description,omitempty"` // see Lab.Internal.Description

	profile  *coverage.Profile // that Coverage counts
	optional map[string]bool   // ids of the checks that the set may leave unjudged
	known    Known             // see Options
}

// A Count says how often a guarantee got each verdict.
type Count struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Statement string `json:"statement"`
	Tier      Tier   `json:"tier"` // in these runs; see Options.Tier
	Pass      int    `json:"pass"`
	Fail      int    `json:"fail"`
	Unknown   int    `json:"unknown"`
	NotJudged int    `json:"not_judged"`
	Chance    int    `json:"unknown_by_chance,omitempty"` // part of Unknown; see history.Result.Chance
	Asserted  bool   `json:"asserted,omitempty"`          // see Guarantee
	Once      bool   `json:"once,omitempty"`              // see Guarantee
	Pooled    int    `json:"pooled,omitempty"`            // see Part

	WhyNotJudged string `json:"why_not_judged,omitempty"` // the reason of one of the NotJudged runs
}

// Judged returns the number of runs that judged the guarantee.
func (c Count) Judged() int { return c.Pass + c.Fail + c.Unknown }

// enough reports whether at least 5% of the runs judged the guarantee. Runs that were unknown for lack of samples
// count only through Pooled. If enough is true, those runs do not affect the overall verdict.
func (c Count) enough(runs int) bool { return max(c.Judged()-c.Chance, c.Pooled)*20 >= runs }

// Verdict returns the guarantee's overall verdict, given the total number of runs.
func (c Count) Verdict(runs int) history.Verdict {
	switch {
	case c.Fail > 0:
		return history.Fail
	case c.Unknown > c.Chance, c.Chance > 0 && !c.enough(runs), c.Unmet():
		return history.Undecided(cause.FewSamples)
	case c.Pass > 0, c.Pooled > 0:
		return history.Pass
	}
	return history.NotJudged
}

// A Line summarizes the run of one seed in a multi-seed run.
type Line struct {
	Seed       uint64          `json:"seed"`
	Verdict    history.Verdict `json:"verdict"`
	Reason     string          `json:"reason,omitempty"`
	Findings   []Finding       `json:"findings,omitempty"` // guarantees that failed or are unknown, except advisory ones
	Operations Operations      `json:"operations"`
	Folder     string          `json:"folder,omitempty"` // the run folder, if the run was saved
	// Excused means that the run's verdict is unknown only by chance, such as for lack of samples, and that other seeds
	// judged the guarantees concerned. The multi-seed run can still pass.
	Excused bool     `json:"excused,omitempty"`
	Vary    []uint64 `json:"vary,omitempty"`  // see Options
	Knobs   []string `json:"knobs,omitempty"` // see Run.Knobs

	Situation string `json:"situation,omitempty"` // the name of its nemesis.Situation, if the set had a choice

	Signatures []string `json:"signatures,omitempty"` // see Run.Signatures
	Known      bool     `json:"known,omitempty"`      // the run failed, but only as Options.Known expects
	Doubted    bool     `json:"doubted,omitempty"`    // see [Run.Doubted]
	Stalled    bool     `json:"stalled,omitempty"`    // see [Run.BlamesStalls]
	Faults     int      `json:"faults,omitempty"`     // the length of the schedule

	Errors ErrorCounts `json:"errors,omitempty"` // only if the run is unknown, or violates availability or recovery

	Impact *Impact `json:"-"` // see Run.Impact; Sum.Impact has the total

	First string    `json:"-"` // the id of the first of Run.Violations, preferring new ones; "" if a new crash leads
	Notes []Finding `json:"-"` // advisory checks that failed

	Whole         history.Verdict `json:"-"` // the verdict that belongs to Reason
	activity      Activity
	work          time.Duration                // see Run.Work
	skipped       []string                     // see Run.Skipped
	warnings      map[string]int               // see Sum.Warnings
	warningCases  map[string]int               // see Sum.WarningCases
	warningErrors map[string]ErrorCounts       // see Sum.WarningErrors
	common        []string                     // see Sum.CommonWarnings
	gaps          []string                     // see Sum.CommonGaps
	unsupported   []string                     // see [Run.Unsupported]
	interrupted   bool                         // see Run.Stopped
	chance        bool                         // Reason says only that generated faults never took effect
	faults        map[string]bool              // by scheduled kind and form: whether such a fault took effect
	missed        []string                     // see verdict.Faults.MissedNamed
	ineffective   bool                         // see Run.Ineffective
	needed        []string                     // the ids for which Run.needsVerdict holds
	partlyTested  []string                     // the ids that are inapplicable, although they held in some samples
	whyNotJudged  map[string]string            // by id
	verdicts      []history.Verdict            // by guarantee
	could         []bool                       // by guarantee: the run's schedule could exercise it
	samples       map[string][]history.Samples // by id; see Sum.Samples
	exempt        map[string]map[string]int    // see Sum.Exempt
	stepTriggered bool                         // the faults were step-triggered, so availability guarantees are left to other runs
	asserted      map[string]asserted          // by id, until Set.addAssertions moves them to verdicts

	porcupine map[string]history.Confirmation // see Sum.Porcupine
}

// line summarizes a run that was started with the options o. A run whose faults the [planner] chose is expected to
// judge guarantees, so it does not count as step-triggered even if a mutation added such a fault.
func (run *Run) line(lab Lab, o Options, planned bool) Line {
	line := Line{
		Seed: o.Seed, Vary: o.Vary, Verdict: run.Verdict, Whole: run.Whole, Reason: run.Reason,
		Operations: run.operations(), chance: run.Chance, faults: faultsOf(run).Effects(),
		Signatures: run.Signatures(), Faults: len(run.Schedule), interrupted: run.Stopped,
		Doubted: run.Doubted(), Stalled: run.BlamesStalls(), unsupported: run.Unsupported(), skipped: run.Skipped,
		warnings: run.countedWarnings(), warningCases: run.warningCases(), warningErrors: run.warningErrors(),
	}
	line.common = run.clauses(func(w Warning) bool { return w.IfAllRuns })
	line.gaps = run.clauses(func(w Warning) bool { return w.Kind == WarningGap })
	line.missed = lab.requestedFaults(run).MissedNamed()
	line.ineffective = run.Ineffective != ""
	line.whyNotJudged = map[string]string{}
	line.activity = run.activity()
	line.Errors = run.errorCounts()
	line.Known = o.Known.Covers(line.Signatures)
	line.Knobs, line.Impact, line.asserted = run.Knobs(), run.Impact, map[string]asserted{}
	line.First, line.stepTriggered = run.firstViolation(), run.Schedule.StepTriggered() && !planned
	fresh := o.Known.New(line.Signatures)
	crash := slices.IndexFunc(fresh, func(s string) bool { return signatureID(s) == crashID }) // violations are listed first
	if crash == 0 && run.Whole == history.Fail || crash >= 0 && run.Earliest() == "" {
		line.First = ""
	} else if len(fresh) > 0 && crash != 0 {
		line.First = signatureID(fresh[0])
	}
	within := !line.stepTriggered && run.beyond(lab) == ""
	// Faults on types of message leave too little undisturbed time for the scenarios of availability guarantees.
	typed := slices.ContainsFunc(run.History.Windows, func(w history.Window) bool { return len(w.Types) > 0 })
	line.exempt = map[string]map[string]int{}
	line.porcupine = map[string]history.Confirmation{}
	line.samples = map[string][]history.Samples{}
	for _, j := range run.Judged {
		if len(j.Exempt) > 0 {
			line.exempt[j.ID] = j.Exempt
		}
		if c := j.Confirmed(); c != nil {
			line.porcupine[j.ID] = *c
		}
		line.samples[j.ID] = soften.Poolable(j.Result)
		if j.Verdict == history.NotJudged {
			line.whyNotJudged[j.ID] = j.Reason
		}
		if j.Inapplicable && slices.ContainsFunc(j.Samples, func(s history.Samples) bool { return s.Count > 0 }) {
			line.partlyTested = append(line.partlyTested, j.ID)
		}
		if !j.Once && run.needsVerdict(j) {
			line.needed = append(line.needed, j.ID)
		}
		if j.Asserted {
			line.asserted[j.ID] = asserted{countOf(j.Guarantee), j.Verdict}
		} else {
			scheduled := j.Unexercised(run.Schedule) == "" && !j.Inapplicable && (j.Safety() || !typed)
			line.verdicts = append(line.verdicts, j.Verdict)
			line.could = append(line.could, within && scheduled && o.whyUnjudgeable(j.Guarantee) == "")
		}
		switch f := (Finding{j.ID, j.Name, j.Verdict, j.Reason, j.Chance, j.Doubt}); {
		case j.Tier != TierAdvisory && j.Verdict > history.Pass:
			line.Findings = append(line.Findings, f)
		case j.Failed():
			line.Notes = append(line.Notes, f)
		}
	}
	return line
}

// failsSet reports whether the run makes its set fail.
func (l Line) failsSet() bool { return l.Verdict == history.Fail && !l.Known }

// A Finding is a guarantee that failed or is unknown in one run.
type Finding struct {
	ID      string          `json:"id"`
	Name    string          `json:"name"`
	Verdict history.Verdict `json:"verdict"`
	Reason  string          `json:"reason"`
	Chance  bool            `json:"by_chance,omitempty"` // see history.Result.Chance
	Doubted bool            `json:"doubted,omitempty"`   // see history.Result.Doubt
}

// Of returns the reason of the finding with that guarantee id and verdict, or "" if the run has no such finding.
func (l Line) Of(id string, v history.Verdict) string {
	for _, f := range l.Findings {
		if f.ID == id && f.Verdict == v {
			return f.Reason
		}
	}
	return ""
}

// Why returns why the run did not pass.
func (l Line) Why() string {
	var whys []string
	for _, f := range l.Findings {
		if f.Verdict == l.Verdict {
			whys = append(whys, f.ID+" "+f.Name+": "+f.Reason)
		}
	}
	if l.Reason != "" {
		whys = append(whys, l.Reason)
	}
	return strings.Join(whys, "; ")
}

// Excused returns the seeds of the excused runs; see Line.Excused.
func (s *Set) Excused() []uint64 { return s.seeds(func(l *Line) bool { return l.Excused }) }

// With returns the seeds of the runs with that verdict.
func (s *Set) With(v history.Verdict) []uint64 {
	return s.seeds(func(l *Line) bool { return l.Verdict == v })
}

func (s *Set) seeds(of func(l *Line) bool) (seeds []uint64) {
	for i := range s.Runs {
		if of(&s.Runs[i]) {
			seeds = append(seeds, s.Runs[i].Seed)
		}
	}
	return seeds
}

// Failed is like [Run.Failed].
func (l Line) Failed() bool { return l.Verdict == history.Fail || l.Doubted }

// Traits returns the traits that the results of a set show: those of its lab and runtime.
func (s *Set) Traits() Traits { return Options{On: s.On}.traits(s.Description) }
