package starve

import (
	"slices"
	"testing"
	"time"
)

func TestMonitorRecordsAStallWhenAProcessWaitsForACPU(t *testing.T) {
	const ms = time.Millisecond
	type spans = [][2]time.Duration
	for _, c := range []struct {
		name    string
		threads map[int]usage // after the second from 9 s to 10 s
		want    spans
	}{
		{"a short wait", map[int]usage{1: {0, 200 * ms, 0}}, nil},
		{"a long wait", map[int]usage{1: {0, 300 * ms, 0}}, spans{{9700 * ms, 10000 * ms}}},
		{"waits of several threads", map[int]usage{1: {0, 800 * ms, 0}, 2: {0, 800 * ms, 0}}, spans{{9200 * ms, 10000 * ms}}},
		{"many brief waits", map[int]usage{1: {50 * ms, 400 * ms, 900}, 2: {50 * ms, 300 * ms, 900}}, nil},
		{"brief waits without sleep", map[int]usage{1: {300 * ms, 600 * ms, 900}}, spans{{9400 * ms, 10000 * ms}}},
		{"a wait that began earlier", map[int]usage{1: {0, 3000 * ms, 0}}, spans{{7000 * ms, 10000 * ms}}},
		{"threads that spin", map[int]usage{1: {500 * ms, 500 * ms, 0}, 2: {500 * ms, 500 * ms, 0}}, nil},
	} {
		var m Monitor
		m.Add(0)
		m.record(9000*ms, 10000*ms, map[int]map[int]usage{0: c.threads})
		if got := m.Stalls(nil); !slices.Equal(got, c.want) || m.Starved(0) != (c.want != nil || c.threads[1].waits > 0) {
			t.Errorf("%s: the stalls are %v, want %v; starved: %t", c.name, got, c.want, m.Starved(0))
		}
	}
}

func TestMonitorIgnoresWaitsBeforeTheRunAndMergesStalls(t *testing.T) {
	const s = time.Second
	var m Monitor
	m.Add(0)
	for i, waited := range []time.Duration{9 * s, 9 * s, 10 * s, 11 * s} {
		to := time.Duration(i) * s
		m.record(to-s, to, map[int]map[int]usage{0: {1: {waited: waited}}})
	}
	got := m.Stalls([][2]time.Duration{{3 * s, 4 * s}, {6 * s, 7 * s}})
	if want := [][2]time.Duration{{s, 4 * s}, {6 * s, 7 * s}}; !slices.Equal(got, want) {
		t.Errorf("the stalls are %v, want %v", got, want)
	}
}
