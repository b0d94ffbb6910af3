package guest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tetratelabs/wazero/experimental/sys"

	"faultlab/internal/tracetext"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/internal/crashfs/crashtest"
)

// actions is a tracer that keeps everything.
type actions []nodes.Action

func (all *actions) Record(a nodes.Action) nodes.ActionID {
	*all = append(*all, a)
	return nodes.ActionID(len(*all))
}

// text describes an action. It describes a loss by what was lost.
func (all actions) text(a nodes.Action) string {
	text := fmt.Sprint(a.Kind, " ", a.Name, " ", a.Detail)
	if d, ok := a.Body.(nodes.Describer); ok {
		text += " " + d.Describe().Text
	}
	if a.Kind == nodes.ActionLost {
		text = "lost " + all.text(all[a.Cause-1]) + " (" + a.Detail + ")"
	}
	return strings.Join(strings.Fields(text), " ")
}

// traceFiles uses a file system, cuts the power, boots again and opens the file "a". It returns the actions, and the
// files before and after.
func traceFiles(t *testing.T, seed uint64, use func(wasiFS)) (all actions, before, after crashtest.Tree) {
	t.Helper()
	tracer := newTracer(&all)
	start := func(env nodes.Env) {
		w := wasiFS{mount: mount{folder: openFolder(env, crashfs.Strict, seed, tracer)}}
		if env.Boot() == nodes.New {
			use(w)
			before = crashtest.Read(t, w)
		}
		w.OpenFile("a", sys.O_RDONLY, 0)
		after = crashtest.Read(t, w)
	}
	c, err := sim.Start(nodes.Spec{
		System:   nodes.System{Name: "test", New: func(string) nodes.Node { return scripted{start} }},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1"}}}, Seed: seed, Tracer: tracer,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.After(time.Second, func() { unplugged(c, "n1"); c.Boot(t.Context(), "n1") })
	if err := c.Run(2 * time.Second); err != nil {
		t.Fatal(err)
	}
	return all, before, after
}

// An explanation tells the notes of lab from the program's own lines by their form, and by their place at the boot.
func TestPowerLossIsLoggedBeforeTheProgramStarts(t *testing.T) {
	said := &logs{}
	var atStart []string
	start := func(env nodes.Env) {
		w := wasiFS{mount: mount{folder: openFolder(env, crashfs.Strict, 1, nil)}}
		if atStart = said.lines; env.Boot() == nodes.New {
			crashtest.Play(t, w, "append-sync a old; fsync .; append b new")
		}
	}
	c, err := sim.Start(nodes.Spec{
		System:   nodes.System{Name: "test", New: func(string) nodes.Node { return scripted{start} }},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1"}}}, Seed: 1, Observer: said,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.After(time.Second, func() { unplugged(c, "n1"); c.Boot(t.Context(), "n1") })
	if err := c.Run(2 * time.Second); err != nil {
		t.Fatal(err)
	}
	if want := tracetext.PowerLossNote + "b: " + tracetext.CreationUndone; !slices.Contains(atStart, want) {
		t.Errorf("the log has %q, want %q", atStart, want)
	}
}

func TestATraceShowsFileOperationsInPlaceOfLogRecords(t *testing.T) {
	all, _, _ := traceFiles(t, 1, func(w wasiFS) {
		crashtest.Play(t, w, "mkdir d; append d/a \x00x; fsync d/a; rename d e; append e/a y; remove e/a")
	})
	var got []string
	for _, a := range all[:slices.IndexFunc(all, func(a nodes.Action) bool { return a.Kind == nodes.ActionCrash })] {
		got = append(got, all.text(a))
	}
	want := []string{
		"boot new", "file d created as a directory", "file d/a created", `write d/a 2 bytes at offset 0: "\x00x"`, "sync d/a",
		"file d renamed to e", "write e/a 1 bytes at offset 2: y", "file e/a removed", "synced d/a",
	}
	if !slices.Equal(got, want) || all[8].Cause != 5 || all[8].Ref != 4 {
		t.Errorf("got %q, with the fsync %+v\nwant %q", got, all[8], want)
	}
}

func TestTraceHasFilesThatRestartedProgramOpens(t *testing.T) {
	all, _, _ := traceFiles(t, 1, func(w wasiFS) { crashtest.Play(t, w, "append-sync a old; fsync .") })
	var got []string
	for _, a := range all {
		if a.Kind == nodes.ActionBoot || strings.HasPrefix(a.Detail, tracetext.Opened) {
			got = append(got, all.text(a))
		}
	}
	if want := []string{"boot new", "boot restart", "file a opened (size 3)"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Each script is run with several seeds. What the trace calls lost must follow from the files after the power loss.
func TestATraceShowsWhatAPowerLossUndid(t *testing.T) {
	const old = "append-sync a old; fsync .;"
	for script, outcomes := range map[string]map[string]string{
		old + "append a +": {"a=old": "lost write a 1 bytes at offset 3: + (not synced)", "a=old+": ""},
		old + "overwrite a one; overwrite a two": {
			"a=old": "lost write a 3 bytes at offset 0: one (not synced); lost write a 3 bytes at offset 0: two (not synced)", "a=two": "",
		},
		old + "append b new; rename b a; fsync .": {"a=": "lost write b 3 bytes at offset 0: new (not synced)", "a=new": ""},
		old + "append-sync b new; fsync .; rename b a": {
			"a=old b=new": "lost file b renamed to a (the directory was not synced)", "a=new": "",
		},
		old + "remove a": {"a=old": "lost file a removed (the directory was not synced)", "": ""},
		"append-sync a x": {
			"": "lost file a created (the directory was not synced); " +
				"lost write a 1 bytes at offset 0: x (the file's directory entry was not synced)",
		},
	} {
		seen := map[string]bool{}
		for seed := range uint64(100) {
			all, _, after := traceFiles(t, seed, func(w wasiFS) { crashtest.Play(t, w, script) })
			var lost []string
			for _, a := range all {
				if a.Kind == nodes.ActionLost {
					lost = append(lost, all.text(a))
				}
			}
			if want, listed := outcomes[after.String()]; listed && !seen[after.String()] {
				if seen[after.String()] = true; strings.Join(lost, "; ") != want {
					t.Errorf("%s: with the files %q, got %q, want %q", script, after, lost, want)
				}
			}
		}
		if len(seen) != len(outcomes) {
			t.Errorf("%s: only the outcomes %v occurred", script, seen)
		}
	}
}

func TestATraceReportsALossIfTheFilesDiffer(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		var script []string
		all, before, after := traceFiles(t, seed, func(w wasiFS) {
			for range 25 {
				if command := crashtest.Random(random, crashtest.Read(t, w)); !strings.HasPrefix(command, "failed-fsync") {
					crashtest.Play(t, w, command)
					script = append(script, fmt.Sprintf("%.24s", command))
				}
			}
		})
		lost := slices.ContainsFunc(all, func(a nodes.Action) bool { return a.Kind == nodes.ActionLost })
		if before.String() != after.String() && !lost {
			t.Errorf("seed %d: no loss is reported after %q; %q became %q", seed, script, before.Names(), after.Names())
		}
	}
}

func TestATimerIsTracedOnlyIfOutputFollows(t *testing.T) {
	var all actions
	tracer := newTracer(&all)
	for _, kind := range strings.Fields("timer clock timer receive send timer clock clock send send timer") {
		tracer.Record(nodes.Action{Kind: nodes.ActionKind(kind), Node: "n1"})
	}
	var got []string
	for _, a := range all {
		got = append(got, all.text(a))
	}
	if want := strings.Fields("receive send timer clock send send"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
