//go:build unix

package cli

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/maelstrom"
)

// A challenge is one command line of the Gossip Glomers (https://fly.io/dist-sys), and the nodes of testdata/glomers that
// it is tried with.
type challenge struct {
	name  string
	line  string            // after "maelstrom"
	pass  []string          // correct nodes
	fail  map[string]string // wrong nodes, each with a guarantee that it violates
	lucky string            // a wrong node whose bug does not show in every run, so that it gets up to 10 seeds
	goal  *efficiency       // the correct nodes must meet it; may be nil
	naive []string          // nodes that pass but miss the goal
	quick bool              // runs without LAB_GLOMERS
}

// glomersPeriod is the number of rotations that run all challenges.
const glomersPeriod = 2

// efficiency is messages between servers per operation, and stable latencies in milliseconds.
type efficiency struct{ messages, median, max float64 }

func challenges() []challenge {
	const (
		broadcast = "test -w broadcast --bin ~/go/bin/maelstrom-broadcast "
		efficient = broadcast + "--node-count 25 --time-limit 20 --rate 100 --latency 100"
		kafka     = "test -w kafka --bin ~/go/bin/maelstrom-kafka "
		txn       = "test -w txn-rw-register --bin ~/go/bin/maelstrom-txn "
		twoNodes  = "--node-count 2 --concurrency 2n --time-limit 20 --rate 1000"
	)
	return []challenge{
		{
			name: "1", line: "test -w echo --bin ~/go/bin/maelstrom-echo --node-count 1 --time-limit 10",
			pass: []string{"echo"}, fail: map[string]string{"echo-misspelled": "E1"}, quick: true,
		}, {
			name: "2",
			line: "test -w unique-ids --bin ~/go/bin/maelstrom-unique-ids --time-limit 30 --rate 1000 --node-count 3 " +
				"--availability total --nemesis partition",
			pass: []string{"ids"}, fail: map[string]string{"ids-per-process": "U1"},
		}, {
			name: "3a", line: broadcast + "--node-count 1 --time-limit 20 --rate 10",
			pass: []string{"broadcast-local"}, fail: map[string]string{"broadcast-drains": "B3"},
		}, {
			name: "3b", line: broadcast + "--node-count 5 --time-limit 20 --rate 10",
			pass: []string{"flood-once"}, fail: map[string]string{"broadcast-one-hop": "B3", "broadcast-local": "B3"},
		}, {
			name: "3c", line: broadcast + "--node-count 5 --time-limit 20 --rate 10 --nemesis partition",
			pass: []string{"flood"}, fail: map[string]string{"flood-once": "B3"}, quick: true,
		}, {
			name: "3d", line: efficient,
			pass: []string{"direct"}, fail: map[string]string{"broadcast-one-hop": "B3"},
			goal: &efficiency{30, 400, 600}, naive: []string{"flood", "batches"},
		}, {
			name: "3d-partition", line: efficient + " --nemesis partition",
			pass: []string{"direct"}, fail: map[string]string{"direct-once": "B3"},
		}, {
			name: "3e", line: efficient,
			pass: []string{"batches"}, fail: map[string]string{"broadcast-one-hop": "B3"},
			goal: &efficiency{20, 1000, 2000}, naive: []string{"direct"},
		}, {
			name: "3e-partition", line: efficient + " --nemesis partition",
			pass: []string{"batches"}, fail: map[string]string{"batches-once": "B3"},
		}, {
			name: "4",
			line: "test -w g-counter --bin ~/go/bin/maelstrom-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition",
			pass: []string{"counter"}, fail: map[string]string{"counter-without-cas": "C3", "counter-stale-read": "C3"},
			lucky: "counter-stale-read",
		}, {
			name: "5a", line: kafka + "--node-count 1 --concurrency 2n --time-limit 20 --rate 1000",
			pass: []string{"log-local"}, fail: map[string]string{"log-off-by-one": "K3"},
		}, {
			name: "5b", line: kafka + twoNodes,
			pass: []string{"log-in-kv"}, fail: map[string]string{"log-without-cas": "K3"},
		}, {
			name: "5c", line: kafka + twoNodes,
			pass: []string{"log-leader"}, fail: map[string]string{"log-local": "K3"},
		}, {
			name: "6a",
			line: txn + "--node-count 1 --time-limit 20 --rate 1000 --concurrency 2n --consistency-models read-uncommitted " +
				"--availability total",
			pass: []string{"txn"}, fail: map[string]string{"txn-no-such-key": "D3"},
		}, {
			name: "6b", line: txn + twoNodes + " --consistency-models read-uncommitted",
			pass: []string{"txn", "txn-intermediate"}, fail: map[string]string{"txn-swapped": "W1"},
		}, {
			name: "6b-partition", line: txn + twoNodes + " --consistency-models read-uncommitted --availability total --nemesis partition",
			pass: []string{"txn"}, fail: map[string]string{"txn-waits": "D3"},
		}, {
			name: "6c", // the page of this challenge has an en dash in --nemesis
			line: txn + twoNodes + " --consistency-models read-committed --availability total \u2013-nemesis partition",
			pass: []string{"txn"}, fail: map[string]string{"txn-intermediate": "W1", "txn-waits": "D3"},
			lucky: "txn-intermediate",
		},
	}
}

// TestGossipGlomers runs two challenges in the simulator. With LAB_GLOMERS=1 it runs all of them, and with LAB_GLOMERS=real
// it runs all of them as processes in real time. In a rotation, the challenges take turns, and correct nodes get a fresh seed.
// Seed 1 decides whether a node meets a goal for its efficiency.
func TestGossipGlomers(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles a node")
	}
	mode := os.Getenv("LAB_GLOMERS")
	program := buildGlomers(t, mode == "real")
	for turn, c := range challenges() {
		if mode == "" && !c.quick {
			continue
		}
		for _, node := range slices.Concat(c.pass, c.naive) {
			t.Run(c.name+"/passes/"+node, func(t *testing.T) {
				rotation.SkipUnlessDue(t, turn, glomersPeriod)
				t.Parallel()
				seed := rotation.FirstSeed(1)
				status, out, results := c.run(t, program, node, seed)
				undecided := results.Verdict == history.Undetermined // the faults of a fresh seed may be too short
				if seed != 1 && (undecided || status == Held && c.goal != nil) {
					t.Logf("seed 1 decides after seed %d:\n%s", seed, out)
					status, out, results = c.run(t, program, node, 1)
				}
				if status != Held {
					t.Fatalf("exit status %d:\n%s", status, out)
				}
				if c.goal == nil {
					return
				}
				got := printedEfficiency(t, out)
				t.Logf("%+v", got)
				if len(results.Stalls) > 0 {
					t.Skip("the node passed, but the machine was too busy to measure its efficiency")
				}
				met := got.messages < c.goal.messages && got.median < c.goal.median && got.max < c.goal.max
				if want := slices.Contains(c.pass, node); met != want {
					t.Errorf("%+v meets the goal %+v: %t, want %t", got, *c.goal, met, want)
				}
			})
		}
		for node, guarantee := range c.fail {
			t.Run(c.name+"/fails/"+node, func(t *testing.T) {
				rotation.SkipUnlessDue(t, turn, glomersPeriod)
				t.Parallel()
				status, out, results := c.run(t, program, node, 1)
				for seed := uint64(2); node == c.lucky && status == Held && seed <= 10; seed++ {
					t.Logf("the node passed; trying seed %d", seed)
					status, out, results = c.run(t, program, node, seed)
				}
				violated := slices.ContainsFunc(results.Guarantees, func(g labs.GuaranteeResult) bool {
					return g.ID == guarantee && g.Verdict == history.Fail
				})
				if status != Failed || !violated {
					t.Errorf("exit status %d; want a violation of %s:\n%s", status, guarantee, out)
				}
			})
		}
	}
}

// buildGlomers compiles the nodes, to WebAssembly unless native is true.
func buildGlomers(t *testing.T, native bool) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../testdata/glomers")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"go.mod", "node.go"} {
		write(t, filepath.Join(dir, name), contents(t, "../../../labs/maelstrom/start/go/"+name))
	}
	program := filepath.Join(dir, "glomers")
	env := append(os.Environ(), "GOWORK=off", "GOPROXY=off")
	if !native {
		program, env = program+".wasm", append(env, "GOOS=wasip1", "GOARCH=wasm")
	}
	build := exec.Command("go", "build", "-o", program, ".")
	build.Dir, build.Env = dir, env
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

// run installs a node where the command line expects it, and runs that line. A native node is a wrapper script without
// a #! line. A WebAssembly node gets its name as an argument. The test is skipped if load left the verdict unknown.
func (c challenge) run(t *testing.T, program, node string, seed uint64) (status int, out string, results labs.Results) {
	t.Helper()
	home := t.TempDir()
	args := append(strings.Fields(c.line), "--store", filepath.Join(home, "store"))
	if seed != 1 { // the default
		args = append(args, "--seed", fmt.Sprint(seed))
	}
	bin := &args[slices.Index(args, "--bin")+1]
	*bin = filepath.Join(home, strings.TrimPrefix(*bin, "~"))
	err := os.MkdirAll(filepath.Dir(*bin), 0o777)
	if err != nil {
		t.Fatal(err)
	}
	if filepath.Ext(program) == ".wasm" {
		err = os.Symlink(program, *bin)
		args = append(args, node)
	} else {
		err = os.WriteFile(*bin, fmt.Appendf(nil, "exec '%s' %s\n", program, node), 0o777)
	}
	if err != nil {
		t.Fatal(err)
	}
	var text bytes.Buffer
	a := &app{labs: maelstrom.Labs(), name: "lab", out: &text, err: &text, screen: terminal.Screen{Width: 80}}
	status = a.run(t.Context(), args)
	saved, _ := filepath.Glob(filepath.Join(home, "store", "*", "[0-9]*", "results.json"))
	if len(saved) != 1 {
		t.Fatalf("exit status %d, and no single run folder:\n%s", status, &text)
	}
	readJSON(t, saved[0], &results)
	if results.Verdict == history.Undetermined && len(results.Stalls) > 0 {
		t.Skipf("the machine was too busy for a verdict:\n%s", &text)
	}
	return status, text.String(), results
}

func printedEfficiency(t *testing.T, out string) efficiency {
	t.Helper()
	figure := func(pattern string) float64 {
		match := regexp.MustCompile(pattern + ` ([0-9.]+)`).FindStringSubmatch(out)
		if match == nil {
			t.Fatalf("no figure after %q in:\n%s", pattern, out)
		}
		value, err := strconv.ParseFloat(match[1], 64)
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
	return efficiency{
		messages: figure("messages per operation:.* servers"),
		median:   figure("stable latencies.* median"),
		max:      figure("stable latencies.* max"),
	}
}
