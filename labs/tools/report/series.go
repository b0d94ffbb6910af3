package report

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/latency"
)

// This file aggregates the operations into time columns for the chart. An operation belongs to the column of its call.

// A tally counts operations by outcome.
type tally struct{ ok, failed, unknown int }

func (t *tally) add(o history.Outcome) {
	switch o {
	case history.OK:
		t.ok++
	case history.Failed:
		t.failed++
	default:
		t.unknown++
	}
}

func (t tally) n() int { return t.ok + t.failed + t.unknown }

// A series holds the statistics of a run by time column.
type series struct {
	end   time.Duration
	width time.Duration // of a column
	final time.Duration // when the final phase started; end if it never did

	columns  []tally
	latency  [][]time.Duration // of ok operations, by column, sorted
	gaveUp   []time.Duration   // the longest wait of an unknown operation, by column
	regions  []string
	byRegion [][]tally // region, column
	silence  []gap     // by region: the longest gap under load

	total  tally
	load   []time.Duration // latencies of ok operations under load, sorted
	phases []phase
}

// A gap is a period without a successful operation.
type gap struct{ from, to time.Duration }

// A phase is a phase of the run, with its start and end.
type phase struct {
	name       history.Phase
	start, end time.Duration
}

const (
	minColumns = 40
	maxColumns = 180
	columnOps  = 8 // a column with fewer operations shows mostly noise
)

// columnWidth returns the smallest round width that divides the run into at most the given number of columns.
func columnWidth(end time.Duration, columns int) time.Duration {
	for unit := 10 * time.Millisecond; ; unit *= 10 {
		for _, n := range []time.Duration{1, 2, 5} {
			if end/(n*unit) < time.Duration(columns) {
				return n * unit
			}
		}
	}
}

func newSeries(h *history.History) *series {
	s := &series{end: h.End}
	for i := range h.Ops {
		s.end = max(s.end, h.Ops[i].Return, h.Ops[i].Call)
	}
	s.end = max(s.end, time.Millisecond)
	s.width = columnWidth(s.end, min(max(len(h.Ops)/columnOps, minColumns), maxColumns))
	n := int(s.end/s.width) + 1

	region := map[string]int{}
	add := func(name string) int {
		i, ok := region[name]
		if !ok {
			i = len(s.regions)
			region[name] = i
			s.regions = append(s.regions, name)
			s.byRegion = append(s.byRegion, make([]tally, n))
		}
		return i
	}
	for _, m := range h.Members {
		add(m.Region)
	}
	for i := range h.Ops {
		add(h.Ops[i].Region)
	}
	s.columns, s.latency, s.gaveUp = make([]tally, n), make([][]time.Duration, n), make([]time.Duration, n)

	returns := make([][]time.Duration, len(s.regions))
	for i := range h.Ops {
		op := &h.Ops[i]
		c, r := int(op.Call/s.width), region[op.Region]
		s.total.add(op.Outcome)
		s.columns[c].add(op.Outcome)
		s.byRegion[r][c].add(op.Outcome)
		switch took := op.Return - op.Call; op.Outcome {
		case history.OK:
			s.latency[c] = append(s.latency[c], took)
			if op.Phase == history.Safety || op.Phase == history.Recovery {
				s.load = append(s.load, took)
				returns[r] = append(returns[r], op.Return)
			}
		case history.Unknown:
			s.gaveUp[c] = max(s.gaveUp[c], took)
		}
	}
	for _, l := range s.latency {
		slices.Sort(l)
	}
	slices.Sort(s.load)
	for _, rs := range returns {
		slices.Sort(rs)
		var g gap
		for i := 1; i < len(rs); i++ {
			if rs[i]-rs[i-1] > g.to-g.from {
				g = gap{rs[i-1], rs[i]}
			}
		}
		s.silence = append(s.silence, g)
	}
	s.phases = phases(h, s.end)
	s.final = s.end
	for _, p := range s.phases {
		if p.name == history.Final {
			s.final = p.start
		}
	}
	return s
}

// phases returns the phases of a run. The warm-up starts at 0, recovery at the last heal, and each other phase with its first
// operation.
func phases(h *history.History, end time.Duration) []phase {
	var ps []phase
	begin := func(name history.Phase, t time.Duration) {
		if n := len(ps); n > 0 {
			ps[n-1].end = t
		}
		ps = append(ps, phase{name, t, end})
	}
	for i := range h.Ops {
		name, t := h.Ops[i].Phase, h.Ops[i].Call
		if len(ps) == 0 && name != history.WarmUp && t > 0 {
			begin(history.WarmUp, 0)
		}
		if len(ps) > 0 && ps[len(ps)-1].name == name {
			continue
		}
		if slices.ContainsFunc(ps, func(p phase) bool { return p.name == name }) {
			continue
		}
		if name == history.Recovery && h.Healed > 0 && h.Healed < t {
			t = h.Healed
		}
		if name == history.WarmUp {
			t = 0
		}
		begin(name, t)
	}
	return ps
}

// facts returns the key figures of the run.
func (s *series) facts() []fact {
	fs := []fact{
		{Name: "operations", Value: Number(s.total.n()), Note: "all phases"},
		{Name: "ok", Value: percent(s.total.ok, s.total.n()), Note: Number(s.total.ok)},
		{Name: "unknown", Value: Number(s.total.unknown), Note: "may have taken effect"},
		{Name: "failed", Value: Number(s.total.failed), Note: "had no effect"},
	}
	if len(s.load) > 0 {
		fs = append(fs,
			fact{"median", short(latency.Quantile(s.load, 500)), "latency, ok"},
			fact{"p99", short(latency.Quantile(s.load, 990)), "latency, ok"})
	}
	return fs
}

// region returns the success rate of region r, and a description of its worst periods. Both are "" if the region
// has no operation.
func (s *series) region(r int) (share, worst string) {
	var t tally
	low, lowAt := tally{ok: 1}, 0
	for c, col := range s.byRegion[r] {
		t = tally{t.ok + col.ok, t.failed + col.failed, t.unknown + col.unknown}
		if col.n() > 0 && col.ok*low.n() < low.ok*col.n() {
			low, lowAt = col, c
		}
	}
	if t.n() == 0 {
		return "", ""
	}
	share = fmt.Sprintf("%s of %s", percent(t.ok, t.n()), Number(t.n()))
	if g := s.silence[r]; g.to > g.from {
		worst = fmt.Sprintf("longest time without a success %s, from %s", short(g.to-g.from), at(g.from))
	}
	if low.ok < low.n() {
		worst = fmt.Sprintf("lowest %s at %s; ", percent(low.ok, low.n()), clock(time.Duration(lowAt)*s.width, s.width)) + worst
	}
	return share, worst
}
