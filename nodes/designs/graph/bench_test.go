package graph

import (
	"fmt"
	"math"
	"testing"
	"time"

	"faultlab/nodes/pack"
)

// BenchmarkJob runs whole jobs for several graph sizes and shard counts, as the shards' leaders do, but without a
// network. Real shards work in parallel, so each step counts only the time of its slowest shard.
func BenchmarkJob(b *testing.B) {
	for _, what := range []string{"paths", "rank"} {
		for _, edges := range []int{10_000, 100_000, 1_000_000} {
			for _, shards := range []int{1, 3, 6} {
				b.Run(fmt.Sprint(what, "/edges=", edges, "/shards=", shards), func(b *testing.B) { job(b, what, edges/5, shards) })
			}
		}
	}
}

func job(b *testing.B, what string, vertices, shards int) {
	home, ties := make([]int8, vertices+1), make([][]Tie, vertices+1)
	for v := 1; v <= vertices; v++ {
		home[v] = int8((v - 1) * shards / vertices)
		like := 1 + (v-1)%Vertices // the graph consists of adjacent copies of the initial graph
		for _, t := range Founding()[like] {
			ties[v] = append(ties[v], Tie{1 + (v-like+t.Vertex-1+vertices)%vertices, t.Weight})
		}
		if v%16 == 1 {
			ties[v][0].Vertex = 1 + int(pack.Mix(uint64(v))%uint64(vertices)) // a random edge connects the copies
		}
	}
	best := time.Duration(math.MaxInt64) // the fastest run, because other processes may share the CPU
	steps, messages, crossing := 0, 0, 0
	for b.Loop() {
		took := time.Duration(0)
		all := make([]*engine, shards)
		for i := range all {
			all[i] = emptyEngine(Shards[i], Place{}, what, home)
			all[i].from = 1
		}
		for v := 1; v <= vertices; v++ {
			all[home[v]].add(v, ties[v])
		}
		totals, mail := Totals{}, make([][]Batch, len(Shards))
		for step := 0; ; step++ {
			slowest, sent, next, now := time.Duration(0), 0, make([][]Batch, len(Shards)), Totals{Count: int64(vertices)}
			for i, e := range all {
				began := time.Now()
				for j := range mail[i] {
					e.deliver(&mail[i][j])
				}
				for to, batch := range e.work(totals) {
					next[to] = append(next[to], batch)
					if sent += len(batch.Targets); to != i {
						crossing += len(batch.Targets)
					}
				}
				now.Loose += e.loose
				slowest = max(slowest, time.Since(began))
			}
			took += slowest
			steps++
			messages += sent
			if totals, mail = now, next; sent == 0 && step+1 >= programs[what].steps {
				break
			}
		}
		best = min(best, took)
	}
	each := float64(steps) / float64(b.N)
	b.ReportMetric(best.Seconds()*1000, "ms/job")
	b.ReportMetric(each, "steps")
	b.ReportMetric(float64(best.Nanoseconds())/each/float64(5*vertices), "ns/edge-step")
	b.ReportMetric(float64(messages)/float64(steps)/float64(5*vertices), "messages/edge-step")
	b.ReportMetric(100*float64(crossing)/float64(max(messages, 1)), "%crossing")
}
