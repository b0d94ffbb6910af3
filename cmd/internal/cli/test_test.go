package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// parseTest parses a command line of lab test.
func parseTest(line string) (*testFlags, runFlags, error) {
	a, c, flags := &app{labs: maelstrom.Labs()}, &cobra.Command{}, &testFlags{}
	flags.flags(a, c)
	if err := c.ParseFlags(strings.Fields(line)); err != nil {
		return nil, runFlags{}, err
	}
	_, f, err := flags.parse(a, c, c.Flags().Args())
	return flags, f, err
}

func TestLabTestHasMaelstromsDefaults(t *testing.T) {
	flags, f, err := parseTest("--bin node")
	if err != nil {
		t.Fatal(err)
	}
	want := maelstrom.TestSettings{
		Nodes: []string{"n1", "n2", "n3", "n4", "n5"}, LatencyDist: "constant", Topology: "grid",
		ConsistencyModels: []string{"strict-serializable"}, KeyCount: 10, MaxTxnLength: 4, MaxWritesPerKey: 16,
	}
	got := []any{flags.settings, flags.workload, f.Time, f.Rate, f.Clients, f.Nemesis, flags.interval, len(flags.notes)}
	if want := []any{want, "lin-kv", time.Minute, 5, 5, []string{"none"}, 10.0, 0}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestLabTestReadsMaelstromsFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("hosts", []byte("\ufeffa\r\n b \r\n\r\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	names := func(f runFlags) any { return f.test.settings.Nodes }
	faults := func(f runFlags) any { return f.Nemesis }
	for _, c := range []struct {
		line string
		get  func(runFlags) any
		want any
		note string
	}{
		{"--node-count 2", names, []string{"n0", "n1"}, ""},
		{"--nodes x,y --node-count 1", names, []string{"n0"}, "--node-count overrides it"},
		{"-n z --nodes x,y --node w --nodes-file hosts", names, []string{"a", "b", "x", "y", "z", "w"}, ""},
		{"--nodes 3", names, []string{"3"}, "names one node"},
		{"--node-count 3 --concurrency 2n", func(f runFlags) any { return f.Clients }, 6, ""},
		{"--concurrency 7", func(f runFlags) any { return f.Clients }, 7, ""},
		{"--rate 1.5", func(f runFlags) any { return []any{f.Rate, f.test.settings.Skip} }, []any{2, 0.25}, ""},
		{"--rate 0", func(f runFlags) any { return f.test.settings.Skip }, 1.0, ""},
		{"--availability 0", func(f runFlags) any { return f.Availability }, "", ""},
		{"--availability total", func(f runFlags) any { return f.Availability }, "total", ""},
		{"one --rate 1 two -- --rate –-nemesis", func(f runFlags) any { return f.Args }, []string{"one", "two", "--rate", "–-nemesis"}, ""},
		{"-w txn-rw-register --consistency-models read-committed,causal", func(f runFlags) any { return f.test.settings.ConsistencyModels }, []string{"read-committed", "causal"}, ""},
		{"--nemesis pause,kill,pause", faults, []string{"kill", "pause"}, ""},
		{"–-nemesis partition", faults, []string{"partition"}, "long dash"},
		{"--nemesis partition --node-count 1", faults, []string{"none"}, "only one node"},
		{"--nemesis-interval 3", faults, []string{"none"}, "--nemesis-interval has no effect"},
		{"--topology line", faults, []string{"none"}, "it is for broadcast"},
		{"--password secret", faults, []string{"none"}, "without SSH"},
	} {
		flags, f, err := parseTest("--bin node " + c.line)
		if err != nil {
			t.Errorf("%s: %v", c.line, err)
			continue
		}
		notes := strings.Join(flags.notes, "\n")
		if got := c.get(f); !reflect.DeepEqual(got, c.want) || !strings.Contains(notes, c.note) || c.note == "" && notes != "" {
			t.Errorf("%s: got %v and the notes %q, want %v and %q", c.line, got, notes, c.want, c.note)
		}
		repeat := flags.command("lab", 1)
		_, again, err := parseTest(strings.ReplaceAll(strings.TrimPrefix(repeat, "lab test "), "'", ""))
		if err != nil || !reflect.DeepEqual(c.get(again), c.want) || strings.Contains(repeat, "secret") {
			t.Errorf("%s is not repeated by %s: %v", c.line, repeat, err)
		}
	}
}

func TestLabTestRefusesBadFlagsByName(t *testing.T) {
	for line, want := range map[string]string{
		"--bin=":                     "--bin is missing",
		"-w brodcast":                "did you mean broadcast",
		"--node-count 0":             "--node-count 0: it must be between 1 and 100",
		"--nodes a,A":                "named twice",
		"--nodes c1":                 "a client or a service",
		"--nodes seq-kv":             "a client or a service",
		"--nodes ../a":               "letters, digits",
		"--nodes=":                   "0 nodes",
		"--nodes-file absent":        "--nodes-file absent",
		"--concurrency n":            "--concurrency n",
		"--concurrency 0":            "--concurrency 0",
		"--time-limit 0":             "--time-limit 0",
		"--rate NaN":                 "--rate NaN",
		"--latency -1":               "--latency -1",
		"--latency-dist normal":      "constant, exponential, uniform",
		"--topology ring":            "grid, line, total",
		"--consistency-models bogus": "--consistency-models bogus",
		"--key-count 0":              "--key-count 0",
		"--max-txn-length 0":         "--max-txn-length 0",
		"--max-writes-per-key 0":     "--max-writes-per-key 0",
		"--test-count 0":             "--test-count 0",
		"--nemesis clock":            "use lab run lin-kv --nemesis clock",
		"--nemesis partitions":       "did you mean partition",
		"–-nemesis":                  "--nemesis needs a value",
		"--nemesis kill --nemesis-interval 0.001": "more than 10000 faults",
	} {
		if _, _, err := parseTest("--bin node " + line); err == nil || exitStatus(err) != Usage || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

func TestFaultsOfATestAlternateWithHealthyPeriods(t *testing.T) {
	const interval, limit = 2 * time.Second, 2000 * time.Second
	l, kinds := maelstrom.EchoLab(), []string{"kill", "partition", "pause"}
	for _, n := range []int{2, 3, 5} {
		topology, _ := l.Topology(n)
		g := l.Ground(topology)
		s := flipFlop(g, kinds, 1, interval, limit)
		if err := s.Validate(g, limit); err != nil {
			t.Fatal(err)
		}
		if reflect.DeepEqual(s, flipFlop(g, kinds, 2, interval, limit)) {
			t.Error("two seeds have the same faults")
		}
		for _, kind := range kinds {
			faults := slices.DeleteFunc(slices.Clone(s), func(f nemesis.Fault) bool { return f.Kind != kind })
			if len(faults) < 450 || len(faults) > 550 || faults[0].At != 0 {
				t.Fatalf("%d nodes: %d times %s, want about 500 from the start on", n, len(faults), kind)
			}
			for i, f := range faults[1:] {
				if gap := f.At - faults[i].At - faults[i].For; gap <= 0 || gap > 2*interval || f.For > 2*interval {
					t.Fatalf("%s follows %s", f, faults[i])
				}
			}
		}
	}
}

func TestEachMessageIsLoggedOnceAtEachEnd(t *testing.T) {
	const peer, client = `{"src":"n0","dest":"n1","body":{}}`, `{"src":"c1","dest":"n0","body":{}}`
	topology, _ := maelstrom.EchoLab().Topology(2)
	for log, want := range map[testLog]string{
		{}:           "",
		{send: true}: "send " + client + "\nsend " + peer + "\nsend " + peer + "\n",
		{recv: true}: "recv " + client + "\nrecv " + peer + "\n",
	} {
		var out bytes.Buffer
		counted := 0
		spec := log.attach(nodes.Spec{Topology: topology, Tap: func(nodes.ID, bool, []byte) { counted++ }}, &out)
		spec.Tap("n0", false, []byte(client))
		spec.Tap("n0", true, []byte(peer)) // it is lost
		spec.Tap("n0", true, []byte(peer))
		spec.Tap("n1", false, []byte(peer+"\n"))
		if out.String() != want || counted != 4 {
			t.Errorf("%+v: %d lines were counted, and the log is\n%s", log, counted, &out)
		}
	}
}

func TestBuildWasmNodeAndKeepTestSettings(t *testing.T) {
	dir := t.TempDir()
	sources, _ := filepath.Glob("../../../labs/maelstrom/testdata/solutions/*.go")
	for _, path := range append(sources, "../../../labs/maelstrom/start/go/go.mod", "../../../labs/maelstrom/start/go/node.go") {
		text, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, filepath.Base(path)), text, 0o666)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(dir)
	build := exec.Command("go", "build", "-o", "node.wasm", ".")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOWORK=off", "GOPROXY=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	expect := func(line string, status int, texts ...string) {
		t.Helper()
		got, out, errs := labOf(t, t.Context(), maelstrom.BroadcastLab(), terminal.Screen{Width: 80}, strings.Fields(line)...)
		absent := slices.DeleteFunc(texts, func(text string) bool { return strings.Contains(out+errs, text) })
		if got != status || len(absent) > 0 {
			t.Fatalf("lab %s: status %d, want %d and %q:\n%s%s", line, got, status, absent, out, errs)
		}
	}
	const test = "test -w broadcast --bin node.wasm --nodes a,b --time-limit 2 --rate 10 --latency 50"
	expect(test+" --test-count 2 broadcast", Held, "seed 1, nemesis none", "seed 2, nemesis none", "stable latencies (ms): min ")
	expect(test+" --log-stderr", Failed, "\na: ", "which workload?")
	const cut = test + " --nemesis partition --nemesis-interval 1000"
	expect(cut+" --test-count 2 broadcast tells-once", Failed, "B3 not-lost was violated", "messages sent by the nodes: ", "repeat it:  ./lab "+cut+" --seed 1 -- broadcast tells-once\n")
	expect("check", Failed, "the same results as in the saved run", "messages per operation: all ", "messages sent by the nodes: ")
	expect("replay --exact", Failed, "the same bytes as the saved run")
	expect("report", Held)
	if page, err := labs.ReadFile("store/latest/report.html"); !bytes.Contains(page, []byte("messages per operation")) {
		t.Errorf("the report has no statistics: %v", err)
	}
	expect("shrink --save lost", Failed, "B3 not-lost was violated", "to 1s")
	expect("regress lost.yaml", Failed, "B3 not-lost")
}
