package grade

import (
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// judgedRun returns a run in which S1 and F1 have these results.
func judgedRun(s1, f1 history.Result) *labs.Run {
	return &labs.Run{
		History: &history.History{Ops: []history.Op{{Outcome: history.OK}}},
		Judged: []labs.Judged{
			{ID: "S1", Result: s1}, {ID: "F1", Result: f1},
		},
	}
}

func TestCreditModesAccountForPrerequisiteGuarantee(t *testing.T) {
	pass := history.Passed("held")
	runs := map[string]*labs.Run{
		"good": judgedRun(pass, pass), "violated": judgedRun(history.Refuted(nil, "lost"), history.Skipped("idle")),
		"stuck": judgedRun(history.Doubted("no final read"), pass), "idle": judgedRun(pass, history.Skipped("idle")),
		"scarce": judgedRun(pass, history.Scarce("few")), "doubted": judgedRun(pass, history.Doubted("errors")),
	}
	for _, c := range []struct {
		credit, runs string
		want         float64
	}{
		{Pooled, "good stuck idle", 10}, {Pooled, "good stuck idle idle", 0}, {Pooled, "good good violated", 0},
		{AllSeeds, "good stuck good", 0}, {AllSeeds, "good doubted good", 0},
		{AllSeeds, "good scarce", 10}, {AllSeeds, "scarce scarce", 0}, {AllSeeds, "idle", 0},
		{AllSeeds, "good idle", 10}, {EachSeed, "idle idle", 0},
		{EachSeed, "good doubted", 5},
	} {
		g, task, names := &Grader{Assignment: &Assignment{}}, &Task{Credit: c.credit, Needs: "F1"}, strings.Fields(c.runs)
		of, e := tally{pooled: c.credit == Pooled}, Earned{Most: 10}
		for _, name := range names {
			of.add(g.find(task, runs[name], "S1"), seed{}, runs[name])
		}
		if g.score(task, &e, &of, len(names)); e.Points != c.want {
			t.Errorf("credit %s, runs %s: %v points (%s), want %v", c.credit, c.runs, e.Points, e.Why, c.want)
		}
	}
}

func TestRequiredRejectionsCountAsServed(t *testing.T) {
	run := &labs.Run{History: &history.History{Ops: []history.Op{{Outcome: history.Failed}}}}
	for _, required := range []bool{false, true} {
		g := &Grader{Lab: labs.Lab{Replies: labs.ReplyRules{Served: func(*history.Op) bool { return required }}}}
		if why := g.starved(&Task{}, run); (why == "") != required {
			t.Errorf("required = %v: the reason is %q", required, why)
		}
	}
}

func TestExtraRequestsAtACutOffNodeNeedNotBeServed(t *testing.T) {
	for fault, starves := range map[string]bool{nemesis.CutOff: false, "": true} {
		ops := append(slices.Repeat([]history.Op{{Outcome: history.Unknown, ClientFault: fault}}, 9), history.Op{Outcome: history.OK})
		if why := new(Grader).starved(&Task{}, &labs.Run{History: &history.History{Ops: ops}}); (why != "") != starves {
			t.Errorf("client fault %q: the reason is %q", fault, why)
		}
	}
}

func TestSameSeedsDependOnTheKeyAndNotOnTheStudent(t *testing.T) {
	seeds := func(same bool, student, key string) []seed {
		g := &Grader{Assignment: &Assignment{SameSeeds: same}, Student: student, Key: []byte(key)}
		return g.seeds(Seeds{Secret: 2}, "task")
	}
	if !slices.Equal(seeds(true, "ada", "k"), seeds(true, "bob", "k")) {
		t.Error("with same-seeds, two students get different seeds")
	}
	if slices.Equal(seeds(true, "ada", "k"), seeds(true, "ada", "l")) {
		t.Error("two keys give the same seeds")
	}
	if slices.Equal(seeds(false, "ada", "k"), seeds(false, "bob", "k")) {
		t.Error("without same-seeds, two students get the same seeds")
	}
}

func TestCleanAndRequiresFieldsConsiderAllTasks(t *testing.T) {
	const text = `format: 1
name: store
lab: lin-kv
build: [{program: [node.wasm]}]
disk-model: strict
seeds: {public: [1]}
show: {public: points}
time: 10s
clean: {points: 20, guarantees: [L1]}
tasks:
  - {name: calm, nemesis: none, time: 3s, points: {L1: 1}}
  - {name: power, nemesis: "power-loss:all", points: {M1: 2}}
`
	for _, c := range []struct {
		name, from, to, mistake string
		want                    float64
	}{
		{name: "correct", want: 23},
		{name: "violation of an unscored guarantee", mistake: "never-syncs", want: 3},
		{"requirement that a later task meets", "time: 3s", "time: 3s, requires: [F9]", "", 23},
		{
			"requirement that only an earlier task meets",
			"{M1: 2}}", "{M1: 2}}\n  - {name: last, nemesis: none, time: 3s, requires: [F9], points: {L1: 4}}", "", 27,
		},
		{"unmet requirement", "time: 3s", "time: 3s, requires: [F8]", "", 2},
	} {
		a, err := Parse("test.yaml", []byte(strings.Replace(text, c.from, c.to, 1)))
		if err != nil {
			t.Fatal(err)
		}
		g := &Grader{Assignment: a, Lab: lab(t, "lin-kv")}
		own := g.Lab.Guarantees
		g.Lab.Guarantees = func(topology nodes.Topology) []labs.Guarantee {
			under := func(id, kind string) labs.Guarantee {
				return labs.Guarantee{
					ID: id, Under: []string{kind}, Checker: alwaysPasses,
					Exercised: labs.Lacks("no such fault", func(f nemesis.Fault) bool { return f.Kind == kind }),
				}
			}
			return append(own(topology), under("F8", "pause"), under("F9", "power-loss"))
		}
		if got := graded(t, g, program(strings.Fields("solutions lin-kv "+c.mistake)...)); got.Points != c.want {
			t.Errorf("%s: %v points, want %v: %+v", c.name, got.Points, c.want, got.Tasks)
		}
	}
}

func TestRunWhoseFaultHitNothingEarnsAndCostsNoPoints(t *testing.T) {
	run := judgedRun(history.Passed("held"), history.Passed("held"))
	run.Ineffective = "kill never took effect"
	f := (&Grader{Assignment: &Assignment{}}).findInRun(run, "S1")
	if f.verdict != history.Undetermined || !f.chance || f.why != run.Ineffective {
		t.Errorf("%+v", f)
	}
}

func TestStoppedNodeCostsPointsOnlyIfProgramIsOrdinary(t *testing.T) {
	run := judgedRun(history.Passed("held"), history.Passed("held"))
	run.Broken, run.Whole = []*nodes.Broken{{What: "spinning", RuntimeLimit: true}}, history.Undetermined
	for _, ordinary := range []bool{false, true} {
		for _, credit := range []string{AllSeeds, EachSeed, Pooled} {
			g := &Grader{Assignment: &Assignment{Clean: &Clean{Guarantees: List{"S1"}}}, Ordinary: ordinary}
			task, of, all := &Task{Credit: credit}, tally{pooled: credit == Pooled}, &overall{held: map[string]bool{}}
			of.add(g.find(task, run, "S1"), seed{}, run)
			g.observe(all, task, seed{}, run)
			if of.lost != ordinary || all.violations.lost != ordinary {
				t.Errorf("ordinary %t, credit %s: the task is lost: %t; the clean points are lost: %t",
					ordinary, credit, of.lost, all.violations.lost)
			}
		}
	}
}

func TestStallDoesNotRetrySafetyViolation(t *testing.T) {
	for id, want := range map[string]bool{"S1": false, "R1": true} {
		run := judgedRun(history.Refuted(nil, "violated"), history.Passed("held"))
		run.Judged[0].ID, run.Verdict = id, history.Fail
		run.History.Stalls = []history.Stall{{End: 1}}
		if disturbed(run) != want {
			t.Errorf("a violation of %s is retried: %t", id, !want)
		}
	}
}

func TestATaskStopsOnceItsPointsAreDecided(t *testing.T) {
	findings := map[rune]finding{
		'p': {verdict: history.Pass}, 'f': {verdict: history.Fail}, '?': {verdict: history.Undetermined, chance: true},
	}
	for _, c := range []struct {
		credit, runs string
		ran          int
		points       float64
	}{
		{Pooled, "pppppp", 6, 6}, {Pooled, "pfpppp", 2, 0}, {Pooled, "????pp", 6, 6}, {Pooled, "?????p", 5, 0},
		{AllSeeds, "??pppp", 6, 6}, {AllSeeds, "???ppp", 3, 0}, {EachSeed, "ffpppp", 6, 4}, {EachSeed, "p???pp", 4, 0},
	} {
		g, task := &Grader{Assignment: &Assignment{}}, &Task{Credit: c.credit}
		tallies, ran := []tally{{pooled: c.credit == Pooled}}, 0
		for ; ran < len(c.runs) && !task.decided(tallies, len(c.runs), true); ran++ {
			tallies[0].add(findings[rune(c.runs[ran])], seed{}, nil)
		}
		e := Earned{Most: 6}
		g.score(task, &e, &tallies[0], ran)
		if ran != c.ran || e.Points != c.points {
			t.Errorf("%+v: %d runs and %v points", c, ran, e.Points)
		}
	}
}

func TestUnjudgedRunsContinueWhileTheyCanChangeOtherPoints(t *testing.T) {
	g := &Grader{Assignment: &Assignment{Clean: &Clean{}, Tasks: []Task{{Credit: Pooled}, {Requires: List{"F2"}}}}}
	for _, lost := range []bool{false, true} {
		for _, held := range []bool{false, true} {
			all := &overall{held: map[string]bool{"F2": held}, violations: tally{lost: lost}}
			if stops := g.Tasks[0].decided([]tally{{pooled: true, open: 5}}, 6, g.settled(all)); stops != (lost && held) {
				t.Errorf("clean points lost %t, F2 held %t: the task stops: %t", lost, held, stops)
			}
		}
	}
}
