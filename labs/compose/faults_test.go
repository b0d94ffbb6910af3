package compose

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

var _ interface {
	nemesis.Limited
	nemesis.Commands
	nemesis.Events
	nemesis.Clocks
} = (*cluster)(nil)

var _ interface {
	nemesis.Limited
	nemesis.Watched
	nemesis.Starves
	nemesis.Stops
} = (*simulated)(nil)

// loadWithoutClient loads a project whose runs have only faults.
func loadWithoutClient(t *testing.T, files map[string]string) (*System, error) {
	t.Helper()
	s, err := Load(t.Context(), []string{folderWith(t, files)}, Options{Command: []string{"sleep", "3600"}})
	if err == nil {
		t.Cleanup(func() { s.Close() })
	}
	return s, err
}

const threeServices = `services:
  a: {image: db}
  b: {image: db}
  proxy: {image: proxy}
x-lab:
  spare: [proxy]
`

func TestInvalidFaultsAreRefusedBeforeAnythingStarts(t *testing.T) {
	for _, c := range []struct{ settings, words, want string }{
		{"", "kill:proxy", "proxy is spared"},
		{"", "pause:leader", "defines leader(node)"},
		{"", "swarm,kill", "cannot be combined"},
		{"", "steps", "wait for an event"},
		{"", "kill:at=rare", `there is no event "rare"`},
		{"", "kill:call=unlink:[", "not a valid glob"},
		{"  events: {e: {log: x, path: y}}", "none", `"path" applies only to an event with "call"`},
		{"  tolerates: [fire]", "none", "use clock, corruption or wipe"},
		{"  preemption: 0", "none", "must be off, random, or a number"},
		{"  nemesis: [kill, 'pause:leader']", "all", "compose.yaml:7: x-lab.nemesis"},
		{"  faults:\n    depose: [{fault: kill, on: leader}]", "all", "defines leader(node)"},
		{"  faults:\n    crash: [{fault: kil, on: a}]", "none", `compose.yaml:8: x-lab.faults.crash: action 1: "kil"`},
	} {
		s, err := loadWithoutClient(t, map[string]string{"compose.yaml": threeServices + c.settings})
		if err == nil {
			_, err = s.Faults(strings.Split(c.words, ","))
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %q: got %v; want %q", c.words, c.settings, err, c.want)
		}
	}
}

func TestDefaultFaultsDependOnServiceCount(t *testing.T) {
	for services, want := range map[string]string{
		"a":     "power-loss kill pause slow loss",
		"a b c": "partition:leader kill:leader partition power-loss kill pause slow loss",
	} {
		d := description{Services: strings.Fields(services)}
		d.Config.Defined = []string{"leader"}
		if got := strings.Join(d.defaultFaults(), " "); got != want {
			t.Errorf("services %s: got %s; want %s", services, got, want)
		}
	}
}

func TestToleratedFaultsJoinDefaultsWithoutDuplicates(t *testing.T) {
	settings := "  nemesis: [kill, 'disk:torn']\n  tolerates: [Clock, corruption, wipe]"
	s, err := loadWithoutClient(t, map[string]string{"compose.yaml": threeServices + settings})
	if err != nil {
		t.Fatal(err)
	}
	const want = "kill disk:torn clock disk:bit-flip disk:truncate disk:misdirect wipe"
	if got := strings.Join(s.about.defaultFaults(), " "); got != want {
		t.Errorf("got %s; want %s", got, want)
	}
}

func TestLibfaketimeIsPreloadedOnlyInRunsThatMaySkewAClock(t *testing.T) {
	s, err := loadWithoutClient(t, map[string]string{"compose.yaml": threeServices + `
  nemesis: [kill]
  faults: {late: [{fault: "clock:offset=1h", on: a}]}`})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		o    labs.Options
		want bool
	}{
		{labs.Options{}, false},
		{labs.Options{Nemesis: []string{"pause:a"}}, false},
		{labs.Options{Nemesis: []string{"kill", "clock:b"}}, true},
		{labs.Options{Nemesis: []string{"late"}}, true},
		{labs.Options{Plan: nemesis.Schedule{{Kind: "late"}}}, true},
		{labs.Options{Plan: nemesis.Schedule{{Kind: nemesis.Custom, Form: "late"}}}, true},
	} {
		c.o.Start = func(spec nodes.Spec) (labs.Cluster, error) {
			if spec.Clocks != c.want {
				t.Errorf("%v %v: Spec.Clocks is %v", c.o.Nemesis, c.o.Plan, spec.Clocks)
			}
			return Unstarted(), nil
		}
		if _, _, err := labs.Plan(s.Lab(), c.o); err != nil {
			t.Error(err)
		}
	}
}

// startManual starts a project without a client. Its log has the lines of all services.
func startManual(t *testing.T, spec nodes.Spec, files map[string]string) (*cluster, *serviceLog) {
	t.Helper()
	needDockerImage(t, "python-standin", "python3")
	s, err := loadWithoutClient(t, files)
	if err != nil {
		t.Fatal(err)
	}
	log := &serviceLog{}
	spec.Observer = log
	c, err := s.Start(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil || t.Failed() {
			t.Errorf("close: %v; the end of the log:\n%s", err, strings.Join(log.lines[max(0, len(log.lines)-40):], "\n"))
		}
	})
	return c.(*cluster), log
}

type serviceLog struct{ lines []string }

func (l *serviceLog) Event(time.Duration, nodes.ID, any) {}
func (l *serviceLog) Reached(nodes.ID, string)           {}
func (l *serviceLog) Log(_ time.Duration, id nodes.ID, line string) {
	l.lines = append(l.lines, string(id)+": "+line)
}

// last returns the rest of the last line that starts with prefix, or "" if there is none.
func (l *serviceLog) last(prefix string) string {
	for _, line := range slices.Backward(l.lines) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			return rest
		}
	}
	return ""
}

// runUntil runs the cluster until a condition holds.
func runUntil(t *testing.T, c *cluster, what string, holds func() bool) {
	t.Helper()
	for limit := c.Elapsed() + 2*time.Minute; !holds(); {
		if err := c.Run(c.Elapsed() + 50*time.Millisecond); err != nil || c.Elapsed() > limit {
			t.Fatalf("waiting until %s: %v", what, err)
		}
	}
}

// startFault starts to play one fault of a plan. The function that it returns waits for the fault's end.
func startFault(t *testing.T, c *cluster, fault string) (wait func() nemesis.Strike) {
	t.Helper()
	g := c.system.about.ground()
	plan, err := nemesis.ReadPlan(strings.NewReader("format: 1\nfaults: [" + fault + "]"))
	if err == nil {
		plan = plan.Linked(g)
		err = plan.Validate(g, time.Hour)
	}
	if err != nil {
		t.Fatal(err)
	}
	var strike *nemesis.Strike
	target := nemesis.Target{Cluster: c, After: c.After, Now: c.Now, Ground: g}
	nemesis.Play(t.Context(), target, plan, c.Now(), func(_ int, w nemesis.Window) { strike = &w.Strike })
	return func() nemesis.Strike {
		runUntil(t, c, fault+" is over", func() bool { return strike != nil })
		return *strike
	}
}

// counterServer stores a rising number, and prints a line before and after each call.
const counterServer = `
import os, time
def say(*words): print(*words, flush=True)
log = os.open("/data/counter.wal", os.O_RDWR | os.O_CREAT)
os.fsync(os.open("/data", os.O_RDONLY))
n = int(os.pread(log, 9, 0) or 0)
say("found", n)
while True:
    n += 1
    os.pwrite(log, b"%09d" % n, 0)
    say("step syncing", n)
    os.fsync(log)
    say("step synced", n)
    open("/data/next", "w").close()
    say("step renaming", n)
    os.rename("/data/next", "/data/snapshot")
    say("step renamed", n)
    time.sleep(0.1)
`

func TestComposeFaultsTriggerOnEventsAndRunCommands(t *testing.T) {
	c, log := startManual(t, nodes.Spec{}, map[string]string{"server.py": counterServer, "compose.yaml": `
services:
  db: {image: python-standin, command: python3 -u /server.py, volumes: ["./server.py:/server.py:ro", /data]}
x-lab:
  events: {saved: {log: "step renamed [0-9]+$$"}}
  faults:
    mark: [{on: db, exec: touch /data/mark, undo: mv /data/mark /data/undone}, {on: db, exec: ls /data/mark}]
    broken: [{fault: pause, on: db, for: 1ms}, {after: 10ms, on: db, exec: ls /missing}]
`})
	if why := c.NoPower(); why != "" {
		t.Skip("*** SKIPPED, FAULTS AT AN FSYNC: " + why)
	}
	runUntil(t, c, "the server runs", func() bool { return log.last("db: step renamed") != "" })
	for event, step := range map[string]string{`"fsync=*.wal"`: "syncing", "rename=/data/snapshot": "renaming"} {
		log.lines = nil
		strike := startFault(t, c, "{kind: power-loss, for: 1ms, step: {name: "+event+", nth: 2}}")()
		runUntil(t, c, "the server is back", func() bool { return log.last("db: found ") != "" })
		restart := slices.IndexFunc(log.lines, func(line string) bool { return strings.HasPrefix(line, "db: found ") })
		before := serviceLog{log.lines[:restart]}
		if last := before.last("db: step "); !strike.Took || !strings.HasPrefix(last, step) {
			t.Errorf("%s: the last step before the power loss was %q; want %s (%+v)", event, last, step, strike)
		}
	}
	for _, fault := range []string{
		"{kind: pause, for: 1ms, step: fsync}", "{kind: kill, for: 1ms, step: saved}", "{kind: mark, for: 1s}",
	} {
		if strike := startFault(t, c, fault)(); !strike.Took {
			t.Errorf("%s: %+v", fault, strike)
		}
	}
	if _, err := c.Command("db", "", []string{"ls", "/data/undone"})(true); err != nil {
		t.Errorf("undo did not run: %v", err)
	}
	strike := startFault(t, c, "{kind: broken}")()
	if !strike.Failed || !strings.Contains(strike.Why, "step 2: ls in db exited with status 2") ||
		!strings.Contains(strike.Why, "/missing") {
		t.Errorf("broken: %+v", strike)
	}
}

func TestComposeClocksAreSkewedOrRefusedByName(t *testing.T) {
	if os.Getenv("LAB_DOCKER") == "brief" {
		t.Skip("LAB_DOCKER is brief")
	}
	needDockerImage(t, "shell-standin", "busybox-static")
	needDockerImage(t, "etcd-standin", "etcd-server")
	c, log := startManual(t, nodes.Spec{Clocks: true}, map[string]string{"compose.yaml": `
services:
  app:
    image: python-standin
    command: [python3, -uc, "import threading, time\nwhile True:
      print('time', int(time.time())); time.sleep(0.1); threading.Event().wait(0.1)"]
  idle: {image: shell-standin, command: sleep 3600}
  static: {image: shell-standin, command: busybox sleep 3600}
  scrubbed: {image: shell-standin, command: env -i /bin/sleep 3600}
  etcd: {image: etcd-standin, command: etcd --data-dir /tmp/etcd}
`})
	if why := c.NoClock("app"); strings.Contains(why, "has no libfaketime") {
		t.Skip("*** SKIPPED, CLOCK FAULTS: " + why)
	}
	for id, want := range map[nodes.ID]string{
		"app": "", "static": "statically", "scrubbed": "keep LD_PRELOAD", "etcd": "written in Go",
	} {
		got := c.Obstacle(nemesis.Fault{Kind: "clock", Nodes: []nodes.ID{id}})
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q; want %q", id, got, want)
		}
	}
	const day = 24 * time.Hour
	ahead := func() time.Duration {
		seconds, _ := strconv.ParseInt(log.last("app: time "), 10, 64)
		return time.Until(time.Unix(seconds, 0)).Round(day)
	}
	for _, skew := range []struct {
		offset   time.Duration
		driftPPM int
	}{{-2 * day, 0}, {3 * day, 0}, {day/2 - time.Minute, 60_000_000}, {0, 0}} {
		if err := c.Skew(t.Context(), "app", skew.offset, skew.driftPPM); err != nil {
			t.Fatal(err)
		}
		want := (skew.offset + time.Duration(skew.driftPPM)*time.Millisecond).Round(day)
		runUntil(t, c, fmt.Sprint("the clock is ahead by ", want), func() bool { return ahead() == want })
	}
	if !c.SkewSeen("app") || c.SkewSeen("app") {
		t.Error("SkewSeen must report the skew once")
	}
	if strike := startFault(t, c, "{kind: clock, nodes: [idle], offset: 1h, for: 1s}")(); strike.Took {
		t.Errorf("a clock that no program read counts as skewed: %+v", strike)
	}
}

func TestFailedCustomFaultMakesVerdictUnknown(t *testing.T) {
	project := threeServices + "  faults: {promote: [{on: b, exec: promote}]}"
	s, err := loadWithoutClient(t, map[string]string{"compose.yaml": project})
	if err != nil {
		t.Fatal(err)
	}
	fault := nemesis.Fault{Kind: nemesis.Custom, Form: "promote", For: time.Second}
	run := labs.Run{Schedule: nemesis.Schedule{fault, fault}, History: &history.History{Windows: []history.Window{
		{Kind: fault.Kind, Form: fault.Form, Took: true},
		{Kind: fault.Kind, Form: fault.Form, Failed: true, Why: "step 1: not in standby mode"},
	}}}
	run.Judge(s.Lab())
	if run.Verdict != history.Undetermined || run.Chance || !strings.Contains(run.Reason, "not in standby mode") {
		t.Errorf("verdict %v: %s", run.Verdict, run.Reason)
	}
}

func TestEachRuntimeRefusesUnsupportedFaults(t *testing.T) {
	for _, c := range []struct {
		simulated  bool
		spec, want string // "" if the fault works
	}{
		{false, "starve", "needs Go programs in the simulator"},
		{false, "kill:graceful=true", ""},
		{false, "rolling-restart", ""},
		{false, "kill:call=unlink", "only the simulator reports system calls"},
		{true, "promote", ""},
		{true, "kill:call=remove", `no system call "remove"`},
		{true, "starve:a:call=unlink:*.wal:nth=2", ""},
		{true, "kill:graceful=true:at=rare", ""},
		{true, "reorder", ""},
	} {
		g, cluster := description{Services: []string{"a", "b"}, Simulated: c.simulated}.ground(), Unstarted()
		if c.simulated {
			cluster = UnstartedSimulation()
		}
		g.Services.Faults["promote"] = []nemesis.Action{{On: []string{"a"}, Exec: []string{"promote"}}}
		_, err := nemesis.DrawOne(rand.New(rand.NewPCG(1, 1)), g, c.spec, cluster)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v; want %q", c.spec, err, c.want)
		}
	}
}

func TestAStopSignalIsANameOrANumber(t *testing.T) {
	for name, want := range map[string]int{"SIGTERM": 15, "int": 2, "SIGWINCH": 28, "10": 10, "99": 0, "SIGNAL": 0} {
		if got := signalNumber(name); got != want {
			t.Errorf("%s is %d; want %d", name, got, want)
		}
	}
}
