//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"faultlab/labs"
)

// BenchmarkBesideOtherBuild runs this build and the build LAB_OTHER in turn, on a plan that the other build generates.
// Each iteration is one pair. LAB_SUBJECT replaces the three headline designs with the given arguments of lab run. The case
// "growth" runs 3 and 30 minutes of all faults, and reports the ratio of their CPU times for each build.
//
//	LAB_OTHER=/path/to/lab go test ./cmd/lab -run '^$' -bench ^BenchmarkBeside//set -benchtime 3x
//	LAB_OTHER=/path/to/lab go test ./cmd/lab -run '^$' -bench ^BenchmarkBeside//growth -benchtime 1x -timeout 2h
func BenchmarkBesideOtherBuild(b *testing.B) {
	other := os.Getenv("LAB_OTHER")
	if other == "" {
		b.Skip("LAB_OTHER is not set")
	}
	subjects := map[string]string{"multi-master": "multi-master", "queue": "queue", "settlement": "settlement"}
	if args := os.Getenv("LAB_SUBJECT"); args != "" {
		subjects = map[string]string{"subject": args}
	}
	cases := []struct {
		name, length, seeds string
		alone               bool // the other build may need more memory than the machine has
	}{{"set", "1m", "8", false}, {"1m", "1m", "", false}, {"10m", "10m", "", false}, {"1h", "1h", "", true}}
	for name, subject := range subjects {
		b.Run(name, func(b *testing.B) {
			b.Run("growth", func(b *testing.B) { compareGrowth(b, other, subject) })
			for _, c := range cases {
				b.Run(c.name, func(b *testing.B) {
					args := slices.Concat([]string{"run", "--seed", "1", "--time", c.length}, strings.Fields(subject))
					args = append(args, "--plan", partitionPlan(b, other, args), "--store", b.TempDir(), "--quiet")
					var summary string
					if c.seeds != "" {
						summary = filepath.Join(b.TempDir(), "set.json")
						args = append(args, "--seeds", c.seeds, "--format", "json="+summary)
					}
					this := program(b)
					ours, theirs := cost{summary: summary}, cost{summary: summary}
					for b.Loop() {
						if !c.alone {
							theirs.add(b, other, args)
						}
						ours.add(b, this, args)
					}
					ours.report(b, "")
					if !c.alone {
						theirs.report(b, "other-")
						b.ReportMetric(theirs.cpuSeconds/ours.cpuSeconds, "speed-ratio")
					}
				})
			}
		})
	}
}

// compareGrowth measures a short and a long run of each build. A seed in subject replaces the default one.
func compareGrowth(b *testing.B, other, subject string) {
	builds := []struct {
		prefix, lab string
		short, long cost
	}{{prefix: "other-", lab: other}, {lab: program(b)}}
	args := slices.Concat([]string{"run", "--seed", "1", "--nemesis", "all"}, strings.Fields(subject),
		[]string{"--store", b.TempDir(), "--quiet", "--time"})
	for b.Loop() {
		for i := range builds {
			build := &builds[i]
			build.short.add(b, build.lab, append(args, "3m"))
			build.long.add(b, build.lab, append(args, "30m"))
		}
	}
	for _, build := range builds {
		build.short.report(b, build.prefix+"3m-")
		build.long.report(b, build.prefix+"30m-")
		b.ReportMetric(build.long.cpuSeconds/build.short.cpuSeconds, build.prefix+"growth")
	}
}

// BenchmarkFaultsBesideOtherBuild compares the faults that this build and the build LAB_OTHER inject per CPU-hour, in sets
// without --time. Each build runs its own copy of an example, after a short run that fills its caches. The variables
// POSTGRES_IMAGE and MARIADB_IMAGE may name the examples' stand-ins. Commit ff7e1c87 cannot start Galera in the simulator.
//
//	LAB_OTHER=/path/to/lab go test ./cmd/lab -run '^$' -bench FaultsBeside -benchtime 1x -timeout 2h
func BenchmarkFaultsBesideOtherBuild(b *testing.B) {
	other := os.Getenv("LAB_OTHER")
	if other == "" {
		b.Skip("LAB_OTHER is not set")
	}
	for _, e := range []struct{ example, safe string }{
		{"postgres-replica", "--set=synchronous_commit=on"},
		{"mariadb-galera", "--set=innodb_flush_log_at_trx_commit=1"},
		{"etcd-releases", "--set=etcd=3.7.5"},
	} {
		b.Run(e.example, func(b *testing.B) {
			theirs, ours := faultsPerCPUHour(b, other, e.example, e.safe), faultsPerCPUHour(b, program(b), e.example, e.safe)
			b.ReportMetric(ours, "faults/cpu-h")
			b.ReportMetric(theirs, "other-faults/cpu-h")
			b.ReportMetric(ours/theirs, "ratio")
		})
	}
}

// faultsPerCPUHour runs twelve seeds of an example for each iteration, which is one cycle of the turns of "all".
func faultsPerCPUHour(b *testing.B, lab, example, safe string) float64 {
	dir := filepath.Join(b.TempDir(), example)
	if out, err := exec.Command(lab, "init", dir, "--example", example).CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	summary := filepath.Join(dir, "set.json")
	run := []string{"run", dir, "--on=sim", safe, "--store", b.TempDir(), "--format", "json=" + summary}
	spent := cost{summary: summary}
	new(cost).add(b, lab, append(run, "--seed=2", "--nemesis=none", "--time=1s"))
	spent.add(b, lab, append(run, "--seeds", strconv.Itoa(12*b.N)), 1) // Galera may need an operator to recover
	return float64(spent.faults) / spent.cpuSeconds * time.Hour.Seconds()
}

// partitionPlan returns the path of a plan with the partitions that lab generates for a run.
func partitionPlan(b *testing.B, lab string, args []string) string {
	generate := exec.Command(lab, slices.Concat(args, []string{"--nemesis", "partition", "--print-plan"})...)
	generate.Stderr = os.Stderr
	plan, err := generate.Output()
	if err != nil {
		b.Fatal(err)
	}
	path := filepath.Join(b.TempDir(), "plan.yaml")
	if err := os.WriteFile(path, plan, 0o666); err != nil {
		b.Fatal(err)
	}
	return path
}

// A cost is the total CPU time of some commands and their children, and the peak memory of the largest process.
type cost struct {
	cpuSeconds float64
	peakKiB    int64

	summary            string // the path to which each command writes its set as JSON, or ""
	operations, faults int    // in those sets
}

// add runs lab. The verdict may be unknown, because a planned partition of the leader may find no leader.
// alsoAccepted has further exit statuses.
func (c *cost) add(b *testing.B, lab string, args []string, alsoAccepted ...int) {
	run := exec.Command(lab, args...)
	out, err := run.CombinedOutput()
	if slices.Contains(append(alsoAccepted, 2), run.ProcessState.ExitCode()) {
		b.Logf("%s", out)
	} else if err != nil {
		b.Fatalf("%s: %v\n%s", run, err, out)
	}
	c.cpuSeconds += (run.ProcessState.UserTime() + run.ProcessState.SystemTime()).Seconds()
	c.peakKiB = max(c.peakKiB, int64(run.ProcessState.SysUsage().(*syscall.Rusage).Maxrss))
	if c.summary == "" {
		return
	}
	var set labs.Set
	text, err := os.ReadFile(c.summary)
	if err := cmp.Or(err, json.Unmarshal(text, &set)); err != nil {
		b.Fatal(err)
	}
	for _, line := range set.Runs {
		c.operations += line.Operations.Asked
		c.faults += line.Faults
	}
}

func (c *cost) report(b *testing.B, prefix string) {
	b.ReportMetric(c.cpuSeconds/float64(b.N), prefix+"cpu-s")
	b.ReportMetric(float64(c.peakKiB)*1024/1e6, prefix+"peak-MB")
	if c.operations > 0 {
		b.ReportMetric(c.cpuSeconds*1e6/float64(c.operations), prefix+"cpu-µs/request")
	}
}
