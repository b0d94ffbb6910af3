package serve

import (
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/testdata/register"
)

// A session is a playground under test.
type session struct {
	*Console
	t    testing.TB
	lab  labs.Lab
	runs chan *labs.Run
	said chan string
}

func startPlayground(t testing.TB, lab labs.Lab, o labs.Options, start Start) *session {
	o.On, o.Start = simulator, simulated
	ready := make(chan struct{})
	s := &session{t: t, lab: lab, runs: make(chan *labs.Run, 1), said: make(chan string, 10)}
	s.Console = NewConsole(ConsoleOptions{
		Token: "secret", Lab: lab, Run: o, Start: start,
		Ready: func() { close(ready) }, Say: func(line string) { s.said <- line },
	})
	go func() {
		defer close(s.runs)
		run, err := s.Do(t.Context())
		if err != nil && t.Context().Err() == nil {
			t.Error(err)
		}
		s.runs <- run
	}()
	t.Cleanup(func() { <-s.hand.gone })
	select {
	case <-ready:
	case <-s.hand.gone:
		t.Fatal("the playground did not start")
	}
	return s
}

// try presses a button. Its text may end with the request to type, as in "request a1: read A1/l0".
func (s *session) try(button string) error {
	button, request, _ := strings.Cut(button, ": ")
	o, err := s.hand.parseOrder(strings.Fields(button), url.Values{"request": {request}}, nil)
	if err != nil {
		return err
	}
	return s.hand.send(s.t.Context(), o)
}

func (s *session) press(buttons ...string) *inside {
	s.t.Helper()
	for _, button := range buttons {
		if err := s.try(button); err != nil {
			s.t.Fatalf("%s: %v", button, err)
		}
	}
	return s.hand.State().Inside
}

// judged returns the run after it has ended, and checks that its replay has the same history.
func (s *session) judged() *labs.Run {
	s.t.Helper()
	run := <-s.runs
	o := run.Again()
	o.Start = simulated
	again, err := labs.Do(s.t.Context(), s.lab, o)
	if err != nil {
		s.t.Fatal(err)
	}
	if !reflect.DeepEqual(run.History.Ops, again.History.Ops) || run.Verdict != again.Verdict {
		s.t.Errorf("the replay of %v differs", run.Schedule)
	}
	return run
}

func TestHeldMessageArrivesOnReleaseAndDroppedMessageNever(t *testing.T) {
	s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: 1}, Start{Idle: true, Key: "A1/l0"})
	in := s.press("request a1: append A1/l0", "hold clients a1 1", "step 100ms")
	if in.Operations[0].Out != nil {
		t.Fatalf("the held request got the reply %s", in.Operations[0].Reply)
	}
	in = s.press("heal 3", "next")
	if step := in.Steps[0]; !strings.Contains(step.Text, "a1 receives from client") || !strings.Contains(strings.Join(step.Lines, ""), "log.storage") {
		t.Fatalf("the step after the release is %+v", step)
	}
	in = s.press("step 100ms", "request a1: read A1/l0", "drop clients a1 1", "step", "step")
	if read, write := in.Operations[0], in.Operations[1]; read.Outcome != history.Unknown || write.Outcome != history.OK {
		t.Errorf("the dropped read is %s, and the released append is %s", read.Outcome, write.Outcome)
	}
	if r := in.Replicas[0]; in.Group != "A1" || r.Term == 0 || strings.Join(r.Values, "") != "[1]" {
		t.Errorf("group %s, replica %+v", in.Group, r)
	}
	for _, wrong := range []string{"drop a1 a2 9", "request a1: dance", "request a1: read Z9/l0", "request x9: any", "go soon"} {
		if s.try(wrong) == nil {
			t.Errorf("%s was accepted", wrong)
		}
	}
	s.press("end")
	if run := s.judged(); run.Verdict != history.Pass {
		t.Errorf("%s: %s", run.Verdict, run.Reason)
	}
}

func TestGoingBackKeepsTheFutureUntilAnAction(t *testing.T) {
	s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: 2}, Start{})
	first := s.press("kill a1", "step", "heal 1", "kill b1", "step")
	again := s.press("go 5.5", fmt.Sprint("go ", first.Time))
	if !reflect.DeepEqual(first.Operations, again.Operations) || !reflect.DeepEqual(first.Replicas, again.Replicas) {
		t.Errorf("the moment differs after going back and forth")
	}
	s.press("go 5.5")
	if s.try("kill x9") == nil || len(s.hand.State().Faults) != 2 {
		t.Errorf("after a rejected action, the faults are %v", s.hand.State().Faults)
	}
	s.press("pause c1", "step", "step", "end")
	all := s.judged().Schedule
	if len(all) != 2 || all[0].Nodes[0] != "a1" || all[0].For < 2*time.Second || all[1].Kind != "pause" {
		t.Errorf("the schedule is %v", all)
	}
}

func savedRun(t *testing.T, lab labs.Lab, o labs.Options) *labs.Run {
	t.Helper()
	o.Start = simulated
	return must(labs.Do(t.Context(), lab, o))
}

func wantSamePast(t *testing.T, saved, run *labs.Run, until time.Duration) {
	t.Helper()
	for i, op := range saved.History.Ops {
		if op.Return >= until {
			continue
		}
		again := run.History.Ops[i]
		for _, x := range []*history.Op{&op, &again} {
			if x.Late != nil && x.Late.At >= until {
				x.Late = nil
			}
		}
		if !reflect.DeepEqual(op, again) {
			t.Fatalf("operation %d before the new fault has changed", i)
		}
	}
}

func TestSavedRunOpensAtItsFailureAndContinuesDifferently(t *testing.T) {
	lab := multimaster.Lab()
	saved := savedRun(t, lab, labs.Options{Seed: 1, Time: 8 * time.Second, Bug: "read-local-no-quorum", Nemesis: []string{"kill"}})
	s := startPlayground(t, lab, saved.Again(), Start{Saved: saved, At: saved.FailedAt()})
	if in := s.press(); in.Time != saved.FailedAt() || len(in.Violations) == 0 {
		t.Errorf("it opened at %s with %v, and failed at %s", in.Time, in.Violations, saved.FailedAt())
	}
	s.press("go 1000", "next", "go 7", "isolate b1", "step 20", "end")
	run := s.judged()
	wantSamePast(t, saved, run, 7*time.Second)
	if last := run.Schedule[len(run.Schedule)-1]; last.Kind != "partition" || run.Options.Time < 20*time.Second {
		t.Errorf("%s of %v", run.Options.Time, run.Schedule)
	}
}

func TestSavedRunKeepsItsPastAndTheActionsOfThePerson(t *testing.T) {
	lab := register.Lab()
	for _, faults := range []string{"adversary", "steps"} {
		for seed := range uint64(2) {
			saved := savedRun(t, lab, labs.Options{Seed: seed, Time: 20 * time.Second, Nemesis: []string{faults}})
			s := startPlayground(t, lab, saved.Again(), Start{Saved: saved, At: 17 * time.Second})
			s.press("heal all", "pause n1", "step 2", "go 18", "isolate n2", "step", "end")
			run := s.judged()
			wantSamePast(t, saved, run, 17*time.Second)
			if last := run.Schedule[len(run.Schedule)-1]; last.Kind != "partition" || run.Verdict != history.Pass {
				t.Errorf("%s, seed %d: %s %s with %v", faults, seed, run.Verdict, run.Reason, run.Schedule)
			}
		}
	}
}

func TestSavedRunThatIsOnlyLookedAtIsReturnedUnchanged(t *testing.T) {
	lab := register.Lab()
	saved := savedRun(t, lab, labs.Options{Seed: 1, Time: 5 * time.Second, Nemesis: []string{"kill"}})
	o := saved.Again()
	o.Seed, o.Calm = 2, time.Second // as after a change of the design, the replay differs and ends earlier
	s := startPlayground(t, lab, o, Start{Saved: saved, At: saved.History.End})
	if in := s.press("step"); in.Time >= saved.History.End || len(s.said) != 1 {
		t.Errorf("it shows %s of %s, after %d notes", in.Time, saved.History.End, len(s.said))
	}
	steps := s.press("go 3", "next event", "next event", "next event").Steps
	if s.try("kill x9") == nil || len(steps) == 0 || !reflect.DeepEqual(steps, s.press().Steps) {
		t.Errorf("a rejected action left the steps %v of %v", s.press().Steps, steps)
	}
	s.End()
	if <-s.runs != saved {
		t.Error("a new run was made")
	}
}

func TestSleepAdvancesAFrozenPlayground(t *testing.T) {
	s := startPlayground(t, register.Lab(), labs.Options{Seed: 1}, Start{Idle: true})
	for _, line := range []string{"kill:n1", "sleep 90", "heal"} {
		if _, _, err := s.Command(t.Context(), line); err != nil {
			t.Fatal(err)
		}
	}
	s.End()
	if kill := s.judged().Schedule[1]; kill.For.Round(time.Second) != 90*time.Second {
		t.Errorf("the fault is %s", kill)
	}
}

func BenchmarkPlayground(b *testing.B) {
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		for name, buttons := range map[string][]string{
			"step":        {"next"},
			"request":     {"request " + string(must(lab.Topology(0)).IDs()[0]) + ": " + lab.Help.ManualRequests[0], "step"},
			"back-minute": {"go 64.9", "go 65"},
		} {
			b.Run(lab.Name+"/"+name, func(b *testing.B) {
				s := startPlayground(b, lab, labs.Options{Seed: 1}, Start{Idle: name != "back-minute"})
				s.press("go 65")
				for b.Loop() {
					s.press(buttons...)
				}
			})
		}
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
