//go:build linux && (amd64 || arm64)

package examples_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/inspect"
)

// The tests of this file run ordinary images in the simulator: make test-examples and make test-servers. Docker only
// builds the images.

// A simulatedImages is an example whose services run images.
type simulatedImages struct {
	name       string
	inTestdata bool             // it is a folder of testdata, and not an example of lab init
	prepare    func(p *project) // may be nil
	// unsafe are the arguments of lab run with which the example fails on containers, and violation is part of the output.
	unsafe, violation string
	safe              string // the arguments with which it passes
}

func imageExamples() []simulatedImages {
	return []simulatedImages{{
		name:   "redis-sentinel",
		unsafe: "--nemesis partition:leader --time 20s", violation: "W1 no-lost-writes",
		safe: "--nemesis partition:leader --time 20s --set wait=2",
	}, {
		name:   "postgres-replica",
		unsafe: "--nemesis failover --time 10s", violation: "W1 no-lost-writes",
		safe: "--nemesis failover --time 10s --set synchronous_commit=on",
	}, {
		name:   "etcd",
		unsafe: "--nemesis partition:leader --time 10s --set reads=serializable", violation: "C1 linearizable",
		safe: "--time 15s",
	}, {
		name: "antithesis", prepare: func(p *project) { p.run("sh", "build.sh") },
		unsafe: "--time 20s --seeds 2 --set bug=true", violation: "the replica's log has no gaps",
		safe: "--time 20s",
	}, {
		name: "zookeeper", inTestdata: true,
		unsafe: "--nemesis partition --time 15s --seeds 2 --set reads=local", violation: "C1 linearizable",
		safe: "--time 15s",
	}, {
		name: "sqlite", inTestdata: true,
		prepare: func(p *project) { p.run("sh", "build.sh") },
		unsafe:  "--nemesis power-loss:all --time 10s --seeds 2 --set synchronous=NORMAL", violation: "W1 no-lost-writes",
		safe: "--time 15s",
	}}
}

// newProject returns a copy of the example, whose images exist.
func (e simulatedImages) newProject(t testing.TB) (p *project) {
	if e.inTestdata {
		p = newFolder(t)
		p.dir = filepath.Join(t.TempDir(), e.name) // results.json has the name of the folder
		p.must(os.CopyFS(p.dir, os.DirFS(filepath.Join("testdata", e.name))))
	} else {
		p = newSimulated(t, e.name)
	}
	if _, err := os.Stat(filepath.Join(p.dir, "standin")); err == nil {
		p.buildImage(e.name, "standin/build.sh")
	}
	if e.prepare != nil {
		e.prepare(p)
	}
	return p
}

func simulatedRun(args string) []string {
	return append([]string{"run", "compose.yaml", "--on", "sim"}, strings.Fields(args)...)
}

// failInSimulator returns the output of a failed run with these arguments. It first tries the seed that is stored for the bug.
func (p *project) failInSimulator(bug, args string) string {
	p.Helper()
	var lab *process
	repeat := func(seed string) (ok bool) {
		lab, ok = p.failWithSeed(seed, simulatedRun(args))
		return ok
	}
	convict(p, bug, repeat, func() (seed string, found bool) {
		seed, lab = p.firstFailure(simulatedRun(args))
		return seed, true
	})
	return lab.words()
}

func TestComposeImagesReachTheSameVerdictsInTheSimulator(t *testing.T) {
	skipIfBrief(t)
	for _, e := range imageExamples() {
		t.Run(e.name, func(t *testing.T) {
			needDocker(t)
			t.Parallel()
			projects := [2]*project{e.newProject(t), e.newProject(t)}
			first := projects[0]
			first.contains(first.failInSimulator("images/"+e.name, e.unsafe), e.violation)

			var sets [2]labs.Set
			for i, p := range projects {
				p.lab(passed, simulatedRun(e.safe+" --seeds 2 --keep all --format json=set.json --jobs "+[]string{"1", "2"}[i])...)
				p.must(json.Unmarshal([]byte(p.read("set.json")), &sets[i]))
			}
			for _, run := range sets[0].Runs {
				if run.Faults == 0 {
					t.Errorf("seed %d had no fault", run.Seed)
				}
			}
			expectSameBytes(t, projects, sets, 1)
			first.lab(passed, "replay", "--exact", sets[0].Runs[0].Folder)
		})
	}
}

func TestComposeSimulatedPostgreSQLFailureBecomesRegression(t *testing.T) {
	skipIfBrief(t)
	needDocker(t)
	t.Parallel()
	p := simulatedImages{name: "postgres-replica"}.newProject(t)
	p.failInSimulator("images/postgres-replica-slow", "--nemesis failover,slow --time 10s")
	p.lab(failed, "shrink", "--attempts", "5", "--budget", "30s", "--save", "bug.yaml")
	p.contains(p.lab(failed, "explain", "--no-shrink", "--budget", "0.1"), "custom:failover starts")
	if !p.catches("bug.yaml") {
		t.Errorf("the regression file does not catch the lost writes:\n%s", p.read("bug.yaml"))
	}
}

func TestComposeInspectFindsWhenARowReachedTheReplica(t *testing.T) {
	skipIfBrief(t)
	needDocker(t)
	t.Parallel()
	p := simulatedImages{name: "postgres-replica"}.newProject(t)
	p.write("plan.yaml", "format: 1\nfaults: [{kind: clog, links: [primary>replica], quality: {hold: true}, at: 0s, for: 2s}]\n")
	p.lab(passed, simulatedRun("--plan plan.yaml --time 3s")...)
	var window struct{ Windows []history.Window }
	p.must(json.Unmarshal([]byte(p.read("store/latest/run.json")), &window))
	healed := window.Windows[0].End
	before := healed - 100*time.Millisecond
	ask := func(question, node string, flags ...string) string {
		query := []string{"--node", node, "--format", "json", "--", "psql", "-U", "postgres", "-Atc", "SELECT max(value) > 100 FROM items"}
		return p.lab(passed, slices.Concat([]string{"inspect", question}, flags, query)...)
	}
	p.contains(ask("exec", "primary", "--at", before.String()), `"output": "t\n"`, `"alone": true`)
	var found struct{ Before, After inspect.Answer }
	answer := ask("when", "replica", "--from", before.String(), "--to", (healed + 100*time.Millisecond).String(), "--within", "50ms")
	p.must(json.NewDecoder(strings.NewReader(answer[strings.Index(answer, "{"):])).Decode(&found))
	if found.Before.Text == "t\n" || found.After.Text != "t\n" || (found.After.At-healed).Abs() > 50*time.Millisecond {
		t.Errorf("the link was healed at %s, and the bisection found %+v", healed, found)
	}
}

// slowDisksLosePower is a plan for Galera. The slow disks keep a periodic flush from saving the last commits by chance.
const slowDisksLosePower = `
format: 1
faults:
  - {kind: disk, form: slow, nodes: [db1, db2, db3], at: 2s, for: 3s, damage: {form: slow, delay: 3s}}
  - {kind: power-loss, form: all, nodes: [db1, db2, db3], at: 4s, for: 2s}
`

// These systems need ss, /proc/net, chroot, timers on CPU time or rare socket options. Each needs one seed, whatever
// LAB_SERVERS says, because a run of Galera or RabbitMQ takes one or two minutes.
func TestServersInImagesFailOnlyWithAnUnsafeSetting(t *testing.T) {
	serverSeeds(t)
	if exec.Command("docker", "info").Run() != nil {
		t.Skip("*** SKIPPED: no Docker engine answers, so the images cannot be built")
	}
	const powerLoss = "--nemesis power-loss:all --time 6s --set "
	const flush = "--plan plan.yaml --time 8s --set innodb_flush_log_at_trx_commit="
	turns := map[string]int{"haproxy": haproxyTurn, "mariadb-galera": galeraTurn, "rabbitmq": rabbitMQTurn}
	for _, e := range []simulatedImages{{
		name: "haproxy", inTestdata: true,
		unsafe: powerLoss + "sync=false", safe: powerLoss + "sync=true",
	}, {
		name: "mariadb-galera", prepare: func(p *project) { p.write("plan.yaml", slowDisksLosePower) },
		unsafe: flush + "0", safe: flush + "1",
	}, {
		name: "rabbitmq", inTestdata: true,
		unsafe: powerLoss + "queue=classic", safe: powerLoss + "queue=quorum",
	}} {
		t.Run(e.name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turns[e.name], serverTurns)
			skipWithoutPackagesOf(t, e.name)
			t.Parallel()
			p := e.newProject(t)
			p.contains(p.failInSimulator("images/"+e.name, e.unsafe), "W1 no-lost-writes")
			output := p.lab(passed, simulatedRun(e.safe)...)
			p.contains(output, "after power-loss of")
			if strings.Contains(output, "does not support") {
				t.Errorf("the system used a call that the simulator lacks:\n%s", output)
			}
		})
	}
}
