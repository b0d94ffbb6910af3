package serve

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func mainDesigns() []labs.Lab { return []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} }

// skipUnlessSelected skips a case that is not an everyday one, unless the long suite runs and the case is due.
func skipUnlessSelected(t *testing.T, everyday bool, index int) {
	t.Helper()
	if os.Getenv("LAB_PLAYGROUND") != "" {
		rotation.SkipUnlessDue(t, index, rotation.Cycle)
	} else if !everyday || testing.Short() {
		t.Skip("make test-designs runs this case")
	}
}

func (s *session) enter(line string) string {
	s.t.Helper()
	text, _, err := s.Command(s.t.Context(), line)
	if err != nil {
		s.t.Fatalf("%s: %v", line, err)
	}
	return text
}

// actAt opens a run at a time, sends a request and injects a fault. It checks the past and the replay of the new run.
func actAt(t *testing.T, lab labs.Lab, saved *labs.Run, at time.Duration, fault string) *labs.Run {
	t.Helper()
	s := startPlayground(t, lab, saved.Again(), Start{Saved: saved, At: at})
	if in := s.press(); in.Time != at || saved.Failed() && len(in.Violations)+len(s.hand.State().Broken) == 0 {
		t.Errorf("it opened at %s instead of %s, with the violations %v", in.Time, at, in.Violations)
	}
	node := string(saved.Topology.IDs()[0])
	s.press("request "+node+": "+lab.Help.ManualRequests[0], "step 100ms", "heal all")
	s.enter(fault)
	s.press("step 3", "end")
	run := s.judged()
	wantSamePast(t, saved, run, at)
	for _, action := range []string{"manual:request", fault} {
		acted := func(w history.Window) bool {
			return w.Kind+":"+w.Form == action && w.Took && (w.Start-at).Abs() < 101*time.Millisecond
		}
		if !slices.ContainsFunc(run.History.Windows, acted) {
			t.Errorf("no action %q took effect at %s", action, at)
		}
	}
	return run
}

func wantNoFailure(t *testing.T, run *labs.Run, allowDoubt bool) {
	t.Helper()
	for _, j := range run.Judged {
		if j.Verdict == history.Fail || j.Doubt && !allowDoubt {
			t.Errorf("%s is %s: %s", j.ID, j.Verdict, j.Reason)
		}
	}
	if run.Reason != "" && (strings.Contains(run.Reason, ";") || !strings.Contains(run.Reason, "only safety is judged")) {
		t.Errorf("the correct design has the verdict %s: %s", run.Verdict, run.Reason)
	}
}

func TestActionAtFailureOfEveryKnownBug(t *testing.T) {
	for _, lab := range mainDesigns() {
		for i, bug := range lab.System.Bugs {
			t.Run(lab.Name+"/"+bug.Name, func(t *testing.T) {
				everyday := []string{"lease-on-wall-clock", "cursor-goes-back", "balance-from-replica", "reformat-rejoins-as-voter"}
				skipUnlessSelected(t, slices.Contains(everyday, bug.Name), i)
				t.Parallel()
				var saved *labs.Run
				fails := func(seed string) bool {
					faults := strings.FieldsFunc(bug.Nemesis, func(r rune) bool { return r == ',' })
					saved = savedRun(t, lab, labs.Options{Seed: must(strconv.ParseUint(seed, 10, 64)), Bug: bug.Name, Nemesis: faults})
					return saved.Verdict == history.Fail
				}
				search := func() (string, bool) { // only the design's own test may store a seed
					for seed := 1; seed <= bug.Seeds && !fails(strconv.Itoa(seed)); seed++ {
					}
					return "", false
				}
				conviction.Find(t, "../../designs/"+strings.ReplaceAll(lab.Name, "-", "")+"/testdata/convictions.txt", bug.Name, fails, search)
				if saved.Verdict != history.Fail {
					t.Fatal("no seed shows the bug")
				}
				actAt(t, lab, saved, saved.FailedAt(), "kill:all")
			})
		}
	}
}

func TestCorrectDesignToleratesActionsInEveryPhase(t *testing.T) {
	for d, lab := range mainDesigns() {
		for i, name := range []string{"start", "warm-up", "heal", "recovery", "late-recovery", "final-reads", "end"} {
			t.Run(lab.Name+"/"+name, func(t *testing.T) {
				skipUnlessSelected(t, i%3 == d, 3*i+d)
				o := labs.Options{Seed: rotation.FirstSeed(1), Time: 4 * time.Second, Nemesis: []string{"kill"}}
				saved := savedRun(t, lab, o)
				h := saved.History
				final := h.Ops[slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.Phase == history.Final })].Call
				at := []time.Duration{0, 3 * time.Second, h.Healed, h.Healed + 5*time.Second, final - time.Second, final + 1, h.End}[i]
				wantNoFailure(t, actAt(t, lab, saved, at, "partition:region"), at > final)
			})
		}
	}
}

func TestEveryRequestOfTheProtocolGetsAReply(t *testing.T) {
	for i, lab := range mainDesigns() {
		t.Run(lab.Name, func(t *testing.T) {
			skipUnlessSelected(t, true, i)
			s := startPlayground(t, lab, labs.Options{Seed: 1, Calm: 15 * time.Second}, Start{Idle: true})
			ids := must(lab.Topology(0)).IDs()
			send := fmt.Sprintf("request %s ", ids[0])
			listed := s.enter("request")
			for line := range strings.Lines(listed) {
				if len(line) > 81 {
					t.Errorf("the line %q is too long", line)
				}
			}
			examples := strings.Split(strings.ReplaceAll(strings.TrimSpace(listed), "\n ", " "), "\n")
			if len(examples) != len(lab.Help.ManualRequests)+1+len(lab.Protocol) {
				t.Errorf("the examples are %q", examples)
			}
			for _, example := range examples {
				replies := func(id nodes.ID) bool { return s.enter(fmt.Sprintf("request %s %s", id, example))[0] == '{' }
				if !slices.ContainsFunc(ids, replies) {
					t.Errorf("no node replies to %s", example)
				}
				kind, _, _ := strings.Cut(example, ",")
				for _, edited := range []string{kind + "}", strings.NewReplacer(`"A`, `"# Z`, `"EU`, `"`).Replace(example)} {
					_, _, _ = s.Command(t.Context(), send+edited) // lab or the node may reject it, but neither may crash
				}
			}
			for _, invalid := range []string{`{`, `{"type":"init"}`, `{"type":[]}`, `{"type":"lead","node":1}`} {
				if _, _, err := s.Command(t.Context(), send+invalid); err == nil {
					t.Errorf("%s was accepted", invalid)
				}
			}
			s.End()
			wantNoFailure(t, s.judged(), true)
		})
	}
}

func TestBugSwitchesBothWaysAndViolationSurvivesLaterActions(t *testing.T) {
	s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: 1, Calm: time.Second}, Start{Idle: true})
	s.press("go 3", "isolate a3", "request a1: append A1/l0", "step", "request a3: read A1/l0", "step 2")
	for _, bug := range []string{"read-local-no-quorum", "none", "read-local-no-quorum"} {
		s.enter("bug " + bug)
		state := s.hand.State()
		if read := state.Inside.Operations[0]; (read.Outcome == history.OK) == (bug == "none") || state.LastBug == "" {
			t.Errorf("with the bug %s, the isolated node replies %s; the last bug is %q", bug, read.Reply, state.LastBug)
		}
	}
	s.enter(`request a1 {"type":"fence","range":"A1"}`)
	s.End()
	run := s.judged()
	if run.Verdict != history.Fail {
		t.Fatalf("%s: %s", run.Verdict, run.Reason)
	}
	small := must(labs.Minimize(t.Context(), s.lab, run, run.Earliest(), simulated, 20, 0, func(*labs.Run, bool) {}))
	fixed := startPlayground(t, s.lab, small.Again(), Start{Saved: small, At: small.FailedAt()})
	fixed.press("bug none", "end")
	if run := fixed.judged(); run.Verdict != history.Pass {
		t.Errorf("without the bug, the shrunk run is %s: %s", run.Verdict, run.Reason)
	}
	for _, at := range []time.Duration{small.FailedAt(), small.History.End} {
		if run := actAt(t, s.lab, small, at, "kill:one"); run.Verdict != history.Fail {
			t.Errorf("the shrunk run, continued at %s, is %s: %s", at, run.Verdict, run.Reason)
		}
	}
}

func TestActionInThinnedOutageKeepsThePastAndReplays(t *testing.T) {
	lab := register.Lab()
	lab.Help.ManualRequests = []string{labs.AnyRequest}
	saved := savedRun(t, lab, labs.Options{Seed: 1, Time: 40 * time.Second, Plan: nemesis.Schedule{
		{Kind: "pause", For: 40 * time.Second, Nodes: []nodes.ID{"n3"}, Thin: true},
		{Kind: "pause", At: 20 * time.Second, For: time.Second, Nodes: []nodes.ID{"n2"}},
	}})
	for _, second := range []time.Duration{10, 19, 39} {
		actAt(t, lab, saved, saved.History.Windows[0].Start+second*time.Second, "kill:all")
	}
}

func TestHealedFaultThatWaitsForAStepReplays(t *testing.T) {
	lab := multimaster.Lab()
	for name, c := range map[string]struct {
		step   nemesis.Step
		healed time.Duration // since the injection
	}{
		"after the injection": {nemesis.Step{Name: nemesis.AnyStep, After: time.Second}, time.Second},
		"after the step":      {nemesis.Step{Name: nemesis.AnyStep, After: 2 * time.Second}, -time.Second},
		"before the step":     {nemesis.Step{Name: nemesis.AnyStep, Nth: 12}, -time.Microsecond},
	} {
		t.Run(name, func(t *testing.T) {
			saved := savedRun(t, lab, labs.Options{Seed: 1, Time: 8 * time.Second, Plan: nemesis.Schedule{
				{Kind: "pause", For: 4 * time.Second, Nodes: []nodes.ID{"a1"}, Step: &c.step},
			}})
			at := saved.History.Windows[0].Start + c.healed
			s := startPlayground(t, lab, saved.Again(), Start{Saved: saved, At: at})
			now := s.press("heal all", "step 3").Time
			s.press(fmt.Sprint("go ", now.Seconds()-0.1), "end") // going back replays the schedule
			for _, w := range s.judged().History.Windows {
				if w.Took && w.End > at+time.Millisecond {
					t.Errorf("the pause was healed at %s, but lasted from %s to %s", at, w.Start, w.End)
				}
			}
		})
	}
}

func TestFoldedJSONKeepsItsStrings(t *testing.T) {
	text := `"` + strings.Repeat(`a,\",`, 10) + `"`
	if got := foldJSON("[" + text + "," + text + ",1]"); got != "["+text+",\n "+text+",1]\n" {
		t.Errorf("got %s", got)
	}
}
