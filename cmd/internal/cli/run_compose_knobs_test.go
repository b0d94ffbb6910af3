package cli

import (
	"errors"
	"os"
	"strings"
	"testing"

	"faultlab/cmd/internal/regression"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nodes"
)

// tunableShop is like shop, with two knobs. A kill loses data only with durable=no.
func tunableShop(t *testing.T) {
	shop(t)
	put(t, "app/compose.override.yaml", `services: {db1: {environment: [durable, cache]}}
x-lab:
  nemesis: [kill]
  set: {cache: 64}
  knobs: {durable: ["yes", "no"], cache: {min: 1, max: 9}}
`)
}

func TestDrawnVariablesAreShownRepeatedAndPinned(t *testing.T) {
	tunableShop(t)
	const run = "lab run app --time 20s --seeds 8 --set password=x"
	typeShop(t, Held, run+" --knobs default")
	typeShop(t, Held, run+",durable=yes")
	out := typeShop(t, Failed, run)
	knobs := lineAfter(t, out, `settings of seed \d+:`)
	wantAll(t, knobs, "cache=", "durable=no")
	again := typeShop(t, Failed, lineAfter(t, out, "repeat it:"))
	drawn := strings.Fields(strings.ReplaceAll(knobs, ",", ""))
	wantAll(t, again, append(drawn, "password=x")...)
	folder := lineAfter(t, again, "run folder:")
	wantAll(t, typeShop(t, Failed, "lab replay "+folder), drawn...)
	typeShop(t, Held, "lab replay "+folder+" --set durable=yes")

	out = typeShop(t, Failed, "lab shrink "+folder+" --attempts 40 --save lost.yaml")
	wantAll(t, out, "without --set durable=no verdict")
	if text, err := os.ReadFile("lost.yaml"); err != nil || !strings.Contains(string(text), "'durable=no,password=x'") {
		t.Errorf("%v:\n%s", err, text)
	}
	typeShop(t, Failed, "lab regress lost.yaml")

	put(t, "old.yaml", "format: 1\nlab: compose-shop\ncompose: [app]\nrun: {nemesis: all, time: 20s, seeds: 8}\n"+
		"seeds_suffice: the run above fails within 8 seeds\n")
	typeShop(t, Held, "lab regress old.yaml")
}

func TestRandomKnobsNeedADeclaredKnob(t *testing.T) {
	shop(t)
	wantAll(t, typeShop(t, Usage, "lab run app --knobs random -- true"), "x-lab.knobs declares no variable")
}

func TestWorkersDrawVariables(t *testing.T) {
	tunableShop(t)
	url := startNATS(t)
	startWorker(t, url+" app")
	typeShop(t, Failed, "lab run app --time 20s --seeds 8 --workers "+url)
	typeShop(t, Failed, lastCampaign(t).Groups[0].Cheapest.Command)
	typeShop(t, Held, "lab run app --time 20s --seeds 8 --knobs default --workers "+url)
}

func TestOnlyDeclaredValuesOfKnobsCrossTheNetwork(t *testing.T) {
	tunableShop(t)
	w := &worker{app: quietApp(), say: func(string) {}}
	w.flags.Files, w.flags.Set = []string{"app"}, []string{"password=x"}
	if err := w.resolve(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer w.flags.compose.Close()
	shrunk := &regression.File{Format: 1, Lab: "compose-shop"}
	shrunk.AddFlag("set", "cache=3,password=x")
	text, err := w.encode(shrunk, nil)
	if err != nil || strings.Contains(text, "password") {
		t.Fatalf("%v:\n%s", err, text)
	}
	_, o, _, err := w.decode("the run", text)
	if got := strings.Join(o.Settings.Words(), ","); err != nil || got != "cache=3,password=x" {
		t.Errorf("%v: %s", err, got)
	}
	for _, set := range []string{"cache=10", "durable=maybe", "cache=3,SECRET=x", "cache=+3", "cache=0 3", "cache=0_3"} {
		_, _, _, err := w.decode("the run", strings.Replace(text, "cache=3", "'"+set+"'", 1))
		if err == nil || !strings.Contains(err.Error(), "cannot name --set") {
			t.Errorf("%s: %v", set, err)
		}
	}
}

func TestReplayAppliesOrRefusesAValueThatNoKnobAccepts(t *testing.T) {
	tunableShop(t)
	out := typeShop(t, Failed, "lab run app --time 20s --seeds 8 --set requests-bursts=2")
	folder := lineAfter(t, typeShop(t, Failed, lineAfter(t, out, "repeat it:")), "run folder:")
	wantAll(t, typeShop(t, Usage, "lab replay "+folder+" --set requests-bursts=99"), "from 1 to 16")

	// The variable has left x-lab, and only its saved value makes the file invalid.
	put(t, "app/compose.override.yaml", `services: {db1: {mem_limit: "${cache:+invalid}${cache:-64m}"}}`)
	wantAll(t, typeShop(t, Usage, "lab replay "+folder), "mem_limit")
}

func TestStartUpFailureNamesTheDrawnValues(t *testing.T) {
	tunableShop(t)
	for _, failure := range []error{errors.New("db1 exited"), &compose.ClientError{Problem: "db1 is not ready"}} {
		start := func(nodes.Spec) (labs.Cluster, error) { return nil, &labs.Invalid{Err: failure} }
		out := typeWith(t, t.Context(), start, Usage, "lab run app --knobs random --set password=hunter3")
		if knobs := lineAfter(t, out, " *knobs:"); !strings.Contains(knobs, "=") || strings.Contains(knobs, "hunter3") {
			t.Errorf("%v: the knobs are %q", failure, knobs)
		}
	}
}
