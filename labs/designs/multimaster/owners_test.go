package multimaster

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
)

func TestInvalidOwnerIsBlamedOnReportingNode(t *testing.T) {
	t9, err := topology(9)
	if err != nil {
		t.Fatal(err)
	}
	for _, group := range []string{"", "Z9"} {
		h := &history.History{End: time.Second, Events: []history.Event{{At: 1, Node: "a1", Event: mm.Owns{Place: mm.Place{Range: "Q", Epoch: 7, Group: group}, From: "Q"}}}}
		for _, g := range guarantees(t9) {
			r := g.Checker.Check(h) // none of them panics
			if (g.ID == "O8" || g.ID == "O9") && (r.Verdict != history.Fail || !strings.Contains(r.Reason, "a1 reported that") || !strings.Contains(r.Reason, "there is no such group")) {
				t.Errorf("%s, owner %q: %s: %s", g.ID, group, r.Verdict, r.Reason)
			}
		}
	}
	ended := &history.History{End: time.Second, Events: []history.Event{{At: 1, Node: "a1", Event: mm.Sealed{Range: "Q", Epoch: 7, From: "Q"}}}}
	for _, g := range guarantees(t9) {
		g.Checker.Check(ended)
	}
}

func TestAnEpochHasOneOwner(t *testing.T) {
	h := &history.History{Events: []history.Event{owns(second, "A1", 2, "A2", ""), owns(2*second, "A1", 2, "B1", "")}}
	if r := judged(t, "O12", h); r.Verdict != history.Fail {
		t.Errorf("%v: %s", r.Verdict, r.Reason)
	}
}

func TestASingleRangeTransactionReachesOnlyPartsOfItsRange(t *testing.T) {
	for asked, fails := range map[string]bool{"C2/l2": false, "C1": true, "S1": true} {
		h := &history.History{
			Ops:    []history.Op{did(second, 1, program("c1", 1, mm.Op{F: mm.Read, Key: "C2/r1"}), seen(mm.Result{}))},
			Events: []history.Event{{Event: mm.Crossed{Range: asked, ID: mm.ID{Session: "c1", Number: 1}}}},
		}
		if r := judged(t, "O13", h); r.Verdict == history.Fail != fails {
			t.Errorf("%s: %v: %s", asked, r.Verdict, r.Reason)
		}
	}
}

// The reference scans all tenures.
func TestSegmentsAgreeWithAScanOfAllTenures(t *testing.T) {
	keys := []string{"", "A1", "A1/l", "A1/l2", "A1/m", "A1/z"}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 66))
		pick := func() string { return keys[r.IntN(len(keys))] }
		o := &owners{layout: newPlaces(tuned(t, nil))}
		for i := range r.IntN(12) {
			o.list = append(o.list, tenure{at: time.Duration(i / 2), epoch: r.Uint64N(4), group: "A1"[:2*r.IntN(2)], from: pick(), to: pick()})
		}
		o.divide()
		scan := func(key string, wanted func(*tenure) bool) (last *tenure) {
			for i := range o.list {
				if u := &o.list[i]; u.supersedes(last) && wanted(u) && u.holds(key) {
					last = u
				}
			}
			return last
		}
		for range 30 {
			key, other, at, epoch := pick()+"0"[:r.IntN(2)], pick(), time.Duration(r.IntN(8)-1), r.Uint64N(4)
			if got, want := o.under(key, at), scan(key, func(u *tenure) bool { return u.at <= at }); got != want {
				t.Fatalf("seed %d: key %q at %d: got %v, want %v", seed, key, at, got, want)
			}
			if got, want := o.segment(key).byEpoch[epoch], scan(key, func(u *tenure) bool { return u.epoch == epoch }); got != want {
				t.Fatalf("seed %d: key %q in epoch %d: got %v, want %v", seed, key, epoch, got, want)
			}
			owned := slices.ContainsFunc(o.list, func(u tenure) bool { return u.group != "" && u.at <= at && u.holds(key) })
			if firsts := o.segment(key).firsts; len(firsts) > 1 || owned != (firsts != nil && firsts[0].at <= at) {
				t.Fatalf("seed %d: key %q has the first tenures %v; owned by %d: %t", seed, key, firsts, at, owned)
			}
			divided := slices.ContainsFunc(o.list, func(u tenure) bool { return u.holds(key) != u.holds(other) })
			if o.together([]string{key, other}) == divided {
				t.Fatalf("seed %d: keys %q and %q: divided is %t", seed, key, other, divided)
			}
		}
	}
}
