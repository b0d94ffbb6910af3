package multimaster

import (
	"fmt"
	"testing"
)

// This file tests both sides of the thresholds that a simulated run does not cross.

func TestFeedKeepsLimitedChangesForASlowReader(t *testing.T) {
	const keep = 2
	for lacks, want := range map[uint64]int{readerFactor * keep: readerFactor * keep, readerFactor*keep + 1: keep} {
		var f feed
		for i := range lacks {
			f.changes = append(f.changes, written{cell: &cell{at: 1 + i}})
		}
		f.keepFor(reader{id: "b1"})
		f.trim(keep)
		if len(f.changes) != want {
			t.Errorf("a reader lacks %d changes, and the feed keeps %d, want %d", lacks, len(f.changes), want)
		}
	}
}

func TestReplicaSharesOnlyFewAndShortPages(t *testing.T) {
	for _, c := range []struct {
		rows, others int
		shared       bool
	}{{pageKeptRows, 0, true}, {pageKeptRows + 1, 0, false}, {1, pagesKept - 1, true}, {1, pagesKept, false}} {
		r, rows := &replica{}, make([]Row, c.rows)
		first := r.page("first", rows)
		for i := range c.others {
			r.page(fmt.Sprint(i), rows)
		}
		again := r.page("first", rows)
		if len(again) != c.rows || &again[0] == &rows[0] || (&again[0] == &first[0]) != c.shared {
			t.Errorf("%+v: the page has %d rows, or shares the wrong memory", c, len(again))
		}
	}
}
