package queue

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	q "faultlab/nodes/designs/queue"
)

// rejectedByPorcupine returns the ids of the guarantees whose models reject the operations. It runs no other checker.
func rejectedByPorcupine(ops []history.Op) string {
	type crossChecker interface {
		CrossCheck(*history.History, history.Result) history.Result
	}
	var ids []string
	for _, g := range usualJudge().safety() {
		if c, ok := g.Checker.(crossChecker); ok {
			h := &history.History{Ops: ops, Confirm: &history.Confirmation{Steps: math.MaxInt}}
			c.CrossCheck(h, history.Passed(""))
			if h.Confirm.Rejected != "" {
				ids = append(ids, g.ID)
			}
		}
	}
	return strings.Join(ids, " ")
}

func TestPorcupineModelsJudgeSmallHistories(t *testing.T) {
	commit := func(s *story, generation, seq uint64, out any) {
		s.op("A", q.Commit{Home: "A", Group: plainGroup, Generation: generation, Shard: first, Seq: seq}, out)
	}
	// Each history starts with the records 1 and 2 at the offsets 1 and 2, which a group has polled and committed.
	for _, c := range []struct {
		name, rejected string
		tell           func(s *story)
	}{
		{"a retry gets its old offset", "", func(s *story) { s.send(first, 3, 3, 1); s.send(first, 1, 1, 2) }},
		{"no client sees an offset", "", func(s *story) { s.send(first, 0, 3, 1); s.send(first, 4, 4, 1) }},
		{"an unknown send takes effect late", "", func(s *story) {
			s.send(first, 0, 4, 1)
			s.send(first, 3, 3, 1)
			s.poll(plainGroup, first, 1, 2, 3)
		}},
		{"concurrent sends", "", func(s *story) { s.send(first, 4, 3, 1).Return += time.Second; s.send(first, 3, 4, 1) }},
		{"swapped sends", "Q2 Q4", func(s *story) { s.send(first, 4, 3, 1); s.send(first, 3, 4, 1) }},
		{"an offset is reused", "Q2 Q4", func(s *story) { s.send(first, 2, 3, 1) }},
		{"a number is reused for another value", "Q2 Q4", func(s *story) { s.send(first, 1, 1, 1).In.(q.Send).Values[0] = "x" }},
		{"a poll returns another record", "Q2", func(s *story) { s.poll(plainGroup, first, 0, 2, 1) }},
		{"a record was never sent", "Q2", func(s *story) { s.poll(plainGroup, first, 2, 3, 1) }},
		{"a record is polled before its send", "Q2", func(s *story) { s.poll(plainGroup, first, 2, 3, 1); s.send(first, 3, 3, 1) }},
		{"a mirror differs", "", func(s *story) {
			s.op("B", q.Read{Shard: first}, q.Records{Shard: first, Records: listed(1, 7, 1), Copy: true})
		}},
		{"a split", "", func(s *story) { s.send(left, 1, 3, 1) }},
		{"a parent accepts a send after its child", "Q4", func(s *story) { s.send(left, 1, 3, 1); s.send(first, 3, 4, 1) }},
		{"a tail grows and is resent", "", func(s *story) {
			s.send(second, 1, 3, 1)
			s.send(first, 3, 4, 1)
			s.poll(plainGroup, second, 0, 3, 2)
		}},
		{"a delayed commit", "", func(s *story) { commit(s, 1, 1, q.Committed{Seq: 2}) }},
		{"the cursor goes back", "Q8", func(s *story) { commit(s, 1, 1, q.Committed{Seq: 1}) }},
		{"the cursor goes back in a promotion", "", func(s *story) { commit(s, 1_000_001, 1, q.Committed{Seq: 1}) }},
		{"a commit has no effect", "Q8", func(s *story) { commit(s, 1, 3, q.Committed{Seq: 2}) }},
		{"the cursor moves without a commit", "Q8", func(s *story) { commit(s, 1, 2, q.Committed{Seq: 3}) }},
		{"an unknown commit takes effect", "", func(s *story) { commit(s, 1, 3, nil); commit(s, 1, 2, q.Committed{Seq: 3}) }},
		{"an outdated poll", "Q8", func(s *story) { commit(s, 2, 2, q.Committed{Seq: 2}); s.poll(plainGroup, first, 0, 1, 1) }},
	} {
		s := new(story)
		s.send(first, 1, 1, 2)
		s.both(first, 0, 1, 2)
		c.tell(s)
		if got := rejectedByPorcupine(s.h.Ops); got != c.rejected {
			t.Errorf("%s: Porcupine rejects %q, want %q", c.name, got, c.rejected)
		}
	}
}

// randomLog returns a few overlapping sends and polls of one shard, whose replies have random offsets and records.
func randomLog(r *rand.Rand) *story {
	s := new(story)
	for range 2 + r.IntN(4) {
		seq, number := 1+r.Uint64N(4), 1+r.Uint64N(4)
		var op *history.Op
		if r.IntN(3) == 0 {
			op = s.poll(plainGroup, first, seq-1, number, 1)
			op.Out.(q.Records).Records[0].Producer = fmt.Sprint("p", number)
			op.Out.(q.Records).Records[0].Key = fmt.Sprint("k", number)
		} else {
			op = s.send(first, seq*r.Uint64N(2), number, 1)
			// Each record has its own producer and key, so that Q4 and Q5 do not order the records.
			in := op.In.(q.Send)
			in.Producer, in.Key = fmt.Sprint("p", number), fmt.Sprint("k", number)
			op.In = in
		}
		op.Return += time.Duration(r.IntN(3)) * 8 * time.Millisecond
	}
	return s
}

// The model also rejects records that no client has sent, which is the subject of Q6.
func TestQ2AgreesWithPorcupineOnRandomLogs(t *testing.T) {
	r, rejections := rand.New(rand.NewPCG(1, 2)), 0
	for i := range 3000 {
		h := &randomLog(r).h
		failed := map[string]bool{}
		for _, g := range usualJudge().safety() {
			if g.ID == "Q2" || g.ID == "Q6" {
				failed[g.ID] = g.Checker.Check(h).Verdict == history.Fail
			}
		}
		rejected := strings.Contains(rejectedByPorcupine(h.Ops), "Q2")
		if rejected != failed["Q2"] && !(rejected && failed["Q6"]) {
			t.Fatalf("history %d: rejected by Porcupine: %v; failed: %v\n%+v", i, rejected, failed, h.Ops)
		}
		if rejected {
			rejections++
		}
	}
	if rejections < 500 || rejections > 2500 {
		t.Errorf("Porcupine rejects %d of 3000 histories, so one verdict is rarely tested", rejections)
	}
}

func simulated(t *testing.T, o labs.Options) *labs.Run {
	t.Helper()
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }
	run, err := labs.Do(t.Context(), Lab(), o)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestPorcupineAloneRejectsKnownBugs(t *testing.T) {
	for _, c := range []struct{ bug, fault, id string }{
		{"ack-before-quorum", "partition", "Q2"},
		{"adopt-again", "all", "Q2"},
		{"ack-before-quorum", "partition", "Q4"},
		{"cursor-goes-back", "partition", "Q8"},
		{"zombie-commits", "partition", "Q8"},
	} {
		t.Run(c.bug+"/"+c.id, func(t *testing.T) {
			for seed := uint64(1); seed <= 8; seed++ {
				run := simulated(t, labs.Options{Seed: seed, Time: 25 * time.Second, Bug: c.bug, Nemesis: []string{c.fault}})
				j := run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == c.id })]
				if !strings.Contains(rejectedByPorcupine(run.History.Ops), c.id) || j.Picture == nil {
					continue
				}
				page, err := labs.Drawn(j.Picture)
				if err != nil || !bytes.Contains(page, []byte("Porcupine")) || !j.Failed() || j.Confirmed() == nil {
					t.Errorf("seed %d: verdict %v, %v, error %v", seed, j.Verdict, j.Porcupine, err)
				}
				return
			}
			t.Errorf("no run has a violation of %s that Porcupine rejects and draws", c.id)
		})
	}
}

func TestPorcupineAcceptsCorrectRunUntilTwoRecordsAreSwapped(t *testing.T) {
	run := simulated(t, labs.Options{Seed: 1, Time: 20 * time.Second, Nemesis: []string{"partition"}})
	if c := run.Porcupine(); c == nil || c.Confirmed != c.Objects {
		t.Fatalf("the default budget must cover the run: %v", c)
	}
	for _, op := range run.History.Ops {
		if out, _ := op.Out.(q.Records); len(out.Records) > 1 && !out.Copy {
			a, b := &out.Records[0], &out.Records[1]
			*a, *b = *b, *a
			a.Seq, b.Seq = b.Seq, a.Seq
			break
		}
	}
	if got := rejectedByPorcupine(run.History.Ops); got != "Q2" {
		t.Errorf("Porcupine rejects %q, want Q2", got)
	}
}

func TestGradedRunSkipsPorcupineModels(t *testing.T) {
	run := simulated(t, labs.Options{Seed: 1, Time: time.Second, Nemesis: []string{"none"}, Graded: true})
	if c := run.Porcupine(); c != nil {
		t.Error(c)
	}
}
