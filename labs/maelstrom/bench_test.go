//go:build unix

package maelstrom

import (
	"context"
	"runtime"
	"syscall"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/guest"
	"faultlab/nodes/cluster/process"
)

// BenchmarkRaft is what a minute of lin-kv costs with a node on Raft, compiled to WebAssembly and as processes: 100 requests a
// second to five nodes, without faults.
func BenchmarkRaft(b *testing.B) {
	for _, on := range []struct {
		name   string
		system []string
		start  func(nodes.Spec) (labs.Cluster, error)
	}{
		{"sim", wasm, func(s nodes.Spec) (labs.Cluster, error) { return guest.Start(s) }},
		{"process", nil, func(s nodes.Spec) (labs.Cluster, error) { return process.Start(s) }},
	} {
		b.Run(on.name, func(b *testing.B) {
			program := builtFor(b, on.system, "start/go/go.mod", "testdata/raft/*.go")
			if on.name == "sim" {
				if err := guest.Runnable(program); err != nil { // which compiles it, as the first run of a program does
					b.Fatal(err)
				}
			}
			runtime.GC()
			before := cpu(b)
			for b.Loop() {
				r, err := labs.Do(context.Background(), LinKV(), labs.Options{
					Seed: 1, Time: 48 * time.Second, Nemesis: []string{"none"}, On: on.name, Program: []string{program}, Start: on.start,
				})
				if err != nil {
					b.Fatal(err)
				}
				if r.Verdict != history.Pass {
					b.Fatalf("%s: %s", r.Verdict, r.Reason)
				}
			}
			b.ReportMetric((cpu(b)-before).Seconds()/float64(b.N), "CPU-s/run")
		})
	}
}

// cpu is the time of processors that this process has had, and those that it has seen end.
func cpu(b *testing.B) (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var u syscall.Rusage
		if err := syscall.Getrusage(who, &u); err != nil {
			b.Fatal(err)
		}
		sum += time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return sum
}
