package training

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/designs/training"
	"faultlab/nodes/designs/training/model"
	"faultlab/nodes/replicated"
)

// A story builds a history step by step. Each training step takes 100 ms.
type story struct {
	history.History
	o   *oracle
	now time.Duration
	g   training.Formed

	unsaved bool // no checkpoint completes
	urgent  bool // new generations belong to j2, a job of higher priority
}

var asked = training.Submit{ID: "c1/1", Steps: 1000, Seed: 5, Exchange: "ring"}

func newStory(o *oracle) *story {
	s := &story{o: o}
	t, _ := topology(0)
	for _, m := range t.Members {
		s.Members = append(s.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	s.emit("kx", training.Queued{Job: "j1"})
	return s
}

func (s *story) emit(node string, event any) {
	s.Events = append(s.Events, history.Event{At: s.now, Node: node, Event: event})
}

// form starts a generation with the given number of workers. from is the step of the checkpoint that it loads.
func (s *story) form(from, workers int) *story {
	hosts := make([]nodes.ID, training.Ranks)
	for rank := range hosts {
		hosts[rank] = nodes.ID([]string{"x1", "x2", "x3", "x4", "y1", "y2", "y3", "y4", "z1", "z2", "z3", "z4"}[rank%workers])
	}
	s.g = training.Formed{Generation: s.g.Generation + 1, Job: "j1", Task: asked, From: from, Hosts: hosts, Lost: from > 0}
	if s.urgent {
		s.g.Job, s.g.Task.Priority = "j2", 9
	}
	s.emit("kx", s.g)
	s.emit("ky", s.g)
	for rank := range training.Ranks {
		s.emit(string(hosts[rank]), training.Loaded{Generation: s.g.Generation, Step: from, Rank: rank, Sum: s.o.after(asked, from).parts[model.Of(rank)]})
	}
	return s
}

// planned is like form, but the generation is a planned change: no worker has failed.
func (s *story) planned(from, workers int) *story {
	first := len(s.Events)
	s.form(from, workers).g.Lost = false
	s.Events[first].Event, s.Events[first+1].Event = s.g, s.g
	return s
}

// do makes all ranks complete the given range of steps. Unless s.unsaved is set, every tenth step gets a checkpoint.
func (s *story) do(from, to int) *story {
	for step := from; step <= to; step++ {
		s.now += 100 * time.Millisecond
		for rank, host := range s.g.Hosts {
			e := training.Stepped{Generation: s.g.Generation, Step: step, Rank: rank, Sum: s.o.after(asked, step).parts[model.Of(rank)], Oldest: s.g.Generation, Held: 1000}
			if model.Of(rank) == 0 {
				for k := range model.PerStep / training.Slots {
					e.Samples = append(e.Samples, model.Sample(asked.Seed, step, rank/model.Parts*model.PerStep/training.Slots+k))
				}
			}
			s.emit(string(host), e)
		}
		if step%10 == 0 && !s.unsaved {
			s.emit("kx", training.Kept{Generation: s.g.Generation, Job: s.g.Job, Step: step})
		}
	}
	return s
}

// last applies change to the last event of type E.
func last[E any](s *story, change func(*E)) *story {
	for i := len(s.Events) - 1; i >= 0; i-- {
		if e, is := s.Events[i].Event.(E); is {
			change(&e)
			s.Events[i].Event = e
			return s
		}
	}
	panic("there is no such event")
}

// gone records a fault that kills the nodes now, and lasts for the given duration.
func (s *story) gone(long time.Duration, ids ...string) *story {
	s.Windows = append(s.Windows, history.Window{Kind: "kill", Start: s.now, End: s.now + long, Nodes: ids, Down: ids, Took: true})
	return s
}

func (s *story) wait(long time.Duration) *story {
	s.now += long
	return s
}

func (s *story) tell(in, out any) *story {
	s.Ops = append(s.Ops, history.Op{Index: len(s.Ops), Client: "c1", Node: "sx", Region: "X", In: in, Out: out, Call: s.now, Return: s.now + 1, Outcome: history.OK, Phase: history.Safety})
	s.now += time.Millisecond
	return s
}

func TestAFailureGivesMoreTimeOnlyAfterAnAttemptToResume(t *testing.T) {
	o := &oracle{jobs: map[task]*process{}}
	for _, reformed := range []bool{true, false} {
		s := newStory(o).form(0, 12).do(1, 60).gone(time.Second, "z4").wait(2 * time.Second)
		if reformed {
			s.form(60, 11)
		}
		s.wait(time.Second).gone(time.Second, "z3").wait(3*time.Second).form(60, 10).do(61, 62)
		s.End = s.now
		if r := littleRedone(factsOf(nodes.Topology{})(&s.History)); (r.Verdict == history.Pass) != reformed {
			t.Errorf("with a generation between the failures (%t): %s: %s", reformed, r.Verdict, r.Reason)
		}
	}
}

func TestAStoreIsCutOffWhicheverSideAPartitionNames(t *testing.T) {
	members, partition := newStory(nil).Members, history.Window{Kind: "partition", Nodes: []string{"kx", "ky", "sy", "sz"}}
	for _, from := range partition.Nodes {
		partition.Cuts = append(partition.Cuts, history.Link{From: from, To: "sx"}, history.Link{From: from, To: "kz"})
	}
	for id, want := range map[string]bool{"sx": true, "sy": false, "sz": false} {
		if got := isCutOff(members, id, []history.Window{partition}); got != want {
			t.Errorf("%s: cut off is %t, want %t", id, got, want)
		}
	}
}

// Steps are lost when a job is interrupted, so the faults of that time decide the verdict, not those of its resumption.
func TestLostStepsAreJudgedWhenTheJobIsInterrupted(t *testing.T) {
	o := &oracle{jobs: map[task]*process{}}
	// preempted makes j2 interrupt j1 after step 16, with a checkpoint at step 10. j1 resumes 10 s later.
	preempted := func(downAtInterruption, downAtResumption []string) *story {
		s := newStory(o).form(0, 12).do(1, 16).gone(time.Second, downAtInterruption...)
		s.urgent = true
		s.form(0, 12).wait(10*time.Second).gone(time.Second, downAtResumption...).urgent = false
		return s.planned(10, 12)
	}
	// outage discards 26 steps of j1 while two stores are down. j1 resumes when j2, with no unsaved step, loses a worker.
	outage := newStory(o).form(0, 12).do(1, 10).gone(5*time.Second, "sx", "sy")
	outage.unsaved, outage.urgent = true, true
	outage.do(11, 36).form(0, 12).unsaved = false
	outage.do(1, 90).gone(time.Second, "x1").urgent = false
	outage.form(10, 8)
	for _, c := range []struct {
		name  string
		check func(*facts) history.Result
		story *story
		want  history.Verdict
	}{
		{"coordinator down at the interruption", endsForAReason, preempted([]string{"kx"}, nil), history.Pass},
		{"coordinator down at the resumption", endsForAReason, preempted(nil, []string{"kx"}), history.Fail},
		{"stores down at the interruption", littleRedone, outage, history.Pass},
	} {
		c.story.End = c.story.now
		if r := c.check(factsOf(nodes.Topology{})(&c.story.History)); r.Verdict != c.want {
			t.Errorf("%s: got verdict %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
		}
	}
}

func TestWorkerCrashJustifiesOnlyTheEndOfItsOwnGeneration(t *testing.T) {
	o := &oracle{jobs: map[task]*process{}}
	replacedLate := func(crashed string) *story {
		s := newStory(o).form(0, 8).do(1, 10).planned(10, 8).gone(time.Second, crashed)
		return s.gone(5*time.Second, "kx", "ky", "kz").wait(7*time.Second).form(10, 8)
	}
	for name, c := range map[string]struct {
		story *story
		want  history.Verdict
	}{
		"a worker of the generation":        {replacedLate("x1"), history.Pass},
		"an idle worker":                    {replacedLate("z4"), history.Fail},
		"a worker of an earlier generation": {replacedLate("x1").do(11, 20).form(20, 8), history.Fail},
	} {
		c.story.End = c.story.now
		if r := endsForAReason(factsOf(nodes.Topology{})(&c.story.History)); r.Verdict != c.want {
			t.Errorf("%s: got verdict %v, want %v: %s", name, r.Verdict, c.want, r.Reason)
		}
	}
}

// Each guarantee passes a short, correct history, and fails the same history with one violation added.
func TestEachGuaranteePassesHistoryAndFailsItsMutation(t *testing.T) {
	o := &oracle{jobs: map[task]*process{}}
	top, _ := topology(0)
	all := guarantees(top, o)
	twice := func(s *story) *story { // two worker failures, each of which repeats three steps
		s.form(0, 12).do(1, 93).gone(2*time.Second, "x1").wait(2*time.Second).form(90, 8).do(91, 133).gone(time.Second, "x1")
		return s.wait(2*time.Second).form(130, 4).do(131, 180)
	}
	reads := func(s *story) *story {
		s.Events = nil
		s.tell(asked, training.Accepted{Job: "j1"})
		for range 50 {
			s.tell(training.Weights{Job: "j1"}, training.Summed{Step: 170, Sum: o.after(asked, 170).all})
		}
		return s
	}
	polled := func(s *story, from, to, each int) *story { // polls the status; each is the steps per poll
		s.tell(asked, training.Accepted{Job: "j1"})
		for i := range to - from {
			s.wait(200*time.Millisecond).tell(training.Status{Job: "j1"},
				training.At{Step: from + i*each, Generation: 1, Workers: 12})
		}
		return s
	}
	coordinators, stores := []string{"kx", "ky", "kz"}, []string{"sx", "sy", "sz"}
	without := func(ids []string) func(*story) *story { // the nodes are down: steps continue, but no checkpoint completes
		return func(s *story) *story {
			s.form(0, 12).do(1, 89).gone(8*time.Second, ids...).unsaved = true
			s.do(90, 169).unsaved = false
			return s
		}
	}
	for _, c := range []struct {
		id           string
		right, wrong func(*story) *story // wrong continues the story of right; either may be nil
	}{
		{id: "G22", right: twice, wrong: func(s *story) *story { return last(s, func(e *training.Stepped) { e.Sum++ }) }},
		{id: "G2", right: twice, wrong: func(s *story) *story {
			for i := range s.Events {
				if e, is := s.Events[i].Event.(training.Stepped); is && e.Step == 100 && e.Rank == 0 {
					e.Samples = slices.Clone(e.Samples)
					e.Samples[1] = e.Samples[0]
					s.Events[i].Event = e
				}
			}
			return s
		}},
		{id: "G3", right: twice, wrong: func(s *story) *story { return last(s, func(e *training.Loaded) { e.Sum++ }) }},
		{id: "G3", right: twice, wrong: func(s *story) *story { return last(s, func(e *training.Kept) { e.Sums = []uint64{1} }) }},
		{id: "G1", right: reads, wrong: func(s *story) *story {
			return s.tell(training.Next{Job: "j1", Text: "queen l"}, training.Letter{Step: 170, Letter: "q"})
		}},
		{id: "G23", right: nil, wrong: func(s *story) *story {
			return twice(s).wait(time.Second).tell(training.Status{Job: "j1"}, training.At{Step: 180, Saved: 170})
		}},
		{id: "G1", right: reads, wrong: func(s *story) *story {
			return s.tell(training.Weights{Job: "j1"}, training.Summed{Step: 170, Sum: o.after(asked, 171).all})
		}},
		{id: "G4", right: func(s *story) *story { return last(twice(s), func(e *training.Stepped) { e.Late = 1 }) },
			wrong: func(s *story) *story { return last(s, func(e *training.Stepped) { e.Oldest-- }) }},
		{id: "G5", right: twice, wrong: func(s *story) *story { return s.wait(6*time.Second).do(181, 181) }},
		{id: "G5", right: twice, wrong: func(s *story) *story { return s.gone(time.Second, "x1").wait(2*time.Second).form(150, 4).do(151, 152) }},
		{id: "G6", right: twice, wrong: func(s *story) *story { return last(s, func(e *training.Stepped) { e.Held = 2200 }) }},
		{id: "G7", right: func(s *story) *story { return s.tell(training.Weights{Job: "j1"}, training.Summed{Step: 200, Loss: 1}) },
			wrong: func(s *story) *story {
				return s.tell(training.Weights{Job: "j1"}, training.Summed{Step: 210, Loss: 2.9})
			}},
		{id: "G8", right: func(s *story) *story {
			s.form(0, 12).do(1, 60).emit("kx", training.Queued{Job: "j2", Priority: 9})
			s.do(61, 70).urgent = true
			s.form(0, 12).do(1, 9).urgent = false
			return s
		}, wrong: func(s *story) *story { return s.form(70, 12).do(71, 180) }},
		{id: "G9", right: func(s *story) *story { return polled(s, 1, 30, 1) }, wrong: func(s *story) *story {
			return s.tell(training.Status{Job: "j1"}, training.At{Step: 20, Saved: 20}).tell(training.Status{Job: "j1"},
				training.At{})
		}},
		{id: "G9", right: nil, wrong: func(s *story) *story {
			return polled(s, 1, 2, 1).tell(training.Status{Job: "j1"}, replicated.Refused{Why: training.NoJob})
		}},
		{id: "G9", right: nil, wrong: func(s *story) *story {
			return polled(s, 1, 2, 1).tell(training.Submit{ID: "c2/1"}, training.Accepted{Job: "j1"})
		}},
		{id: "G16", right: twice, wrong: func(s *story) *story { return last(s, func(e *training.Stepped) { e.Sent = 1e6 }) }},
		{id: "G24", right: func(s *story) *story { return s.form(0, 12).do(1, 80) }, wrong: func(s *story) *story { return s.form(80, 8).do(81, 160) }},
		{id: "G23", right: func(s *story) *story {
			twice(s).tell(asked, training.Accepted{Job: "j1"})
			for range 20 {
				s.tell(training.Status{Job: "j1"}, training.At{Step: 180, Saved: 180, Generation: 3, Workers: 4})
			}
			return s
		}, wrong: func(s *story) *story {
			return s.tell(training.Status{Job: "j1"}, training.At{Step: 181, Saved: 180, Generation: 3, Workers: 4})
		}},
		{id: "G23", right: nil, wrong: func(s *story) *story {
			return s.form(0, 12).do(1, 9).tell(training.Status{Job: "j2"}, training.At{Step: 9, Generation: 1, Workers: 12})
		}},
		{id: "G10", right: func(s *story) *story {
			s.emit("kx", training.Resized{Workers: 4})
			return s.wait(2*time.Second).form(0, 4)
		}, wrong: func(s *story) *story { return s.form(0, 6) }},
		{id: "G23", right: nil, wrong: func(s *story) *story {
			return s.form(0, 12).do(1, 9).tell(training.Submit{ID: "c2/1"}, training.Accepted{Job: "j1"})
		}},
		{id: "G11", right: func(s *story) *story {
			twice(s)
			for range 50 {
				s.tell(training.Status{Job: "j1"}, training.At{Step: 180, Saved: 180, Generation: 3, Workers: 4, Loss: 1})
			}
			return s
		}, wrong: func(s *story) *story {
			return s.tell(training.Status{Job: "j1"}, training.At{Step: 150, Saved: 150, Generation: 3, Workers: 4, Loss: 1})
		}},
		{id: "G11", right: nil, wrong: func(s *story) *story {
			return twice(s).tell(training.Next{Job: "j1"}, replicated.NotNow{Why: "there is no checkpoint of this job"})
		}},
		{id: "G12", right: func(s *story) *story {
			s.form(0, 12).do(1, 12).tell(training.Save{}, replicated.Done{}).do(13, 16)
			s.emit("kx", training.Kept{Generation: 1, Job: "j1", Step: 16})
			return s.do(17, 62)
		}, wrong: func(s *story) *story { return s.tell(training.Save{}, replicated.Done{}).do(63, 109) }},
		{id: "G13", right: twice, wrong: func(s *story) *story { return s.wait(5*time.Second).form(180, 4) }},
		{id: "G13", right: nil, wrong: func(s *story) *story {
			return s.form(0, 12).do(1, 57).planned(50, 4)
		}},
		{id: "G21", right: func(s *story) *story {
			for range 10 {
				s.tell(training.Resize{Workers: 3}, replicated.Refused{}).tell(training.Fit{Parameters: 1e12, MemoryGB: 80}, training.Layout{Tensor: 8, Pipeline: 16, Data: 8})
			}
			return s
		}, wrong: func(s *story) *story {
			return s.tell(training.Fit{Parameters: 1e10, MemoryGB: 80}, training.Layout{Tensor: 1, Pipeline: 2, Data: 4})
		}},
		{id: "G14", right: nil, wrong: func(s *story) *story { return s.tell(training.Resize{Workers: 4}, replicated.Refused{}) }},
		{id: "G25", right: without(coordinators), wrong: func(s *story) *story { return s.wait(6*time.Second).gone(8*time.Second, coordinators...).do(170, 210) }},
		{id: "A2", right: without(coordinators), wrong: func(s *story) *story {
			return s.wait(6*time.Second).gone(8*time.Second, coordinators...).wait(3 * time.Second)
		}},
		{id: "A3", right: func(s *story) *story { return polled(s.gone(9*time.Second, stores...), 1, 20, 1) },
			wrong: func(s *story) *story { return polled(s, 20, 40, 0) }},
		{id: "R1", right: nil, wrong: func(s *story) *story { return polled(s.wait(10*time.Second), 1, 20, 0) }},
		{id: "G25", right: without(stores), wrong: func(s *story) *story { return s.wait(6*time.Second).gone(8*time.Second, stores...).do(170, 210) }},
		{id: "R2", right: nil, wrong: func(s *story) *story {
			s.form(0, 12).do(1, 20)
			for range 60 {
				s.wait(300*time.Millisecond).tell(training.Next{Job: "j1"}, training.Letter{Letter: "t"})
				s.Ops[len(s.Ops)-1].Phase = history.Recovery
			}
			s.Healed = 2 * time.Second
			return s
		}},
	} {
		g := all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == c.id })]
		s := newStory(o)
		if c.right != nil {
			s = c.right(s)
			s.End = s.now
			if r := g.Checker.Check(&s.History); r.Verdict != history.Pass {
				t.Errorf("%s on a correct history: got verdict %v (%s), want pass", c.id, r.Verdict, r.Reason)
			}
		}
		if c.wrong != nil {
			again := *c.wrong(s)
			again.End = again.now
			r := g.Checker.Check(&again.History)
			if t.Logf("%s: %s", c.id, r.Reason); r.Verdict != history.Fail {
				t.Errorf("%s on a history with a violation: got verdict %v (%s), want fail", c.id, r.Verdict, r.Reason)
			}
		}
	}
}

func TestACompressedRingIsJudgedByItsMeanTraffic(t *testing.T) {
	type stretch struct{ steps, bytes int } // a generation, and its bytes per step
	for _, c := range []struct {
		name, exchange string
		generations    []stretch
		want           history.Verdict
	}{
		{"one heavy step between failures", "ring", []stretch{{100, 2100}, {1, 2410}, {30, 2100}}, history.Pass},
		{"the same with parameter servers", "servers", []stretch{{100, 1500}, {1, 2410}}, history.Fail},
		{"one step above the worst case", "ring", []stretch{{100, 2100}, {1, 4801}}, history.Fail},
		{"a heavy generation", "ring", []stretch{{100, 2100}, {20, 2410}}, history.Fail},
		{"heavy short generations", "ring", []stretch{{100, 2100}, {10, 2410}, {10, 2410}}, history.Fail},
	} {
		f := &facts{}
		for _, s := range c.generations {
			task := training.Submit{Exchange: c.exchange, Compress: true}
			f.generations = append(f.generations, &generation{
				Job: "j1", Task: task, done: make([]time.Duration, s.steps),
				steps: []training.Stepped{{Sent: s.steps * s.bytes}},
			})
		}
		if r := light(f); r.Verdict != c.want {
			t.Errorf("%s: got verdict %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
		}
	}
}
