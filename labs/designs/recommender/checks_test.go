package recommender

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
)

// story returns a small, correct history: a user in region A is shown the popular items, clicks one, and gets another
// recommendation. Each test case makes one change to it, which one guarantee must detect.
func story() *history.History {
	h := &history.History{End: 20 * time.Second}
	at := time.Duration(0)
	op := func(phase history.Phase, in, out any) {
		at += 100 * time.Millisecond
		outcome := history.OK
		if _, no := out.(replicated.Refused); no {
			outcome = history.Failed
		}
		h.Ops = append(h.Ops, history.Op{Index: len(h.Ops), Client: "c1", Node: "a1", Region: "A", In: in, Out: out, Call: at, Return: at + time.Millisecond, Outcome: outcome, Phase: phase})
	}
	once := func(n uint64) replicated.Once { return replicated.Once{Session: "c1", Number: n} }
	shown := r.Shown{Items: []int{0, 1, 2, 3, 9}, Model: "popular", Variant: "x1/a"}
	seen := r.Seen{Once: once(1), User: "A/u0", Shown: shown, AtMs: 100}
	click := r.Click{Once: once(2), User: "A/u0", Item: 9, Seen: 1, AtMs: 200}
	op(history.Safety, r.Recommend{User: "A/u0"}, r.Recommended{Shown: shown})
	op(history.Safety, seen, r.Taken{Position: 1})
	op(history.Safety, click, r.Taken{Position: 2})
	op(history.Safety, r.Click{Once: once(3), User: "A/u0", Item: 77, Seen: 1}, replicated.Refused{Why: "it was not shown"})
	op(history.Safety, r.Recommend{User: "A/u0"}, r.Recommended{Shown: shown})
	op(history.Final, r.Log{Region: "A"}, r.Entries{Entries: []r.Entry{{Position: 1, Seen: &seen}, {Position: 2, Click: &click}}, Last: 2})
	op(history.Final, r.Log{Region: "B"}, r.Entries{})
	op(history.Final, r.Log{Region: "C"}, r.Entries{})
	op(history.Final, r.Report{Experiment: "x1"}, r.Reported{AsOf: []int{2, 0, 0}, Users: []int{1, 0}, Exposures: []int{1, 0}, Clicks: []int{1, 0}, Verdict: "draw"})
	variants := []r.Variant{{Name: "a", Model: popular, Buckets: 1000}, {Name: "b", Buckets: 0}}
	op(history.Safety, r.Experiment{Name: "x1", Variants: variants}, replicated.Done{})

	table := [r.Items]int{9: 1}
	diary := diary{entries: []r.Entry{{Position: 1, Seen: &seen}, {Position: 2, Click: &click}}}
	lessons := [3][]lesson{diary.lessons(2, make([][r.Items]int, 1))}
	job := r.Job{Number: 1, Epoch: 1, Seed: 7, Positions: []int{2, 0, 0}}
	model := train(7, lessons)
	proof := r.Proof{Rows: 1, Misses: model.errs(lessons[0]), Before: (&mind{}).errs(lessons[0]), Sums: []r.Sum{sum(lessons[0]), sum(nil), sum(nil)}, Table: table[:]}
	for i, b := range []r.Recorded{
		{What: "experiment", Running: &r.Running{Name: "x1", Variants: variants}},
		{What: "begun", Job: &job},
		{What: "model", Job: &job, Model: model.hash(), Proof: &proof},
		{What: "withdrawn", Model: "gone"},
	} {
		b.Position = i + 1
		h.Events = append(h.Events, history.Event{At: time.Duration(i) * time.Millisecond, Node: "a1", Event: b})
	}
	return h
}

func TestEachGuaranteeDetectsItsViolation(t *testing.T) {
	judges := map[string]func(*facts) history.Result{
		"S1": noFuture, "S2": servedAsTrained, "S3": eventOnce, "S4": sameModel, "S5": oneVariant, "S6": rollbackHolds,
		"S15": variantsUseTheirModels, "S16": func(f *facts) history.Result { return noPromotionInCut(f.h) }, "S17": jobsReadRecentEvents,
	}
	for id, judge := range judges {
		if res := whole(judge)(factsOf(nodes.Topology{}, story())); res.Verdict > history.Pass && !res.Chance {
			t.Errorf("%s on a correct history: got verdict %v (%s), want pass", id, res.Verdict, res.Reason)
		}
	}
	shows := func(h *history.History, change func(*r.Shown)) {
		out := h.Ops[4].Out.(r.Recommended)
		out.Items = append([]int(nil), out.Items...)
		change(&out.Shown)
		h.Ops[4].Out = out
	}
	recorded := func(h *history.History, i int, change func(*r.Recorded)) {
		b := h.Events[i].Event.(r.Recorded)
		change(&b)
		h.Events[i].Event = b
	}
	log := func(h *history.History, entries ...r.Entry) {
		all := h.Ops[5].Out.(r.Entries).Entries
		all = append(all[:len(all):len(all)], entries...)
		h.Ops[5].Out = r.Entries{Entries: all, Last: len(all)}
	}
	for name, c := range map[string]struct {
		id     string
		change func(*history.History)
	}{
		"other rows": {"S1", func(h *history.History) {
			recorded(h, 2, func(b *r.Recorded) { p := *b.Proof; p.Sums = []r.Sum{"1", "0", "0"}; b.Proof = &p })
		}},
		"another item":  {"S2", func(h *history.History) { shows(h, func(s *r.Shown) { s.Items[3] = 50 }) }},
		"another order": {"S2", func(h *history.History) { shows(h, func(s *r.Shown) { s.Items[0], s.Items[1] = 1, 0 }) }},
		"an item twice": {"S2", func(h *history.History) { shows(h, func(s *r.Shown) { s.Items[4] = 0 }) }},
		"a click twice": {"S3", func(h *history.History) {
			again := *h.Ops[5].Out.(r.Entries).Entries[1].Click
			log(h, r.Entry{Position: 3, Click: &again})
		}},
		"a click that was refused": {"S3", func(h *history.History) {
			wrong := h.Ops[3].In.(r.Click)
			log(h, r.Entry{Position: 3, Click: &wrong})
		}},
		"a click that is gone": {"S3", func(h *history.History) {
			h.Ops[5].Out = r.Entries{Entries: h.Ops[5].Out.(r.Entries).Entries[:1], Last: 1}
			h.Events = nil
			h.Ops = h.Ops[:8]
		}},
		"two events at one position": {"S3", func(h *history.History) { h.Ops[2].Out = r.Taken{Position: 1} }},
		"a report beyond the log":    {"S3", func(h *history.History) { h.Ops[8].Out = r.Reported{AsOf: []int{3, 0, 0}} }},
		"a wrong report": {"S3", func(h *history.History) {
			out := h.Ops[8].Out.(r.Reported)
			out.Clicks = []int{2, 0}
			h.Ops[8].Out = out
		}},
		"the wrong winner": {"S3", func(h *history.History) {
			out := h.Ops[8].Out.(r.Reported)
			out.Verdict = "a"
			h.Ops[8].Out = out
		}},
		"a click on what another user was shown": {"S3", func(h *history.History) {
			in := h.Ops[2].In.(r.Click)
			in.User, in.Number = "A/u3", 9
			h.Ops[3].In, h.Ops[3].Out, h.Ops[3].Outcome = in, r.Taken{Position: 3}, history.OK
			log(h, r.Entry{Position: 3, Click: &in})
		}},
		"a click that was refused wrongly": {"S3", func(h *history.History) {
			in := h.Ops[3].In.(r.Click)
			in.Item = 0
			h.Ops[3].In, h.Ops[3].Out = in, replicated.Refused{Why: r.NotShown}
		}},
		"a test with another result": {"S4", func(h *history.History) {
			recorded(h, 2, func(b *r.Recorded) { p := *b.Proof; p.Misses /= 2; b.Proof = &p })
		}},
		"another model":                 {"S4", func(h *history.History) { recorded(h, 2, func(b *r.Recorded) { b.Model = "1" }) }},
		"two variants":                  {"S5", func(h *history.History) { shows(h, func(s *r.Shown) { s.Variant = "x1/b" }) }},
		"a fallback under a variant":    {"S15", func(h *history.History) { shows(h, func(s *r.Shown) { s.Variant = "x1/b" }) }},
		"another model under a variant": {"S15", func(h *history.History) { shows(h, func(s *r.Shown) { s.Model = "1" }) }},
		"a promotion inside a cut": {"S16", func(h *history.History) {
			h.Members = []history.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}
			cuts := []history.Link{{From: "a1", To: "b1"}, {From: "b1", To: "a1"}}
			h.Windows = []history.Window{{Kind: "partition", Form: "region", Nodes: []string{"a1"}, Cuts: cuts, End: h.End, Took: true}}
			h.Ops[9].In = r.Promote{Model: "1"}
		}},
		"a job that misses an old event": {"S17", func(h *history.History) {
			h.Events[1].At = 5 * time.Second
			recorded(h, 1, func(b *r.Recorded) { b.Job = &r.Job{Number: 1, Positions: []int{1, 0, 0}} })
		}},
		"a model that was withdrawn": {"S6", func(h *history.History) {
			shows(h, func(s *r.Shown) { s.Model = "gone" })
			h.Ops[4].Call, h.Ops[4].Return = 9*time.Second, 9*time.Second+1
		}},
	} {
		h := story()
		c.change(h)
		if res := whole(judges[c.id])(factsOf(nodes.Topology{}, h)); res.Verdict != history.Fail {
			t.Errorf("%s on a history with %s: got verdict %v (%s), want fail", c.id, name, res.Verdict, res.Reason)
		}
	}
}
