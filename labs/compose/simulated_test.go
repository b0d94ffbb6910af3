//go:build linux && (amd64 || arm64)

package compose

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// replicated is the project in testdata, built once. Its binaries are removed when the tests end.
var replicated = sync.OnceValues(func() (*System, error) {
	return Load(context.Background(), []string{"testdata/replicated"}, Options{Automatic: true})
})

// withBinaries returns a folder that has the files, and the programs of testdata/replicated as bin/server and bin/client.
func withBinaries(t *testing.T, files map[string]string) string {
	t.Helper()
	s, err := replicated()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte(text), 0o666)); err != nil {
			t.Fatal(err)
		}
	}
	bin := filepath.Join(dir, "bin")
	if err := errors.Join(os.Mkdir(bin, 0o777),
		os.Symlink(s.simulation.services[0].Program.Path, filepath.Join(bin, "server")),
		os.Symlink(s.simulation.client.Program.Path, filepath.Join(bin, "client"))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// setClient opts out of convergence, because the test server never repairs an add that reached only some nodes.
const setClient = "\nx-lab:\n  workload: set\n  client: bin/client\n  rate: 20\n  every_node: false\n"

// loadSimulated loads a compose file that may use the binaries, and returns it with its notes.
func loadSimulated(t *testing.T, compose string, files map[string]string) (*System, []string) {
	t.Helper()
	all := map[string]string{"compose.yaml": compose}
	maps.Copy(all, files)
	var notes []string
	s, err := Load(t.Context(), []string{withBinaries(t, all)}, Options{
		Simulated: true, Note: func(text string) { notes = append(notes, text) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s, notes
}

func simulate(s *System, seed uint64, d time.Duration, faults ...string) (*labs.Run, error) {
	return labs.Do(context.Background(), s.Lab(), labs.Options{
		Seed: seed, Time: d, Nemesis: faults, On: "sim",
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(context.Background(), spec) },
	})
}

func mustSimulate(t *testing.T, s *System, d time.Duration, faults ...string) *labs.Run {
	t.Helper()
	run, err := simulate(s, 1, d, faults...)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func logOf(run *labs.Run, id nodes.ID) string { return strings.Join(run.Logs[id], "\n") }

func expectText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%q is missing from:\n%s", part, got)
		}
	}
}

func TestSimulatedServerPassesUnlessItOmitsFsync(t *testing.T) {
	correct, err := replicated()
	if err != nil {
		t.Fatal(err)
	}
	if run := mustSimulate(t, correct, 6*time.Second, "power-loss:all"); run.Verdict != history.Pass {
		t.Errorf("with fsync: %s: %s", run.Verdict, run.Reason)
	}
	faulty, err := Load(t.Context(), []string{"testdata/replicated"}, Options{
		Simulated: true, Set: map[string]string{"fsync": "false"},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer faulty.Close()
	if run := mustSimulate(t, faulty, 6*time.Second, "power-loss:all"); run.Verdict != history.Fail {
		t.Errorf("without fsync: %s: %s", run.Verdict, run.Reason)
	}
	if changed := faulty.ChangedPrograms(correct.Lab()); len(changed) > 0 || len(faulty.about.Programs) != 4 {
		t.Errorf("a second build changed %v of %v", changed, faulty.about.Programs)
	}
	faulty.about.Programs["n2"] = "other"
	if changed := faulty.ChangedPrograms(correct.Lab()); !slices.Equal(changed, []string{"n2"}) {
		t.Errorf("the changed programs are %v", changed)
	}
	if _, o := Source(correct.Lab()); !o.Simulated {
		t.Error("the saved description does not select the simulator")
	}
}

func TestSimulationIsDeterministicAcrossFoldersAndParallelRuns(t *testing.T) {
	const compose = `services:
  n: {x-lab-go: bin/server, deploy: {replicas: 3}, command: ["-peers", "n-1,n-2,n-3", "-show", "/etc/hosts /etc/hostname"]}
` + setClient
	record := func(s *System, seed uint64) string {
		run, err := simulate(s, seed, 8*time.Second, "kill:leader", "pause", "partition")
		if err != nil {
			return err.Error()
		}
		var text bytes.Buffer
		fmt.Fprintf(&text, "%v\n%+v\n%+v\n%v", run.Verdict, run.History.Ops, run.History.Events, run.Logs)
		return text.String()
	}
	first, _ := loadSimulated(t, compose, nil)
	want := record(first, 7)
	expectText(t, want, "pass\n", "/etc/hosts has")

	t.Setenv("LEAK", "1")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(5))
	second, _ := loadSimulated(t, compose, nil)
	var same, other string
	var runs sync.WaitGroup
	runs.Go(func() { same = record(second, 7) })
	runs.Go(func() { other = record(second, 8) })
	runs.Wait()
	if same != want || other == want {
		t.Errorf("the same seed gave the same run: %v; another seed did: %v", same == want, other == want)
	}
}

func TestAStarlarkModelJudgesASimulation(t *testing.T) {
	const model = `init = set()
def generate(rand):
    return rand.choice([{"f": "read"}, {"f": "add", "value": rand.unique()}])
def step(state, op, result):
    if op["f"] == "add":
        return state | set([str(op["value"])])
    if result != UNKNOWN and set(result) != state:
        fail("the set is", state)
    return state
`
	for services, want := range map[string]history.Verdict{
		"a: {command: server}":                       history.Pass,
		"a: {command: server}, b: {command: server}": history.Fail, // they do not replicate
	} {
		s, _ := loadSimulated(t, "services: {"+services+"}\nx-lab: {workload: set.star, client: bin/client, rate: 10}",
			map[string]string{"set.star": model})
		if run := mustSimulate(t, s, time.Second, "none"); run.Verdict != want {
			t.Errorf("%s: the verdict is %s: %s", services, run.Verdict, run.Reason)
		}
	}
}

func TestASimulatedServiceGetsTheSettingsOfItsContainer(t *testing.T) {
	s, notes := loadSimulated(t, `services:
  admin:
    image: acme/store:1
    x-lab-go: bin/server
    command: store -peers also -show "/etc/app/a.conf /inline /run/secrets/key /etc/hosts"
    environment: {B: "2", A: "1"}
    working_dir: /srv/app
    hostname: box
    extra_hosts: ["far:10.9.9.9"]
    networks: {default: {aliases: [also], ipv4_address: 172.20.0.5}}
    volumes: ["./conf:/etc/app:ro"]
    configs: [inline]
    secrets: [key]
configs: {inline: {content: text}}
secrets: {key: {file: key.txt}}
`+setClient, map[string]string{"conf/a.conf": "bound", "key.txt": "secret"})
	run := mustSimulate(t, s, time.Second, "none")
	expectText(t, logOf(run, "admin"), `0.000000 started at`, `as ["store" "-peers" "also" `,
		`in /srv/app on box with ["A=1" "B=2" "HOME=/root" "HOSTNAME=box" "PATH=/usr/local/sbin:`,
		`a.conf has "bound"`, `/inline has "text"`, `key has "secret"`, "172.20.0.5", "10.9.9.9")
	if run.Verdict != history.Pass || len(notes) > 0 {
		t.Errorf("the verdict is %s, and the notes are %q", run.Verdict, notes)
	}
}

func TestASimulatedServiceWaitsForItsDependencies(t *testing.T) {
	s, _ := loadSimulated(t, `services:
  a:
    command: server -show /data/seed
    volumes: ["v:/data"]
    depends_on: {job: {condition: service_completed_successfully}}
  job:
    command: server -lifetime 3s -write /out/seed
    volumes: ["v:/out"]
    depends_on: {slow: {condition: service_healthy}}
  slow: {command: server -delay 5s, healthcheck: {test: server check, interval: 100ms}}
volumes: {v: {}}
`+setClient+"  nodes: a", nil)
	run := mustSimulate(t, s, time.Second, "none")
	started := func(id nodes.ID) (at time.Duration) {
		fmt.Sscanf(logOf(run, id), "0.000000 started at %d", &at)
		return at * time.Millisecond
	}
	if job, a := started("job")-started("slow"), started("a")-started("job"); job/time.Second != 5 || a/time.Second != 3 {
		t.Errorf("the job waited %v, and the server waited %v more", job, a)
	}
	expectText(t, logOf(run, "a"), `seed has "from job"`)
	expectText(t, logOf(run, "job"), "lab: finished with status 0")
}

func TestAnExitIsAnEventAndAPanicIsAFailure(t *testing.T) {
	const file = "services:\n  a: {command: server}\n  b: {command: server -lifetime 4s -status %d, restart: %q}" +
		setClient + "  nodes: a\n  recover_within: 3s"
	for policy, want := range map[string][]bool{"": {false}, "no": {false}, "on-failure:1": {true, false}, "always": {true, true}} {
		s, _ := loadSimulated(t, fmt.Sprintf(file, 3, policy), nil)
		run := mustSimulate(t, s, 7*time.Second, "none")
		var restarts []bool
		for _, e := range run.History.Events {
			if exit, is := e.Event.(docker.Exited); is && e.At < run.History.Healed {
				restarts = append(restarts, exit.Restarts)
				expectText(t, exit.Warning(), "status 3; its last line: giving up")
			}
		}
		// A service that is still down when the faults end is started again.
		lives := strings.Count(logOf(run, "b"), "started at")
		if !slices.Equal(restarts, want) || lives <= len(want) || (run.Verdict == history.Undetermined) != (policy == "") || run.Verdict == history.Pass {
			t.Errorf("restart: %s: the exits restart %v, there were %d processes, and the verdict is %s",
				policy, restarts, lives, run.Verdict)
		}
	}
	s, _ := loadSimulated(t, fmt.Sprintf(file, -1, "no"), nil)
	run := mustSimulate(t, s, 7*time.Second, "none")
	if run.Verdict != history.Fail || len(run.Broken) == 0 {
		t.Fatalf("after a panic the verdict is %s", run.Verdict)
	}
	expectText(t, run.Broken[0].What, "planted panic")
}

func TestAPanicDuringStartUpIsAWarningIfTheServiceRestarts(t *testing.T) {
	s, _ := loadSimulated(t, "services: {a: {command: server -panic-once, restart: always}}"+setClient, nil)
	run := mustSimulate(t, s, time.Second, "none")
	var warnings []string
	for _, e := range run.History.Events {
		if exit, is := e.Event.(docker.Exited); is {
			warnings = append(warnings, exit.Warning())
		}
	}
	if run.Verdict != history.Pass || len(warnings) != 1 {
		t.Fatalf("the verdict is %s, and the warnings are %q", run.Verdict, warnings)
	}
	expectText(t, warnings[0], "panic: planted panic (main.go:")
}

func TestBothMemoryLimitsOfComposeApplyToASimulatedService(t *testing.T) {
	s, _ := loadSimulated(t, `services:
  a: {command: server, mem_limit: 2g}
  b: {command: server, deploy: {resources: {limits: {memory: 3g}}}}
  c: {command: server}
`+setClient, nil)
	for i, want := range []int64{2 << 30, 3 << 30, 0} {
		if service := s.simulation.services[i]; service.Program.Memory != want {
			t.Errorf("the limit of %s is %d, want %d", service.ID, service.Program.Memory, want)
		}
	}
}

func TestARestartPolicyDoesNotUndoAKill(t *testing.T) {
	s, _ := loadSimulated(t, "services: {a: {command: server -lifetime 3s -status 1, restart: always}}"+setClient, nil)
	topology, _ := s.Lab().Topology(0)
	cluster, err := s.Start(t.Context(), nodes.Spec{Topology: topology})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	c := cluster.(*simulated)
	for c.Running("a") && err == nil {
		err = c.Run(c.Now() + time.Millisecond)
	}
	if err = errors.Join(err, c.Kill(t.Context(), "a"), c.Run(c.Now()+time.Second)); err != nil || c.Running("a") {
		t.Errorf("the service runs: %v; error %v", c.Running("a"), err)
	}
}

func TestASimulatedServiceThatDoesNotStartIsExplained(t *testing.T) {
	for service, want := range map[string][]string{
		"command: server -lifetime 0 -status 4":  {"service a exited with status 4\n", "    giving up"},
		"command: server -lifetime 0 -status -1": {"service a crashed during start-up: panic: planted panic", "main.go:"},
		"command: -wrong, x-lab-go: bin/server":  {"flag provided but not defined", "command line was: server -wrong"},

		"command: server -lifetime 0, restart: always": {"keeps exiting (8 times"},
		"command: server -delay 1h, expose: [7000]":    {"not ready within 20s", "does not listen"},
		"command: server -delay 1h":                    {"not ready within 20s", "connection refused", "a accepts no TCP"},
	} {
		s, _ := loadSimulated(t, "services: {a: {"+service+"}}"+setClient+"  start_within: 20s", nil)
		_, err := simulate(s, 1, time.Second, "none")
		if !errors.As(err, new(*labs.Invalid)) && !errors.As(err, new(*ClientError)) {
			t.Fatalf("%s: %v", service, err)
		}
		expectText(t, err.Error(), want...)
	}
}

func TestSimulatedClientFailureIsAClientError(t *testing.T) {
	for mode, want := range map[string][]string{
		"panic": {`the client failed in add("a", value=`, "planted panic"},
		"crash": {"the client crashed in add(", "planted crash"},
		"exit":  {"the client exited in add(", "(exit status 3)", "last words"},
		"error": {"the client's add never worked", "planted error"},
		"hang":  {"the client's add never worked", "timed out", "main.add"},
	} {
		s, _ := loadSimulated(t, "services: {a: {command: server}}"+setClient+"  set: {add: "+mode+"}", nil)
		_, err := simulate(s, 1, 3*time.Second, "none")
		if !errors.As(err, new(*ClientError)) {
			t.Fatalf("%s: %v", mode, err)
		}
		expectText(t, err.Error(), want...)
	}
}

func TestASimulatedClientThatHangsIsReplaced(t *testing.T) {
	s, _ := loadSimulated(t, "services: {a: {command: server}}"+setClient, nil)
	run := mustSimulate(t, s, 8*time.Second, "pause:for=4s")
	timeouts := 0
	for _, op := range run.History.Ops {
		if op.Outcome == history.Unknown && op.Return-op.Call >= defaultTimeout {
			timeouts++
		}
	}
	processes := regexp.MustCompile(`(?m) c\d: a new process$`).FindAllString(logOf(run, "client"), -1)
	if run.Verdict != history.Pass || timeouts == 0 || len(processes) != run.Options.Clients+timeouts {
		t.Errorf("the verdict is %s, with %d processes for %d clients and %d timeouts",
			run.Verdict, len(processes), run.Options.Clients, timeouts)
	}
}

func TestPatientSimulatedClientIsReplacedWhenItGivesUp(t *testing.T) {
	s, _ := loadSimulated(t, "services: {a: {command: server}}"+setClient, nil)
	run, err := labs.Do(t.Context(), s.Lab(), labs.Options{
		Seed: 1, Time: 12 * time.Second, On: "sim",
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(t.Context(), spec) },
		Plan: nemesis.Schedule{
			{Kind: "client", Form: "patient", For: 3 * time.Second, Nodes: []nodes.ID{"a"}},
			{Kind: "pause", Form: "one", At: time.Second, For: 10 * time.Second, Nodes: []nodes.ID{"a"}},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	waited := 0
	for _, op := range run.History.Ops {
		if op.ClientFault != "" && op.Return-op.Call > 5*time.Second {
			waited++
		}
	}
	timeouts := len(slices.DeleteFunc(run.History.Ops, func(op history.Op) bool { return op.Out != nil }))
	processes := regexp.MustCompile(`(?m) c\d: a new process$`).FindAllString(logOf(run, "client"), -1)
	if run.Verdict != history.Pass || waited != run.Options.Clients/2 || len(processes) != run.Options.Clients+timeouts {
		t.Errorf("got %s, with %d long waits, %d timeouts and %d processes", run.Verdict, waited, timeouts, len(processes))
	}
}

func TestAnUpgradeSwitchesToAnotherGoProgram(t *testing.T) {
	s, _ := loadSimulated(t, "services: {a: {command: server}, b: {command: server}}"+setClient+
		"  nodes: b\n  upgrade: {a: bin/client, b: acme/store:2}\n  ignore: [upgrade]", nil)
	run := mustSimulate(t, s, 6*time.Second, "upgrade:rolling")
	expectText(t, logOf(run, "a"), "a new process") // the client's first line
	if starts := strings.Count(logOf(run, "b"), "started at"); starts != 1 {
		t.Errorf("b has no program to upgrade to, but it started %d times", starts)
	}
}

func TestSimulatedJobWithoutDependentsRunsOnce(t *testing.T) {
	s, _ := loadSimulated(t, `services:
  a: {command: server}
  job: {command: server -lifetime 100ms}
`+setClient+"  nodes: a", nil)
	run := mustSimulate(t, s, 20*time.Second, "restart-all")
	if job, a := strings.Count(logOf(run, "job"), "started at"), strings.Count(logOf(run, "a"), "started at"); job != 1 || a < 2 {
		t.Errorf("the job started %d times, and the server %d times", job, a)
	}
}
