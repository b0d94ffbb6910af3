//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// loadLongValues loads a project whose only client keeps the set itself, and forgets the values of over 1,000 bytes.
// With the variable "clip", it also drops one byte of each padded value. set is the text of x-lab.set.
func loadLongValues(t *testing.T, set string) (*System, []string) {
	return loadSimulated(t, `services: {a: {command: server}}
x-lab: {workload: set, client: ./own, rate: 50, concurrency: 1, nemesis: [pause], options: {settle: 1s}, set: `+set+`}
`, map[string]string{"own/go.mod": "module own\ngo 1.21\n", "own/main.go": `package main
var values []string
func add(_, value string) error {
	if Set["clip"] != "" && value[0] == '0' { value = value[1:] }
	if len(value) <= 1000 { values = append(values, value) }
	return nil
}
func read(string) ([]string, error) { return values, nil }
func main() { Serve(Functions{"add": add, "read": read}, Consent{ValueBytes: 4096}) }
`})
}

func TestVariablesOfTheFileFixTheKnobsOfTheirNames(t *testing.T) {
	s, _ := loadLongValues(t, "{requests-value-bytes: 500, requests-bursts: 1, clip: 1}")
	for _, values := range drawn(s.Lab(), labs.Options{}) {
		if values["requests-value-bytes"]+values["requests-bursts"] != "" {
			t.Fatalf("a seed drew %v", values)
		}
	}
	run := mustSimulate(t, s, 3*time.Second, "none")
	expectText(t, run.Judged[0].Reason, "corrupt data: read returned the value", "bytes instead of")

	set := map[string]string{"requests-value-bytes": "0", "requests-bursts": "rarely"}
	_, err := Load(t.Context(), s.file.Paths, Options{Simulated: true, Set: set})
	expectText(t, fmt.Sprint(err), "requests-bursts must be a whole number")
	set["requests-bursts"] = "2"
	overridden, err := Load(t.Context(), s.file.Paths, Options{Simulated: true, Set: set})
	if err != nil {
		t.Fatal(err)
	}
	defer overridden.Close()
	if got := overridden.hello().Set["requests-bursts"]; got != "2" {
		t.Errorf("the client gets %q", got)
	}
	if run := mustSimulate(t, overridden, 3*time.Second, "none"); run.Failed() {
		t.Errorf("without padding: %s", run.Judged[0].Reason)
	}
}

func TestProfilesOfRequests(t *testing.T) {
	s, _ := loadLongValues(t, "{}")
	lab := s.Lab()

	t.Run("many seeds of a preset draw one", func(t *testing.T) {
		// 44% of the seeds pick a profile, and 22% of the sweeps. Some of these profiles have only default values.
		for preset, want := range map[string]int{"adversary": 150, "all": 130, "sweep": 75} {
			if n := len(drawn(lab, labs.Options{Nemesis: []string{preset}})); n < want*3/4 || n > want*5/4 {
				t.Errorf("%s: %d of 400 seeds drew a profile, want about %d", preset, n, want)
			}
		}
		fixed := []labs.Options{{Nemesis: []string{"kill"}}, {Plan: nemesis.Schedule{}}, {Knobs: labs.KnobsDefault}}
		for _, o := range fixed {
			if all := drawn(lab, o); len(all) > 0 {
				t.Errorf("%+v drew %v", o, all[0])
			}
		}
	})

	t.Run("a shrink keeps the knob that matters", func(t *testing.T) {
		o := labs.Options{Seed: 1, Time: 3 * time.Second, On: "sim", Subject: s, Nemesis: []string{"none"}}
		run := func(o labs.Options) *labs.Run {
			run, err := labs.Do(t.Context(), lab, o)
			if err != nil {
				t.Fatal(err)
			}
			return run
		}
		if run(o).Failed() {
			t.Fatal("the usual requests fail")
		}
		o.Settings = labs.NewSettings(map[string]string{"requests-value-bytes": "4096", "requests-bursts": "8"})
		failed := run(o)
		if !failed.Failed() || !run(failed.Again()).Failed() {
			t.Fatal("the run or its replay has no violation")
		}
		least, err := labs.Shrink(t.Context(), lab, failed, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := least.Knobs(); !slices.Equal(got, []string{"requests-value-bytes=4096"}) {
			t.Errorf("the knobs shrank to %v", got)
		}
	})

	t.Run("a wrong item of --set is refused", func(t *testing.T) {
		for word, want := range map[string]string{
			"requests-value-bytes=5000": "requests-value-bytes must be a whole number from 0 to 4096",
			"requests-boundaries=5":     "--set requests-boundaries: this knob does not apply",
		} {
			name, value, _ := strings.Cut(word, "=")
			_, err := Load(t.Context(), s.file.Paths, Options{Simulated: true, Set: map[string]string{name: value}})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v", word, err)
			}
		}
	})
}

func TestNamesOfLabYieldToThoseOfASimulatedClient(t *testing.T) {
	s, _ := loadSimulated(t, `services: {a: {command: server}}
x-lab: {workload: set, client: ./own, set: {requests-idle-readers: 1}, knobs: {requests-idle-readers: {min: 1, max: 99}}}
`, map[string]string{
		"own/go.mod":         "module own\ngo 1.21\n",
		"own/names/names.go": `package names; const Bursts, Idle = "requests-bursts", "requests-idle-readers"`,
		"own/main.go": `package main
import "own/names"
type Consent struct{ bursts, idle string }
func add(string, int) error { println(Consent{Set[names.Bursts], Set[names.Idle]}.bursts); return FailIfUnsent(nil) }
func main() { Serve(Functions{"add": add, "read": func(string) ([]int, error) { return nil, nil }}) }
`})
	for _, values := range drawn(s.Lab(), labs.Options{}) {
		if values["requests-bursts"] != "" {
			t.Fatalf("a seed drew %v", values)
		}
	}
	if got := s.about.withProfile(nodes.Topology{Knobs: map[string]int64{"requests-idle-readers": 99}}); len(got.Knobs) > 0 {
		t.Errorf("the workload gets the user's knob: %v", got.Knobs)
	}
	set := map[string]string{"requests-bursts": "rarely", "requests-read-weight": "50"}
	given, err := Load(t.Context(), s.file.Paths, Options{Simulated: true, Set: set})
	if err != nil {
		t.Fatal(err)
	}
	defer given.Close()
	if got := given.hello().Set; got["requests-bursts"] != "rarely" || got["requests-read-weight"] != "" {
		t.Errorf("the client gets %v", got)
	}
}
