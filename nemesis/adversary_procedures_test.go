package nemesis

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/internal/situations"
	"faultlab/internal/spelling"
)

// playFor starts a plan of a design on a fake cluster, and collects its windows.
func playFor(t *testing.T, faults string) (*fake, *Player, *[]Window) {
	t.Helper()
	c, s, windows := newFake(), cuedPlan(t, faults), new([]Window)
	if err := s.Validate(ofDesign(), time.Minute); err != nil {
		t.Fatal(err)
	}
	return c, Play(t.Context(), c.target(), s, 0, func(_ int, w Window) { *windows = append(*windows, w) }), windows
}

func TestProcedureRowsWriteValidPlansThatSurviveYAML(t *testing.T) {
	specs := []string{"partition", "loss", "slow", "kill", "power-loss", "pause", "wipe", "disk", "ops", "membership"}
	for _, row := range table()[situations.Procedures] {
		for seed := range uint64(20) {
			g, over := ofDesign(), time.Duration(10+3*seed)*time.Second
			s := scheduleOf(row.name, seed, g, specs, over, withKnobs{fake: newFake()})
			if err := s.Validate(g, over); err != nil || len(s) == 0 {
				t.Fatalf("%s, seed %d: %v in %v", row.name, seed, err, s)
			}
			var text bytes.Buffer
			if err := (Plan{Faults: s}).WriteYAML(&text); err != nil {
				t.Fatal(err)
			}
			if read, err := ReadPlan(&text); err != nil || !reflect.DeepEqual(read, s) {
				t.Fatalf("%s, seed %d: wrote %v, and read %v: %v", row.name, seed, s, read, err)
			}
		}
	}
}

func TestAGroupRestsAfterAnAbandonedOperationAndThenGetsAnother(t *testing.T) {
	const takes = 4 * time.Second
	g := ofDesign()
	g.Operations = []Operation{{Kind: "ops", Name: "move", Aims: []Aim{{Group: "Ga1"}}, Takes: takes}}
	s := scheduleOf("abandoned procedures", 1, g, []string{"ops"}, time.Minute, withKnobs{fake: newFake()})
	if len(s) < 2 {
		t.Fatalf("the schedule is %v, want several operations", s)
	}
	for i := 1; i < len(s); i++ {
		if rest := s[i].At - s[i-1].end(); rest < restFactor*takes {
			t.Errorf("the group rests for only %s in %v", rest, s)
		}
	}
}

func TestNextWipeStartsAtTheSignalOfTheWipedNode(t *testing.T) {
	c, _, _ := playFor(t, `{kind: wipe, nodes: [a1], at: 1s, for: 1s},
		{kind: wipe, nodes: [a2], at: 3s, for: 1s, when: rejoined}`)
	c.run(20 * time.Second)
	c.take(Taken{Name: spelling.Rejoined, From: "b1", To: "b1"})
	c.run(30 * time.Second)
	c.take(Taken{Name: spelling.Rejoined, From: "a1", To: "a1"})
	c.run(40 * time.Second)
	if !slices.Contains(c.lines, "30s wipe a2") {
		t.Errorf("the calls are %q", c.lines)
	}
}

func TestOnlyAnUnconditionalSignalEndsARebuildEarly(t *testing.T) {
	for cue, tolerated := range map[string]bool{"rejoined": true, "rejoined or 1s": false, "ack": false} {
		s := cuedPlan(t, `{kind: wipe, nodes: [a1], at: 1s, for: 1s},
			{kind: wipe, nodes: [a2], at: 3s, for: 1s, when: `+cue+"}")
		if why := s.Excess(nine()); (why == "") != tolerated {
			t.Errorf("after %q, the excess is %q", cue, why)
		}
	}
}

func TestHurriedOperationIsUndoneAtItsAcknowledgement(t *testing.T) {
	c, _, windows := playFor(t, "{kind: ops, form: split, group: Ga1, nodes: [a1], at: 1s, for: 5s, operator: hurries}")
	c.run(10 * time.Second)
	if want := []string{"1s split a1 Ga1", "1s undo split a1 Ga1"}; !slices.Equal(c.lines, want) {
		t.Errorf("the calls are %q, want %q", c.lines, want)
	}
	if w := *windows; len(w) != 1 || w[0].End != time.Second || !w[0].Strike.Took {
		t.Errorf("the windows are %+v", w)
	}
}

func TestPermanentKillOutlastsItsDurationAndTheFinalHeal(t *testing.T) {
	c, p, windows := playFor(t, "{kind: kill, nodes: [a1], at: 1s, for: 1s, permanent: true}")
	c.run(10 * time.Second)
	if err := p.HealAll(t.Context()); err != nil || !c.down["a1"] {
		t.Errorf("the calls are %q, and the error is %v", c.lines, err)
	}
	if w := *windows; len(w) != 1 || w[0].End != 10*time.Second || len(w[0].Strike.Permanent) != 1 {
		t.Errorf("the windows are %+v", w)
	}
}

func TestRegionMayReturnWithoutItsDisksOnlyAsTheSoleFault(t *testing.T) {
	const loss = "{kind: wipe, nodes: [a1, a2, a3], at: 1s, for: 10s, permanent: true}"
	c, _, _ := playFor(t, loss)
	c.run(time.Minute)
	if !slices.Contains(c.lines, "11s boot a3") {
		t.Errorf("the calls are %q", c.lines)
	}
	if cuedPlan(t, loss+", {kind: kill, nodes: [b2], at: 40s, for: 1s}").Excess(nine()) == "" {
		t.Error("a second fault is tolerated")
	}
}

func TestWildcardsSkipTheSignalsOfOperators(t *testing.T) {
	for _, name := range []string{spelling.AdminDone, spelling.Rejoined} {
		step := Taken{Name: name, From: "a1", To: "a1", Rare: true}
		if (Fault{Step: &Step{Name: AnyStep}}).counts(step, nil) || !(Fault{Step: &Step{Name: name}}).counts(step, nil) {
			t.Errorf("%s must count only by its name", name)
		}
	}
}

func TestTriggeringTypeBecomesTheTypeOfTheStep(t *testing.T) {
	f := cuedPlan(t, "{kind: loss, nodes: [a1], types: [triggering], at: 1s, for: 1s, step: rare-message}")[0]
	aimed, _ := f.aimed(nine(), Taken{Name: "vote", From: "a1", To: "a2"})
	if !slices.Equal(aimed.Types, []string{"vote"}) || f.Types[0] != triggeringType {
		t.Errorf("%v became %v", f, aimed)
	}
}

func TestPlanRefusesMisplacedFieldsOfProcedures(t *testing.T) {
	for fault, want := range map[string]string{
		"kind: kill, nodes: [a1], operator: hurries":                        `only ops and membership take "operator"`,
		"kind: ops, form: split, group: Ga1, nodes: [a1], operator: sleeps": `there is no operator "sleeps"`,
		"kind: pause, nodes: [a1], permanent: true":                         `only kill and wipe`,
		"kind: wipe, nodes: [a1], permanent: true":                          `must last 10s or more`,
		"kind: loss, nodes: [a1], types: [triggering]":                      `there is no message type "triggering"`,
		"kind: kill, nodes: [a1], when: 2 rejoined":                         `takes no count`,
	} {
		err := cuedPlan(t, "{at: 1s, for: 1s, "+fault+"}").Validate(ofDesign(), time.Minute)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", fault, err, want)
		}
	}
}
