package queue

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

func TestFinalTimeGrowsWithTheChainOfUnfinishedShards(t *testing.T) {
	const shards = 21
	topology, err := Lab().Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, served string
		committed    uint64 // shards that the sink group has finished
		foreign      bool
		extra        time.Duration
	}{
		{name: "no backlog", served: "A", committed: shards},
		{name: "backlog in the last shard", served: "A", committed: shards - 1},
		{name: "ten local steps", served: "C", committed: 10, extra: 10 * 300 * time.Millisecond},
		{name: "twenty remote steps", served: "A", extra: 20 * (300 + 7*120) * time.Millisecond},
		{name: "third-party nodes", served: "A", foreign: true},
	} {
		d := q.Described{Served: c.served}
		var parents []q.Shard
		for i := range uint64(shards) {
			s := q.State{Shard: q.Shard{Range: "C/0000-3fff", Epoch: i + 1}, End: 1, Parents: parents}
			s.Cursors = []q.Reading{{Group: plainGroup, Seq: 1}}
			if i < c.committed {
				s.Cursors = append(s.Cursors, q.Reading{Group: sinkGroup, Seq: 1})
			}
			d.Shards = append(d.Shards, s)
			parents = []q.Shard{s.Shard}
		}
		w := newWorkload(topology, rand.New(rand.NewPCG(1, 1))).(*workload)
		w.foreign = c.foreign
		w.described(d, &history.Op{Region: "B", In: q.Describe{Home: "C"}})
		if got := w.FinalTime(); got != drainTime+c.extra {
			t.Errorf("%s: the final reads get %s, want %s", c.name, got, drainTime+c.extra)
		}
	}
}

func TestWaitingConsumerDescribesLongLineageLessOften(t *testing.T) {
	topology, err := Lab().Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for shards, want := range map[int]int{longLineage: 30, 500: 3, 5000: 2} {
		w := newWorkload(topology, rand.New(rand.NewPCG(1, 1))).(*workload)
		c := &labs.Client{Member: nodes.Member{ID: "c4", Region: "A"}, Rand: rand.New(rand.NewPCG(1, 1))}
		d := q.Described{Served: "A", Shards: slices.Repeat([]q.State{{End: 1}}, shards)}
		for _, m := range w.consumer(c).members {
			m.joined, m.joinEvery = true, math.MaxInt
		}
		got := 0
		for w.now = time.Hour; w.now < time.Hour+3*time.Second; {
			r, _ := w.Next(c, history.Final)
			if _, is := r.Body.(q.Describe); is {
				got++
				w.described(d, &history.Op{Region: "A", In: r.Body, Phase: history.Final, Call: w.now, Return: w.now})
			}
			w.now += r.Rest
		}
		if got != want {
			t.Errorf("%d shards were described %d times in 3 s, want %d", shards, got, want)
		}
	}
}
