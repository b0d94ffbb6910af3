package analytics

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/merkle"
	a "faultlab/nodes/designs/analytics"
	"faultlab/nodes/replicated"
)

// A world builds a history for a test. It starts with window 1 of region A, which has 80 people on one page and 10 on
// another.
type world struct {
	*history.History
	chance *rand.Rand
}

func newWorld() world {
	w := world{&history.History{}, rand.New(rand.NewPCG(1, 2))}
	for i := range 16 {
		w.events(fmt.Sprint("b", i), 5*i, 5, visits)
	}
	w.events("rare", 0, 10, rareVisits)
	return w
}

func (w world) add(region, node string, in, out any) {
	outcome := history.OK
	if _, no := out.(replicated.Refused); no {
		outcome = history.Failed
	}
	w.Ops = append(w.Ops, history.Op{Index: len(w.Ops), Region: region, Node: node, In: in, Out: out, Outcome: outcome})
}

// events adds an accepted batch with one event each for n people, numbered from first. A person's bucket is that number
// modulo the number of buckets.
func (w world) events(id string, first, n int, metric string) {
	b := a.Events{ID: id}
	for i := range n {
		b.Events = append(b.Events, a.Event{User: name("A", first+i, false), Metric: metric, Bucket: (first + i) % a.Buckets, Mark: fmt.Sprintf("m:%012x", len(w.Ops)*100+i)})
	}
	w.add("A", "a1", b, a.Taken{Window: 1})
	w.Events = append(w.Events, history.Event{Event: a.Counts{Region: "A", ID: id, Window: 1, Number: len(w.Events) + 1}})
}

// noisy returns counts for people who are spread evenly over the buckets, with noise for ε = 1 from the checker's own
// distribution.
func (w world) noisy(people int) (counts []int) {
	l := laws{}.of(1, 1)
	for range a.Buckets {
		n, rest := -l.reach, w.chance.Float64()
		for _, p := range l.chance {
			if rest -= p; rest < 0 {
				break
			}
			n++
		}
		counts = append(counts, people/a.Buckets+n)
	}
	return counts
}

func ask(id, consumer, metric string) a.Ask {
	return a.Ask{ID: id, Consumer: consumer, Metric: metric, Window: 1, Regions: []string{"A"}, Epsilon: 1}
}

// asks adds n answered queries, ten for each consumer, sent alternately from two regions.
func (w world) asks(n int) {
	for i := range n {
		w.add([]string{"A", "B"}[i%2], "a1", ask(fmt.Sprint("q", i), fmt.Sprint("k", i/10), visits), a.Answer{Counts: w.noisy(80), Left: a.Budget - 1 - i%10})
	}
}

func TestGuaranteesJudgeSmallHistories(t *testing.T) {
	refused := func(why string) replicated.Refused { return replicated.Refused{Why: why} }
	for _, x := range []struct {
		name   string
		judge  func(*facts) history.Result
		holds  func(w world)
		breaks func(w world)
	}{
		{"P1", budgetHolds, func(w world) {
			w.asks(100)
			for i := range 10 {
				w.add("A", "a1", ask(fmt.Sprint("r", i), fmt.Sprint("k", i), visits), refused(a.WhyBudget))
			}
		}, func(w world) { w.add("B", "b1", ask("x", "k3", rareVisits), refused(a.WhyTooFew)) }},
		{"P1 where too much is said to be left", budgetHolds, nil, func(w world) {
			w.add("A", "a1", ask("x", "k", visits), a.Answer{Counts: w.noisy(80), Left: 9})
			w.add("A", "a1", ask("y", "k", visits), a.Answer{Counts: w.noisy(80), Left: 9})
		}},
		{"P2", oneAnswer, func(w world) {
			w.asks(30)
			for _, op := range w.Ops[len(w.Ops)-30:] {
				w.add("B", "a1", op.In, op.Out)
			}
		}, func(w world) { w.add("A", "a1", ask("q3", "k0", visits), refused(a.WhyTooFew)) }},
		{"P2 on dashboards", oneAnswer, func(w world) {
			w.asks(30)
			for _, op := range w.Ops[len(w.Ops)-30:] {
				w.add("B", "a1", op.In, op.Out)
			}
			w.add("B", "a1", a.Dashboard{Consumer: "k0"}, w.shows("q3", w.Ops[17+3].Out.(a.Answer).Counts))
		}, func(w world) {
			w.add("A", "a1", a.Dashboard{Consumer: "k0"}, w.shows("q3", make([]int, a.Buckets)))
		}},
		{"P15", dashboardsConverge, func(w world) {
			w.asks(1)
			w.add("B", "b1", a.Dashboard{Consumer: "k0"}, w.shows("q0", nil))
			w.Ops[len(w.Ops)-1].Call = time.Minute
		}, func(w world) {
			w.add("B", "b1", a.Dashboard{Consumer: "k0"}, a.Answers{})
			w.Ops[len(w.Ops)-1].Call = time.Minute
		}},
		{"P9", refusedWithCause, func(w world) {
			for range 20 {
				w.add("A", "a1", a.Events{ID: invalidPrefix}, refused(a.WhyInvalid))
			}
		}, func(w world) { w.add("A", "a1", a.Events{ID: invalidPrefix}, a.Taken{Window: 1}) }},
		{"P9 where an ID is known", refusedWithCause, nil, func(w world) {
			w.add("A", "a1", ask("x", "k", visits), a.Answer{Counts: w.noisy(80)})
			w.add("A", "a1", ask("x", "k", income), a.Answer{Counts: w.noisy(80)})
		}},
		{"P10", windowsEnd, func(w world) {
			w.ends("A", 10*time.Second, 20200*time.Millisecond, 30500*time.Millisecond, 40600*time.Millisecond)
		}, func(w world) { w.ends("B", 10*time.Second, 14*time.Second) }},
		{"P10 where one is late", windowsEnd, nil, func(w world) { w.ends("A", 10*time.Second, 22*time.Second) }},
		{"P10 where another region has gone on", windowsEnd, nil, func(w world) {
			w.ends("A", 10*time.Second, 20*time.Second)
			w.ends("B", 18*time.Second, 28*time.Second)
		}},
		{"P3", peoplePlusNoise, func(w world) {
			w.events("again", 0, 25, visits) // these people have already been counted
			in := a.Shared{ID: "cheats", Metric: rareIncome}
			for i := range 20 {
				in.Users = append(in.Users, name("A", i, true))
			}
			w.add("A", "a1", in, a.Taken{Window: 1})
			w.Events = append(w.Events, history.Event{Event: a.Counts{Region: "A", ID: "cheats", Window: 1, Number: 99}})
			w.asks(200)
		}, func(w world) {
			counts := w.noisy(80)
			counts[2] += 60
			w.add("A", "a1", ask("x", "k99", visits), a.Answer{Counts: counts})
		}},
		{"P3 without noise", peoplePlusNoise, nil, func(w world) {
			for i := range 100 {
				w.add("A", "a1", ask(fmt.Sprint("x", i), "k99", visits), a.Answer{Counts: slices.Repeat([]int{10}, a.Buckets)})
			}
		}},
		{"P2 where nothing is wrong", oneAnswer, nil, func(w world) { w.add("A", "a1", ask("x", "k99", visits), refused(a.WhyBudget)) }},
		{"P2 where one key is lost", oneAnswer, nil, func(w world) {
			w.Windows = append(w.Windows, history.Window{Kind: "wipe", Nodes: []string{"a1"}, Start: -1})
			w.add("A", "a1", ask("x", "k99", income), refused(a.WhyLost))
		}},
		{"P3 where nothing is wrong", peoplePlusNoise, nil, func(w world) { w.add("A", "a1", a.Events{ID: "x"}, refused(a.WhyInvalid)) }},
		{"P3 in another window", peoplePlusNoise, nil, func(w world) { w.add("A", "a1", w.Ops[0].In, a.Taken{Window: 2}) }},
		{"P4", smallCohorts, func(w world) {
			w.asks(10)
			for i := range 10 {
				w.add("A", "a1", ask(fmt.Sprint("r", i), "k", rareVisits), refused(a.WhyTooFew))
			}
			in := a.Shared{ID: "cheats", Metric: rareIncome}
			for i := range 50 {
				in.Users = append(in.Users, name("A", i, true))
			}
			w.add("A", "a1", in, a.Taken{Window: 1})
			w.Events = append(w.Events, history.Event{Event: a.Counts{Region: "A", ID: "cheats", Window: 1, Number: 99}})
			w.add("A", "a1", ask("s", "k", rareIncome), refused(a.WhyTooFew))
		}, func(w world) { w.add("A", "a1", ask("x", "k", rareVisits), a.Answer{Counts: w.noisy(10)}) }},
		{"P4 where there are many", smallCohorts, nil, func(w world) { w.add("A", "a1", ask("x", "k", visits), refused(a.WhyTooFew)) }},
		{"P5", staysHome, func(w world) {
			marks := ""
			for i := range 60 {
				w.events(fmt.Sprint("c", i), 0, 10, visits)
				for _, e := range w.Ops[len(w.Ops)-1].In.(a.Events).Events {
					marks += e.Mark
				}
			}
			w.add("A", "a2", a.Search{}, a.Found{Marks: marks, Users: []string{"B/nosuchon"}})
		}, func(w world) {
			w.add("B", "b2", a.Search{}, a.Found{Marks: w.Ops[0].In.(a.Events).Events[0].Mark})
		}},
		{"P5 for names", staysHome, nil, func(w world) { w.add("A", "a2", a.Search{}, a.Found{Users: []string{name("A", 1, false)}}) }},
		{"P6", noNodeAlone, func(w world) { w.add("A", "a2", a.Search{}, a.Found{Opened: 100}) },
			func(w world) { w.add("A", "a3", a.Search{}, a.Found{Opened: 100, Read: 1}) }},
		{"P7", auditTrail, func(w world) {
			for range 50 {
				w.proof("window 1 is closed, with 17 batches")
			}
		}, func(w world) { w.proof("window 1 is closed, with 18 batches") }},
		{"P7 where the proof is of something else", auditTrail, nil, func(w world) {
			w.proof("window 1 is closed, with 17 batches")
			out := w.Ops[len(w.Ops)-1].Out.(a.Proven)
			out.Entry += "0"
			w.add("A", "a1", a.Proof{Region: "A", ID: "window 1"}, out)
		}},
	} {
		w := newWorld()
		if x.holds != nil {
			x.holds(w)
			if r := x.judge(factsOf(w.History)); r.Verdict != history.Pass {
				t.Errorf("%s: got %v for a correct history, want pass: %s", x.name, r.Verdict, r.Reason)
			}
		}
		x.breaks(w)
		if r := x.judge(factsOf(w.History)); r.Verdict != history.Fail {
			t.Errorf("%s: got %v for a history with a violation, want fail: %s", x.name, r.Verdict, r.Reason)
		} else {
			t.Log(r.Reason)
		}
	}
}

func TestCountsAreJudgedWithoutEvents(t *testing.T) {
	for unknown, want := range map[bool]history.Verdict{false: history.Fail, true: history.Undetermined} {
		w := newWorld()
		if unknown { // a batch that timed out may explain the counts
			w.events("lost", 80, 320, visits)
			w.Ops[len(w.Ops)-1].Out, w.Ops[len(w.Ops)-1].Outcome = nil, history.Unknown
		}
		w.add("A", "a1", ask("x", "k", visits), a.Answer{Counts: w.noisy(400)})
		w.Events = nil
		if r := peoplePlusNoise(factsOf(w.History)); r.Verdict != want {
			t.Errorf("with an unknown batch %t: got %v, want %v: %s", unknown, r.Verdict, want, r.Reason)
		}
	}
}

// shows returns a dashboard reply with one answer to a query of the consumer k0.
func (w world) shows(id string, counts []int) a.Answers {
	return a.Answers{Answers: []a.Kept{{ID: id, Consumer: "k0", Metric: visits, Window: 1, Regions: []string{"A"}, Counts: counts}}}
}

// ends adds the events of a region that closes its windows at the given times.
func (w world) ends(region string, at ...time.Duration) {
	for i, t := range at {
		w.Events = append(w.Events, history.Event{At: t, Event: a.Closed{Region: region, Window: i + 1}})
	}
}

// proof adds a proof for window 1 from an audit trail that has only the given entry.
func (w world) proof(entry string) {
	root := merkle.Leaf([]byte(entry))
	w.add("A", "a1", a.Proof{Region: "A", ID: "window 1"}, a.Proven{Entry: entry, Size: 1, Root: root[:]})
}

func TestReportedCountsAreRecoveredFromEstimates(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 10_000 {
		counts := make([]int, a.Buckets)
		for i := range counts {
			counts[i] = r.IntN(200) - 5
		}
		if got := reported(a.Correct(counts)); !slices.Equal(got, counts) {
			t.Fatalf("the counts %v were recovered from their estimates as %v", counts, got)
		}
	}
}

func TestIsolatedNodeMayAnnounceItsKeyAfterTheHeal(t *testing.T) {
	for _, c := range []struct {
		isolated string
		fetched  time.Duration // when the client got the keys that were later refused
		want     bool
	}{
		{"a1", 50 * time.Second, true},
		{"a1", time.Minute + spread, false},
		{"b1", 50 * time.Second, false},
	} {
		f := &facts{h: &history.History{
			Ops: []history.Op{{Region: "A", Out: a.KeysOk{}, Call: c.fetched, Return: c.fetched}},
			Windows: []history.Window{
				{Kind: "partition", Nodes: []string{c.isolated}, End: time.Minute, Took: true},
				{Kind: "ops", Form: "rekey", Nodes: []string{"a1"}, Start: time.Second, End: 2 * time.Second, Took: true},
			},
		}}
		upload := &history.Op{Region: "A", In: a.Shared{}, Call: 2 * time.Minute, Return: 2 * time.Minute}
		if got := f.rekeyed(upload); got != c.want {
			t.Errorf("%+v: rekeyed returned %v, want the opposite", c, got)
		}
	}
}

func TestCrashOfOneOtherNodeDelaysAKeyOnlyByAFailover(t *testing.T) {
	for down, want := range map[string]time.Duration{"a1": time.Minute, "a2": 3 * time.Second, "a2 a3": time.Minute} {
		f := &facts{h: &history.History{}}
		for id := range strings.FieldsSeq(down) {
			f.h.Windows = append(f.h.Windows, history.Window{Kind: "kill", Down: []string{id}, End: time.Minute, Took: true})
		}
		if got := f.announcedBy("A", []string{"a1"}, time.Second); got != want+spread {
			t.Errorf("with %s down, the key is due at %s, want %s", down, got, want+spread)
		}
	}
}
