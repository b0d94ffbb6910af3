package sites

import (
	"fmt"
	"reflect"
	"testing"
	"time"
)

func siteIn(call, target string, functions ...string) *Site {
	s := &Site{Call: call, Target: target}
	for _, f := range functions {
		s.Stack = append(s.Stack, Frame{Function: f})
	}
	return s
}

func TestPatternNamesTheFunctionThatSetsASiteApart(t *testing.T) {
	known := []*Site{
		siteIn(Sync, "wal/*.wal", "wal.sync", "wal.cut", "wal.Save"),
		siteIn(Sync, "wal/*.wal", "wal.sync", "wal.Save"),
		siteIn(Rename, "wal/*.wal", "wal.cut"),
	}
	for i, want := range []string{"after sync:wal/*.wal in wal.cut", "after sync:wal/*.wal", "after rename:wal/*.wal"} {
		e := Event{Site: known[i]}
		parsed, err := ParsePattern(PatternOf(e, known).String())
		if err != nil || parsed.String() != want || !parsed.Matches(e) || parsed.Matches(Event{Site: known[i], Before: true}) {
			t.Errorf("the pattern of %s is %q (%v), want %q", known[i], parsed, err, want)
		}
	}
}

func TestPatternMatchesTheFormerNameOfAGenericFunction(t *testing.T) {
	site := &Site{Call: Sync, Stack: []Frame{{Function: "wal.Log.Append", Former: "wal.Log[go.shape.struc"}}}
	for function, want := range map[string]bool{"wal.Log.Append": true, "wal.Log[go.shape.struc": true, "wal.Log": false} {
		if got := (Pattern{Call: Sync, Function: function}).Matches(Event{Site: site}); got != want {
			t.Errorf("the pattern with %s matches: %t", function, got)
		}
	}
}

func TestParsePatternRejectsMalformedText(t *testing.T) {
	for _, text := range []string{"", "before", "during sync", "after fsync", "after sync:[", "after sync in", "after sync at f"} {
		if _, err := ParsePattern(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestSumOfTablesDoesNotDependOnTheOrder(t *testing.T) {
	tried := func(call string, outcome Outcome) Table {
		return Table{{Call: call, Target: "f", Calls: 1, Tries: map[Outcome]int{outcome: 1}}}
	}
	a, b, c := tried(Write, Kill.At(true)), tried(Write, Stall.At(true)), tried(Sync, Stall.At(true))
	sum := a.Plus(b).Plus(c).Plus(tried(Send, Kill.At(true)))
	if !reflect.DeepEqual(sum, tried(Send, Kill.At(true)).Plus(c.Plus(b).Plus(a))) || len(a[0].Tries) != 1 {
		t.Errorf("the sum %v depends on the order, or changed its first part to %v", sum, a)
	}
	if crashed, others := sum.Crashed(); crashed != 1 || len(others) != 1 || others[0].Call != Sync {
		t.Errorf("crashed at %d sites, and not at %v", crashed, others)
	}
}

// takeOne lets the sites make calls in turn, and returns the site at which the sweep injects a kill.
func takeOne(s *Sweep, known []*Site) *Site {
	w := s.Wait(Kill, known, 0, time.Second)
	for now := time.Duration(0); now < time.Second; now += time.Millisecond {
		if site := known[int(now/time.Millisecond)%len(known)]; w.Takes(Event{Site: site}, now) {
			return site
		}
	}
	return nil
}

func TestSweepPrefersTheSitesThatEarlierRunsDidNotTry(t *testing.T) {
	var known []*Site
	var earlier Table
	for i := range 20 {
		known = append(known, siteIn(Write, fmt.Sprint(i)))
		if i < 15 {
			earlier = append(earlier, Site{Call: Write, Target: fmt.Sprint(i), Calls: 1, Tries: map[Outcome]int{Kill.At(false): 1, Kill.At(true): 1}})
		} else {
			earlier = append(earlier, Site{Call: Write, Target: fmt.Sprint(i), Calls: 1})
		}
	}
	untried := map[bool]int{}
	for seed := range uint64(100) {
		for guided, table := range map[bool]Table{true: earlier, false: nil} {
			s := NewSweep(seed, table, nil)
			site := takeOne(s, known)
			if site != nil && len(site.Target) == 2 && site.Target >= "15" {
				untried[guided]++
			}
			if again := takeOne(NewSweep(seed, nil, s.Picks), known); again != site {
				t.Fatalf("seed %d took %v, and %v with its picks %v", seed, site, again, s.Picks)
			}
		}
	}
	if untried[true] < 50 || untried[false] > 25 {
		t.Errorf("of 100 waits, %d took an untried site with the table, and %d without", untried[true], untried[false])
	}
}

func TestSweepWaitsForARareSiteThatOnlyEarlierRunsReached(t *testing.T) {
	frequent, rare := siteIn(Write, "log"), siteIn(Rename, "snapshot")
	earlier := Table{{Call: Write, Target: "log", Calls: 10_000}, {Call: Rename, Target: "snapshot", Calls: 3}}
	taken := 0
	for seed := range uint64(100) {
		w := NewSweep(seed, earlier, nil).Wait(Stall, []*Site{frequent}, 0, time.Second)
		early := w.Takes(Event{Site: frequent, Before: true}, time.Millisecond)
		if !early && w.Takes(Event{Site: rare, Before: true}, 100*time.Millisecond) {
			taken++
		}
	}
	if taken < 80 {
		t.Errorf("of 100 waits, %d took the rare site", taken)
	}
}
