package queue

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/nodes/pack"
)

func TestSinkAppliesEachNameOnce(t *testing.T) {
	s := newSink()
	if n := s.deliver([]string{"b", "a", "b"}, ""); n != 2 {
		t.Errorf("%d of two names were new", n)
	}
	if n := s.deliver([]string{"a", "c"}, ""); n != 1 {
		t.Errorf("%d of one name were new", n)
	}
	saved := pack.Write(64, s.pack)
	s = &sink{}
	pack.Read(saved, s.pack)
	var pages []string
	for after, more := "", true; more; {
		e := s.effects(after, 2)
		pages = append(pages, fmt.Sprint(e.Names, e.Counts))
		after, more = e.Names[len(e.Names)-1], e.More
	}
	if got := fmt.Sprint(pages); got != "[[a b] [1 1] [c] [1]]" {
		t.Errorf("the effects are %s", got)
	}
}

func TestMergedSinksHaveOneRowPerName(t *testing.T) {
	a, b := newSink(), newSink()
	a.deliver([]string{"x", "y"}, "")
	b.deliver([]string{"y", "z"}, "")
	b.merge("A", 0, a.recent)
	b.merge("A", 0, a.recent)      // once more, late
	b.merge("A", 3, []string{"w"}) // beyond a hole
	a.merge("B", 0, b.recent)
	for _, s := range []*sink{a, b} {
		if e := s.effects("", 10); fmt.Sprint(e.Names, e.Counts) != "[x y z] [1 1 1]" {
			t.Errorf("the rows are %v", e)
		}
	}
	if b.read["A"] != 2 || a.read["B"] != 3 {
		t.Errorf("they have read %v and %v", a.read, b.read)
	}
}

func TestSinkThatCountsDeliveriesDuplicatesEffects(t *testing.T) {
	s := newSink()
	s.deliver([]string{"a"}, sinkNotIdempotent)
	s.deliver([]string{"a"}, sinkNotIdempotent)
	if e := s.effects("", 1); e.Counts[0] != 2 {
		t.Errorf("a name that was delivered twice took effect %d times", e.Counts[0])
	}
}

func TestSinkKeepsSimilarNamesApart(t *testing.T) {
	names := []string{"", "/", "/1", "1", "p", "p/", "p/+1", "p/0", "p/01", "p/1", "p/1/1", "p/10", "p/2", "p/9223372036854775807", "p/9223372036854775808"}
	s := newSink()
	if first, again := s.deliver(names, ""), s.deliver(names, ""); first != len(names) || again != 0 {
		t.Errorf("%d of %d names were new, and then %d", first, len(names), again)
	}
	if got := s.effects("", 100).Names; !slices.Equal(got, names[1:]) {
		t.Errorf("the names after the empty one are %q", got)
	}
}

func TestSinkTrimsOnlyTheOrderOfItsNames(t *testing.T) {
	m := groupOf()
	var names []string
	for n := range 1000 {
		names = append(names, fmt.Sprint("p/", n+1))
	}
	m.sinks["A"].deliver(names, "")
	(&trimSink{"A", 998}).apply(nil, m)
	(&trimSink{"A", 500}).apply(nil, m) // a late one
	snapshot := m.Save(nil)
	if len(snapshot) > 200 {
		t.Errorf("the snapshot has %d bytes", len(snapshot))
	}
	m = groupOf()
	m.Load(nil, snapshot)
	s := m.sinks["A"]
	if fresh := s.deliver(append(names, "q/1"), ""); fresh != 1 || len(s.effects("", 2000).Names) != 1001 {
		t.Errorf("%d names were new, and the sink has %d", fresh, s.names.size)
	}
	if got := fmt.Sprint(s.after(997, 10), s.after(998, 2), s.after(1000, 10)); got != "[] [p/999 p/1000] [q/1]" {
		t.Errorf("pulls get %s", got)
	}
}

func TestPagesOfNamesAreSortedByBytes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	prefixes := []string{"p", "p/", "p/0", "p/1/", "p/12/", "p1/", "q/"}
	random := func() string { return fmt.Sprint(prefixes[r.IntN(len(prefixes))], r.IntN(1<<r.IntN(14))) }
	var set nameSet
	var all []string
	for range 2000 {
		if name := random(); set.add(name) {
			at, _ := slices.BinarySearch(all, name)
			all = slices.Insert(all, at, name)
		}
		after, limit := random(), 1+r.IntN(20)
		from, _ := slices.BinarySearch(all, after+"\x00")
		if got, want := set.page(after, limit), all[from:min(from+limit, len(all))]; !slices.Equal(got, want) {
			t.Fatalf("the page after %s is %v, want %v", after, got, want)
		}
	}
}

func TestPageOfEffectsIsLimitedWhateverItsRequestAllows(t *testing.T) {
	m := groupOf()
	for n := 1; n <= effectsPerReply+1; n++ {
		m.sinks["A"].deliver([]string{fmt.Sprint("p/", n)}, "")
		if n < effectsPerReply {
			continue
		}
		page := m.effects(Effects{Home: "A", Max: 2 * effectsPerReply}).(Effected)
		if len(page.Names) != effectsPerReply || page.More != (n > effectsPerReply) {
			t.Errorf("the page has %d of %d names; more: %t", len(page.Names), n, page.More)
		}
	}
}
