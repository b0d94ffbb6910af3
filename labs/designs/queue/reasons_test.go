package queue

import (
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// A shard loses record p/1 after a mirror copied it, and gives its offset to p/2.
func TestALostRecordCitesThePollThatShowsTheLoss(t *testing.T) {
	var s story
	s.send(first, 1, 1, 1)
	s.op("B", q.Read{Shard: first}, q.Records{Shard: first, Copy: true, Records: listed(1, 1, 1), End: 1})
	s.send(first, 1, 2, 2)
	s.poll(plainGroup, first, 0, 2, 2)
	for _, home := range []string{"A", "B", "C"} {
		var out q.Effected
		if home == "A" {
			out = q.Effected{Names: []string{"p/2", "p/3"}, Counts: []uint64{1, 1}}
		}
		s.op(home, q.Effects{Home: home}, out).Phase = history.Final
	}
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	all := guarantees(top)
	for _, c := range []struct {
		id, reason string
		ops        []int
	}{
		{"Q1", "although operation 3 (client c3, 0.040 s) polled p/2 at offset 1", []int{0, 3}},
		{"Q1", "operation 0 (client c0, ", []int{0, 3}},
		{"Q4", "got offset 1 of shard A/0000-3fff@1, but an earlier send had been acknowledged with offset 1 of", []int{0, 2}},
		{"Q11", "for record p/2 in reply to client c2's send request at 0.030 s, and client c3's poll request at 0.040 s returned record p/2 there", []int{0, 1, 2, 3}},
		{"Q15", "operation 0 (client c0, ", []int{0, 4}},
		{"Q15", "never took effect, as client c4's effects request at 0.050 s shows", []int{0, 4}},
	} {
		g := all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == c.id })]
		if r := g.Checker.Check(&s.h); r.Verdict != history.Fail || !strings.Contains(r.Reason, c.reason) || !slices.Equal(r.Ops, c.ops) {
			t.Errorf("%s is %v with operations %v: %s", c.id, r.Verdict, r.Ops, r.Reason)
		}
	}
}

func TestAnUnansweredSendOutOfOrderCitesThePollThatShowsItsOffset(t *testing.T) {
	var s story
	s.send(first, 1, 1, 1)
	s.send(first, 0, 2, 2)
	s.send(first, 1, 2, 2) // the retry
	s.poll(plainGroup, first, 0, 2, 2)
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	all := guarantees(top)
	r := all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == "Q4" })].Checker.Check(&s.h)
	if r.Verdict != history.Fail || !strings.Contains(r.Reason, "as client c3's poll request at 0.040 s shows") || !slices.Equal(r.Ops, []int{0, 1, 3}) {
		t.Errorf("Q4 is %v with operations %v: %s", r.Verdict, r.Ops, r.Reason)
	}
}

func TestAViolationCitesBothSidesOfTheContradiction(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	effects := func(s *story, listed q.Effected) {
		s.op("A", q.Effects{Home: "A"}, listed).Phase = history.Final
		s.op("B", q.Effects{Home: "B"}, q.Effected{}).Phase = history.Final
		s.op("C", q.Effects{Home: "C"}, q.Effected{}).Phase = history.Final
	}
	deliver := func(s *story, name string) { s.op("A", q.Deliver{Home: "A", Names: []string{name}}, q.Delivered{}) }
	for _, c := range []struct {
		name, id string
		tell     func(*story)
		ops      []int
	}{
		{"a refused record is polled", "Q16", func(s *story) {
			s.send(first, 1, 1, 1)
			s.h.Ops[0].Out, s.h.Ops[0].Outcome = q.Refused{}, history.Failed
			s.poll(plainGroup, first, 0, 1, 1)
		}, []int{0, 1}},
		{"an offset has two records", "Q2", func(s *story) {
			s.send(first, 1, 1, 1)
			s.send(first, 2, 2, 1)
			s.poll(plainGroup, first, 0, 2, 1)
		}, []int{0, 1, 2}},
		{"a record takes effect twice", "Q15", func(s *story) {
			s.send(first, 1, 1, 1)
			deliver(s, "p/1")
			deliver(s, "p/1")
			effects(s, q.Effected{Names: []string{"p/1"}, Counts: []uint64{2}})
		}, []int{0, 1, 2, 3}},
		{"a record that nobody sent takes effect", "Q15", func(s *story) {
			deliver(s, "x/1")
			effects(s, q.Effected{Names: []string{"x/1"}, Counts: []uint64{1}})
		}, []int{0, 1}},
	} {
		var s story
		c.tell(&s)
		all := guarantees(top)
		r := all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == c.id })].Checker.Check(&s.h)
		if r.Verdict != history.Fail || !slices.Equal(r.Ops, c.ops) {
			t.Errorf("%s: %s is %v with operations %v: %s", c.name, c.id, r.Verdict, r.Ops, r.Reason)
		}
	}
}
