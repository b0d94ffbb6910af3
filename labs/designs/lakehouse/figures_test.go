package lakehouse_test

import (
	"fmt"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/internal/figures"
	l "faultlab/nodes/designs/lakehouse"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func TestFigures(t *testing.T) {
	figures.Measure(t)
	took := map[string][]time.Duration{}
	for i, ops := 0, trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}}).History.Ops; i < len(ops); i++ {
		op := &ops[i]
		switch out := op.Out.(type) {
		case l.Committed:
			took["commit in "+op.Region] = append(took["commit in "+op.Region], op.Return-op.Call)
		case l.Rows:
			if out.Price > 0 {
				took["query in "+op.Region] = append(took["query in "+op.Region], op.Return-op.Call)
			}
		}
	}
	for _, region := range []string{"A", "B", "C"} {
		for _, what := range []string{"commit in ", "query in "} {
			figures.Log(t, what+region, took[what+region])
		}
	}
	for _, writers := range []int{1, 4, 16} {
		t.Logf("%d writers on one table: %.1f commits a second", writers, commits(t, writers))
	}
	prices(t)
}

// A bench is a simulated lakehouse without faults, to which a test sends requests directly.
type bench struct {
	t   testing.TB
	c   *sim.Cluster
	top nodes.Topology
}

func open(t testing.TB) *bench {
	top, err := trial.Lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	c, err := sim.Start(nodes.Spec{System: l.System(), Topology: top, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	b := &bench{t, c, top}
	b.run(4 * time.Second)
	return b
}

func (b *bench) run(d time.Duration) {
	if err := b.c.Run(b.c.Now() + d); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) ask(region int, body any, then func(reply any)) {
	at, _ := b.top.Member(l.Engines(b.top)[region])
	b.c.Call(nodes.Member{ID: "c1", Region: at.Region, Zone: at.Zone}, at.ID, body, 10*time.Second, func(reply any, _ bool) { then(reply) })
}

func sale(n int) []l.Value {
	return []l.Value{l.Value(fmt.Sprint(n)), l.Value(fmt.Sprint(n / 100)), l.Text("ulm"), l.Float(float64(n%1000) / 8)}
}

// commits returns the commits per second on one table. The writers are spread over the regions, and each appends its
// next row as soon as it gets a reply.
func commits(t testing.TB, writers int) float64 {
	b, done, asked := open(t), 0, 0
	defer b.c.Close()
	const long = 60 * time.Second
	for i := range writers {
		var next func()
		next = func() {
			asked++
			b.ask(i%3, l.Append{ID: fmt.Sprint(asked), Rows: map[string][][]l.Value{"sales": {sale(asked)}}}, func(reply any) {
				if _, ok := reply.(l.Committed); ok {
					done++
				}
				next()
			})
		}
		next()
	}
	b.run(long)
	return float64(done) / long.Seconds()
}

// prices logs the cost of queries and the storage per row, before and after a compaction.
func prices(t testing.TB) {
	b := open(t)
	defer b.c.Close()
	for i := range 12 {
		rows := [][]l.Value{}
		for n := range 50 {
			rows = append(rows, sale(i*50+n))
		}
		b.ask(0, l.Append{ID: fmt.Sprint(i), Rows: map[string][][]l.Value{"sales": rows}}, func(any) {})
		b.run(time.Second)
	}
	look := func(when string) {
		for _, text := range []string{"select city,sum(price) from sales group by city", "select sum(price) from sales where day=2"} {
			b.ask(1, l.SQL{Text: text}, func(any) {}) // warms the engine's cache
			b.run(time.Second)
			b.ask(1, l.SQL{Text: text}, func(reply any) {
				r := reply.(l.Rows)
				t.Logf("%s a compaction: %s: %d bytes, %d files skipped, price %d", when, text, r.Read, r.Skipped, r.Price)
			})
			b.run(time.Second)
		}
		b.ask(0, l.Expire{}, func(any) {})
		b.run(12 * time.Second)
		size := 0
		for _, id := range l.Stores(b.top) {
			b.c.Call(nodes.Member{ID: "c1", Region: "A", Zone: "A1"}, id, l.List{}, time.Second, func(reply any, _ bool) {
				for _, x := range reply.(l.Listed).Objects {
					size += x.Size
				}
			})
		}
		b.run(time.Second)
		t.Logf("%s a compaction: %.0f bytes are stored for a row, in all copies", when, float64(size)/600)
	}
	look("before")
	for range 4 {
		b.ask(0, l.Compact{Table: "sales"}, func(any) {})
		b.run(time.Second)
	}
	look("after")
}
