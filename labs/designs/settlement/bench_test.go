//go:build unix

package settlement_test

import (
	"context"
	"io"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/tools/report"
	s "faultlab/nodes/designs/settlement"
)

// BenchmarkRun measures all of lab run settlement --nemesis partition: the run, the checkers, the report and the run
// folder.
func BenchmarkRun(b *testing.B) { benchmarkRun(b, "partition", time.Minute) }

// BenchmarkLength measures the cost of a virtual second in runs of several lengths. That cost must not grow much.
func BenchmarkLength(b *testing.B) {
	for _, length := range []time.Duration{time.Minute, 5 * time.Minute} {
		b.Run(length.String(), func(b *testing.B) { benchmarkRun(b, "partition", length) })
	}
}

// BenchmarkCalm counts the messages between nodes per payment, without faults. The count includes heartbeats, retries,
// screening, quotes and messages between shards.
func BenchmarkCalm(b *testing.B) { benchmarkRun(b, "none", time.Minute) }

func benchmarkRun(b *testing.B, nemesis string, length time.Duration) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // the same setting as in package cmd
	lab := settlement.Lab()
	dir := filepath.Join(b.TempDir(), "run")
	var virtual time.Duration
	payments, messages := map[string]bool{}, uint64(0)
	began := processorTime(b)
	for b.Loop() {
		run, err := labs.Do(context.Background(), lab, labs.Options{Seed: 1, Nemesis: []string{nemesis}, Time: length, Start: trial.Start})
		if err != nil {
			b.Fatal(err)
		}
		page := func(w io.Writer) error { return report.Write(w, run, report.Options{Files: labs.Files()}) }
		if _, err := run.Save(dir, labs.Origin{}, lab.System, page); err != nil {
			b.Fatal(err)
		}
		virtual += run.History.End
		clear(payments)
		for i := range run.History.Ops {
			if paid, ok := run.History.Ops[i].Out.(s.Paid); ok {
				payments[paid.Payment] = true
			}
		}
		messages = run.Cluster.(interface{ Carried() uint64 }).Carried()
	}
	spent := processorTime(b) - began
	b.ReportMetric(virtual.Seconds()/spent.Seconds(), "virtual-s/cpu-s")
	b.ReportMetric(float64(len(payments)), "payments")
	b.ReportMetric(float64(messages)/float64(len(payments)), "messages/payment")
}

// processorTime returns the CPU time that this process has used so far.
func processorTime(b *testing.B) time.Duration {
	b.Helper()
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
