//go:build linux

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/shirou/gopsutil/v4/cpu"
)

// BenchmarkRealNodesBesideOtherBuild runs this build and the build LAB_OTHER in turn, without faults. Containers are not
// lab's children, so the benchmark also reports the CPU time of the whole machine, which must be idle otherwise. That
// time includes Docker's own, and the start of the nodes.
//
//	LAB_OTHER=/path/to/lab go test ./cmd/lab -run '^$' -bench RealNodes/process -benchtime 1x -timeout 1h
func BenchmarkRealNodesBesideOtherBuild(b *testing.B) {
	other := os.Getenv("LAB_OTHER")
	if other == "" {
		b.Skip("LAB_OTHER is not set")
	}
	for _, on := range []string{"process", "docker"} {
		for _, subject := range []string{"multi-master", "queue", "settlement", "multi-master --rate=2"} {
			b.Run(on+"/"+subject, func(b *testing.B) {
				if on == "docker" && exec.Command("docker", "info").Run() != nil {
					b.Skip("*** SKIPPED: no Docker engine answers")
				}
				args := strings.Fields("run " + subject + " --nemesis none --time 20s --quiet --on " + on)
				args = append(args, "--store", b.TempDir())
				builds := [2]string{other, program(b)}
				var costs [2]cost
				var machine [2]float64
				for b.Loop() {
					for i, lab := range builds {
						machine[i] -= machineCPUSeconds(b)
						costs[i].add(b, lab, args)
						machine[i] += machineCPUSeconds(b)
					}
				}
				for i, prefix := range []string{"other-", ""} {
					costs[i].report(b, prefix)
					b.ReportMetric(machine[i]/float64(b.N), prefix+"machine-cpu-s")
				}
				b.ReportMetric(machine[1]/machine[0], "machine-cpu-ratio")
			})
		}
	}
}

// machineCPUSeconds returns how long the machine's CPUs have been busy.
func machineCPUSeconds(b *testing.B) float64 {
	times, err := cpu.Times(false)
	if err != nil {
		b.Fatal(err)
	}
	t := times[0]
	return t.User + t.Nice + t.System + t.Irq + t.Softirq
}
