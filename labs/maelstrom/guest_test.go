package maelstrom

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
	"faultlab/nodes/cluster/guest"
)

var wasm = []string{"GOOS=wasip1", "GOARCH=wasm"}

// hosted runs a lab with a program on the simulator.
func hosted(t *testing.T, l labs.Lab, seed uint64, nemesis []string, program ...string) *labs.Run {
	t.Helper()
	return hostedTracing(t, l, seed, nemesis, nil, program...)
}

// hostedTracing is hosted with a trace, unless tracing is nil.
func hostedTracing(t *testing.T, l labs.Lab, seed uint64, nemesis []string, tracing *labs.TraceOptions, program ...string) *labs.Run {
	t.Helper()
	r, err := labs.Do(context.Background(), l, labs.Options{
		Seed: seed, Time: 10 * time.Second, Nemesis: nemesis, On: "sim", Program: program, DiskModel: "strict",
		Record: labs.RecordOptions{Trace: tracing},
		Start:  func(s nodes.Spec) (labs.Cluster, error) { return guest.Start(s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// A program that does it right keeps every promise of every workload on the simulator too, where its power can fail and its
// clock be wrong; and the same seed gives the same bytes, however busy the machine is, with or without a trace.
func TestCorrectSolutionsPassOnSimulator(t *testing.T) {
	program := builtFor(t, wasm, "start/go/go.mod", "start/go/node.go", "testdata/solutions/*.go")
	type trial struct {
		lab     labs.Lab
		program []string
	}
	var trials []trial
	for _, l := range Labs() {
		trials = append(trials, trial{l, []string{program, l.Name}})
	}
	trials = append(trials, trial{LinKV(), []string{builtFor(t, wasm, "start/go/go.mod", "testdata/raft/*.go")}})
	if c := inC(t); c != "" {
		trials = append(trials, trial{EchoLab(), []string{c}})
	}
	for _, x := range trials {
		l := x.lab
		t.Run(l.Name+" "+filepath.Base(x.program[0])+" "+x.program[len(x.program)-1], func(t *testing.T) {
			t.Parallel()
			faults := []string{"partition", "kill", "power-loss", "clock"}
			var folders []string
			for _, tracing := range []*labs.TraceOptions{nil, {}} {
				r := hostedTracing(t, l, 2, faults, tracing, x.program...)
				if tracing != nil {
					checkTrace(t, r)
				}
				if r.Verdict != history.Pass {
					t.Errorf("%s: %s", r.Verdict, r.Reason)
				}
				dir, err := r.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{Started: time.Unix(0, 0)}, l.System, nil)
				if err != nil {
					t.Fatal(err)
				}
				folders = append(folders, dir)
			}
			for _, name := range labs.Repeated() {
				a, err := os.ReadFile(filepath.Join(folders[0], name))
				b, err2 := os.ReadFile(filepath.Join(folders[1], name))
				if err != nil || err2 != nil || !bytes.Equal(a, b) {
					t.Errorf("%s differs between two runs of a seed (%v, %v)", name, err, err2)
				}
			}
		})
	}
}

// checkTrace checks that the trace of a program is consistent, and shows nothing of how the runtime carries its lines.
func checkTrace(t *testing.T, r *labs.Run) {
	t.Helper()
	var file bytes.Buffer
	if err := r.Trace.Write(&file); err != nil {
		t.Fatal(err)
	}
	if _, err := trace.Read(&file, len(r.History.Ops)); err != nil {
		t.Error(err)
	}
	for _, e := range r.Trace.Events {
		if e.Kind == nodes.ActionSend && (e.Type == "" || e.Type == "program_line") || e.Name == "files" {
			t.Fatalf("the trace has %+v", e)
		}
	}
}

// inC is start/c, compiled; "" if this machine has no clang with a C library for WebAssembly.
func inC(t *testing.T) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "c.wasm")
	if out, err := exec.Command("clang", "--target=wasm32-wasi", "-O2", "-Wall", "-Werror", "-o", to, "start/c/node.c").CombinedOutput(); err != nil {
		t.Logf("the node in C is not tried, which clang, lld, wasi-libc and libclang-rt-dev-wasm32 compile: %v\n%s", err, out)
		return ""
	}
	return to
}

func TestBuggySolutionsFailOnSimulator(t *testing.T) {
	program := builtFor(t, wasm, "start/go/go.mod", "start/go/node.go", "testdata/solutions/*.go")
	all := mistakes
	for _, caught := range [][2]string{{"lin-kv", "L1"}, {"kafka", "K1"}, {"txn-list-append", "T1"}, {"txn-rw-register", "W1"}} {
		m := mistakes[0]
		m.lab, m.name, m.nemesis, m.caught = caught[0], "never-syncs", "power-loss:all", caught[1]
		all = append(all, m)
	}
	for _, m := range all {
		t.Run(m.lab+" "+m.name, func(t *testing.T) {
			t.Parallel()
			for _, l := range Labs() {
				if l.Name != m.lab {
					continue
				}
				for seed := range uint64(20) {
					for _, j := range hosted(t, l, seed+1, strings.Split(m.nemesis, ","), program, m.lab, m.name).Judged {
						if j.ID == m.caught && j.Verdict == history.Fail {
							t.Logf("seed %d: %s", seed+1, j.Reason)
							return
						}
					}
				}
				t.Errorf("%s did not fail in 20 seeds", m.caught)
			}
		})
	}
}
