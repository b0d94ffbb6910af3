//go:build linux && (amd64 || arm64)

package examples_test

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"
)

// prebuilt is an override file for etcd-releases, with which a run builds nothing. Its argument is a folder of binaries.
const prebuilt = `
services:
  etcd1: {x-lab-go: !override bin/sim/etcd}
  etcd2: {x-lab-go: !override bin/sim/etcd}
  etcd3: {x-lab-go: !override bin/sim/etcd}
x-lab: {client: %s/client lin-kv}
`

// BenchmarkEtcdInTheSimulatorAndOnContainers runs the current etcd with lin-kv under --nemesis all on both runtimes, with
// one seed per iteration. It reports the seconds of load per second of wall time and of CPU time. Both times include the
// start, the recovery, the checkers and the report. The machine must be idle, because its whole CPU time is charged to
// the containers. LAB_TIME replaces the length of a run.
//
//	LAB_DOCKER=1 LAB_SERVERS=2 go test -run '^$' -bench Etcd -benchtime 3x -timeout 1h ./labs/examples
func BenchmarkEtcdInTheSimulatorAndOnContainers(b *testing.B) {
	if os.Getenv("LAB_DOCKER") == "" {
		b.Skip("LAB_DOCKER is not set")
	}
	p, _ := newServer(b, "etcd-releases")
	length := time.Minute
	if text := os.Getenv("LAB_TIME"); text != "" {
		var err error
		length, err = time.ParseDuration(text)
		p.must(err)
	}
	image := fmt.Sprintf("examples-bench-etcd-%d", os.Getpid())
	p.buildEtcdForBothRuntimes(image)

	seed := 0
	run := func(on string) (wall, ownCPU, machineCPU time.Duration) {
		started, busy := time.Now(), p.busyTime()
		lab := p.start("run", "compose.yaml", "lin-kv.yaml", on+".yaml", "--on", on, "--nemesis", "all",
			"--seed", strconv.Itoa(seed), "--time", length.String(), "--set", "ETCD_IMAGE="+image)
		lab.expect(passed)
		return time.Since(started), lab.ProcessState.UserTime() + lab.ProcessState.SystemTime(), p.busyTime() - busy
	}
	var simWall, simCPU, dockerWall, dockerCPU time.Duration
	for b.Loop() {
		seed++
		wall, cpu, _ := run("sim") // the simulated processes are children of lab
		simWall, simCPU = simWall+wall, simCPU+cpu
		wall, _, cpu = run("docker")
		dockerWall, dockerCPU = dockerWall+wall, dockerCPU+cpu
	}
	tested := float64(seed) * float64(length)
	b.ReportMetric(tested/float64(simWall), "sim-s/wall-s")
	b.ReportMetric(tested/float64(simCPU), "sim-s/cpu-s")
	b.ReportMetric(tested/float64(dockerWall), "docker-s/wall-s")
	b.ReportMetric(tested/float64(dockerCPU), "docker-s/cpu-s")
	b.ReportMetric(float64(dockerWall)/float64(simWall), "wall-ratio")
	b.ReportMetric(float64(dockerCPU)/float64(simCPU), "cpu-ratio")
}

// BenchmarkImagesInTheSimulatorAndOnContainers runs the same seeds of two examples on both runtimes, with each runtime's
// default parallelism. It also reports the fixed cost of a simulated run: the CPU time of one more seed with the shortest
// load and recovery phases. The machine must be idle.
//
//	LAB_DOCKER=1 go test -run '^$' -bench Images -benchtime 1x -timeout 1h ./labs/examples
func BenchmarkImagesInTheSimulatorAndOnContainers(b *testing.B) {
	if os.Getenv("LAB_DOCKER") == "" {
		b.Skip("LAB_DOCKER is not set")
	}
	const seeds = 4
	for _, e := range imageExamples()[:2] {
		b.Run(e.name, func(b *testing.B) {
			p := e.newProject(b)
			run := func(args string, seeds int) (wall, cpu time.Duration) {
				started := time.Now()
				lab := p.start(withSeeds(seeds, strings.Fields("run compose.yaml "+args)...)...)
				if <-lab.done; lab.ProcessState.ExitCode() != unknown { // a run of 1 s may judge nothing
					lab.expect(passed)
				}
				return time.Since(started), lab.ProcessState.UserTime() + lab.ProcessState.SystemTime()
			}
			const shortest = "--on sim --nemesis none --time 1s --calm 1s --jobs 1"
			run(shortest, 1) // fills the cache of images
			for b.Loop() {
				_, first := run(shortest, 1)
				_, all := run(shortest, 1+seeds)
				simulated, _ := run("--on sim "+e.safe, seeds)
				containers, _ := run("--on docker "+e.safe, seeds)
				b.ReportMetric((all-first).Seconds()/seeds, "fixed-cpu-s")
				b.ReportMetric(seeds/simulated.Hours(), "sim-seeds/h")
				b.ReportMetric(seeds/containers.Hours(), "docker-seeds/h")
				b.ReportMetric(float64(containers)/float64(simulated), "ratio")
			}
		})
	}
}

// buildEtcdForBothRuntimes builds the binaries and the image, and writes the override files sim.yaml and docker.yaml.
func (p *project) buildEtcdForBothRuntimes(image string) {
	p.Helper()
	p.write("sim.yaml", fmt.Sprintf(prebuilt, "bin/sim"))
	p.write("docker.yaml", fmt.Sprintf(prebuilt, "bin/docker"))
	p.write("bin/docker/Dockerfile", "FROM scratch\nCOPY etcd /usr/local/bin/etcd\n")
	const script = `
		export CGO_ENABLED=0
		cd 3.7.5
		lab build -o ../bin/sim/etcd go.etcd.io/etcd/server/v3
		lab build -o ../bin/sim/client -cover=false ./client
		go build -trimpath -o ../bin/docker/etcd go.etcd.io/etcd/server/v3
		go build -trimpath -o ../bin/docker/client ./client
		docker build --quiet --tag "$0" ../bin/docker`
	if out, err := p.command("sh", "-ec", script, image).CombinedOutput(); err != nil {
		p.Fatalf("build etcd: %v\n%s", err, out)
	}
	p.Cleanup(func() { p.must(exec.Command("docker", "rmi", image).Run()) })
}

// busyTime returns the time for which the machine's processors have worked since it booted.
func (p *project) busyTime() time.Duration {
	p.Helper()
	stat, err := os.ReadFile("/proc/stat")
	p.must(err)
	var user, nice, system, idle, iowait, irq, softirq time.Duration // in ticks of 10 ms
	_, err = fmt.Sscan(strings.TrimPrefix(string(stat), "cpu"), &user, &nice, &system, &idle, &iowait, &irq, &softirq)
	p.must(err)
	return (user + nice + system + irq + softirq) * 10 * time.Millisecond
}
