//go:build unix

package multimaster_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/cmd"
	"faultlab/labs"
	"faultlab/labs/labstest"
	"faultlab/labs/multimaster"
	"faultlab/nodes"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/cluster/sim"
	mm "faultlab/nodes/multimaster"
)

// TestMain lets the test binary also run as a node process.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		os.Exit(cmd.Main(multimaster.Lab()))
	}
	os.Exit(m.Run())
}

// TestMessageCostIsIndependentOfRangeCount complements O13: a single-range transaction costs the same number of messages,
// however many ranges there are.
func TestMessageCostIsIndependentOfRangeCount(t *testing.T) {
	messages := func(ranges int) float64 {
		system, meter := labstest.Metered(multimaster.Lab().System)
		c, err := sim.Start(nodes.Spec{System: system, Topology: scaled(t, ranges), Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		took := load{ranges: ranges, clients: 8, warm: 200 * time.Millisecond, time: time.Second}.run(t, c, func() { meter.Messages = 0 })
		return float64(meter.Messages) / float64(len(took["single"]))
	}
	if two, four := messages(2), messages(4); four > 1.03*two {
		t.Errorf("a transaction takes %.2f messages on two ranges, and %.2f on four", two, four)
	}
}

// handling is the CPU time that BenchmarkScale charges a node for each message it receives. The simulator also models
// fsyncs (0.5 ms, shared by all waiting writes) and round trips (1 ms in a region, 0.6 ms in a zone).
const handling = 20 * time.Microsecond

// BenchmarkScale measures how the throughput of region A grows with its ranges, at three nodes per range. Each client
// writes a key of its own range. A given percentage of transactions also writes to another range of the region. All
// figures are in virtual time. Messages and bytes count all traffic of the nodes, per transaction.
func BenchmarkScale(b *testing.B) {
	var one float64 // transactions per second with one range
	for _, cross := range []int{0, 1, 10, 50} {
		for _, ranges := range []int{1, 2, 4, 8, 16} {
			if cross > 0 && ranges == 1 {
				continue
			}
			b.Run(fmt.Sprintf("cross=%d/ranges=%d", cross, ranges), func(b *testing.B) {
				for b.Loop() {
					system, meter := labstest.Metered(multimaster.Lab().System)
					c, err := sim.Start(nodes.Spec{System: system, Topology: scaled(b, ranges), Seed: 1, Handling: handling})
					if err != nil {
						b.Fatal(err)
					}
					// The run is too short to trigger an automatic split.
					l := load{ranges: ranges, cross: cross, clients: 64, warm: 500 * time.Millisecond, time: time.Second}
					rate := l.report(b, l.run(b, c, func() { meter.Messages, meter.Bytes = 0, 0 }))
					b.ReportMetric(float64(meter.Messages)/rate, "messages/txn")
					b.ReportMetric(float64(meter.Bytes)/rate, "bytes/txn")
					if ranges == 1 {
						one = rate
					}
					if one > 0 {
						b.ReportMetric(rate/(one*float64(ranges)), "of-linear")
					}
				}
			})
		}
	}
}

// BenchmarkScaleOnProcesses is like BenchmarkScale, but runs each node as a process with a real network and disk. The
// nodes, clients and message router share one machine.
func BenchmarkScaleOnProcesses(b *testing.B) {
	for _, cross := range []int{0, 10, 50} {
		for _, ranges := range []int{1, 2} {
			if cross > 0 && ranges == 1 {
				continue
			}
			for _, clients := range []int{1, 8, 64} {
				b.Run(fmt.Sprintf("cross=%d/ranges=%d/clients=%d", cross, ranges, clients), func(b *testing.B) {
					for b.Loop() {
						c, err := process.StartOwn(nodes.Spec{System: multimaster.Lab().System, Topology: scaled(b, ranges), Seed: 1, Observer: deaf{}})
						if err != nil {
							b.Fatal(err)
						}
						l := load{ranges: ranges, cross: cross, clients: clients, warm: 500 * time.Millisecond, time: 2 * time.Second}
						l.report(b, l.run(b, c, func() {}))
					}
				})
			}
		}
	}
}

// deaf ignores everything that the cluster reports.
type deaf struct{}

func (deaf) Event(time.Duration, nodes.ID, any)  {}
func (deaf) Reached(nodes.ID, string)            {}
func (deaf) Log(time.Duration, nodes.ID, string) {}

// scaled returns the lab's topology with three nodes in region A for each range.
func scaled(t testing.TB, ranges int) nodes.Topology {
	top, err := multimaster.Lab().Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for i := 3; i < 3*ranges; i++ {
		top.Members = append(top.Members, nodes.Member{ID: nodes.ID(fmt.Sprint("a", i+1)), Region: "A", Zone: fmt.Sprint("A", i%3+1)})
	}
	return top
}

// A load is a set of clients that each keep one transaction in flight.
type load struct {
	ranges, clients int // clients of each range
	cross           int // percentage of transactions that write to two ranges
	warm, time      time.Duration
}

// run applies the load to a cluster, measures from the time begins, and closes the cluster. It returns the latencies of
// committed transactions, separately for one range and for two.
func (l load) run(t testing.TB, c labs.Cluster, begins func()) (took map[string][]time.Duration) {
	defer c.Close()
	goOn := func(d time.Duration) {
		if err := c.Run(c.Now() + d); err != nil {
			t.Fatal(err)
		}
	}
	goOn(5 * time.Second)
	took = map[string][]time.Duration{}
	draw := rand.New(rand.NewPCG(1, 1))
	until := c.Now() + l.warm + l.time
	for i := range l.ranges * l.clients {
		own, zone, number := i%l.ranges, i/l.ranges%3, uint64(0)
		from := nodes.Member{ID: nodes.ID(fmt.Sprint("s", i)), Region: "A", Zone: fmt.Sprint("A", zone+1)}
		gateway := nodes.ID(fmt.Sprint("a", 3*own+zone+1)) // the range's replica in the client's zone
		key := func(r int) string { return fmt.Sprintf("A%d/s%d", r+1, i) }
		var next func()
		next = func() {
			if c.Now() >= until {
				return
			}
			number++
			kind, ops := "single", []mm.Op{{F: mm.Write, Key: key(own), Value: int64(number)}}
			if draw.IntN(100) < l.cross {
				other := (own + 1 + draw.IntN(l.ranges-1)) % l.ranges
				kind, ops = "cross", append(ops, mm.Op{F: mm.Write, Key: key(other), Value: int64(number)})
			}
			began := c.Now()
			c.Call(from, gateway, mm.Txn{Session: string(from.ID), Number: number, Ops: ops}, 2*time.Second, func(reply any, ok bool) {
				if _, done := reply.(mm.TxnOK); done && c.Now() > until-l.time {
					took[kind] = append(took[kind], c.Now()-began)
				}
				next()
			})
		}
		next()
	}
	goOn(l.warm)
	begins()
	goOn(l.time)
	if len(took) == 0 {
		t.Fatal("nothing was committed")
	}
	return took
}

// report reports latencies, and returns the transactions committed per second.
func (l load) report(b *testing.B, took map[string][]time.Duration) float64 {
	done := 0
	for kind, all := range took {
		slices.Sort(all)
		done += len(all)
		b.ReportMetric(float64(all[len(all)/2].Microseconds())/1000, kind+"-p50-ms")
		b.ReportMetric(float64(all[len(all)*99/100].Microseconds())/1000, kind+"-p99-ms")
	}
	rate := float64(done) / l.time.Seconds()
	b.ReportMetric(rate, "txn/s")
	return rate
}
