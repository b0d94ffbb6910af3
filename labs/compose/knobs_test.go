//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
)

// loadSegments loads the project whose bug needs a small segment.
func loadSegments(t *testing.T, o Options) *System {
	t.Helper()
	s, err := Load(t.Context(), []string{"testdata/segments"}, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// unbuilt loads a project for containers, and builds nothing.
func unbuilt(set map[string]string) Options {
	return Options{PlanOnly: true, Manual: true, Set: set}
}

// drawn returns the settings of 400 seeds, without those that are the same as in o.
func drawn(lab labs.Lab, o labs.Options) (all []map[string]string) {
	for o.Seed = range uint64(400) {
		if settings := o.Tuned(lab).Settings; settings != o.Settings {
			all = append(all, settings.Map())
		}
	}
	return all
}

func TestMostSeedsDrawKnobsUnderThePresets(t *testing.T) {
	lab := loadSegments(t, unbuilt(nil)).Lab()
	for name, c := range map[string]struct {
		o           labs.Options
		least, most int
	}{
		"all":          {labs.Options{}, 235, 295},
		"containers":   {labs.Options{On: "docker", Real: true}, 235, 295},
		"adversary":    {labs.Options{Nemesis: []string{"adversary", "kill"}}, 235, 295},
		"no faults":    {labs.Options{Nemesis: []string{"none"}}, 0, 0},
		"named faults": {labs.Options{Nemesis: []string{"kill"}}, 0, 0},
		"a plan":       {labs.Options{Plan: nemesis.Schedule{}}, 0, 0},
		"lab up":       {labs.Options{Hooks: labs.Hooks{Steer: func(*labs.Helm) {}}}, 0, 0},
		"default":      {labs.Options{Knobs: labs.KnobsDefault}, 0, 0},
		"random":       {labs.Options{Knobs: labs.KnobsRandom, Nemesis: []string{"kill"}}, 380, 400},
	} {
		if n := len(drawn(lab, c.o)); n < c.least || n > c.most {
			t.Errorf("%s: %d of 400 seeds drew values, want %d to %d", name, n, c.least, c.most)
		}
	}
}

func TestManySeedsMakeAllRangesSmall(t *testing.T) {
	small, largest := 0, 0
	for _, values := range drawn(loadSegments(t, unbuilt(nil)).Lab(), labs.Options{}) {
		segment, _ := strconv.Atoi(values["segment"])
		cache, _ := strconv.Atoi(strings.TrimSuffix(values["cache"], "KiB"))
		if min(segment, cache) >= 4 && max(segment, cache) <= 16 {
			small++
		}
		if values["cache"] == "1024KiB" {
			largest++
		}
	}
	if small < 60 || largest < 12 {
		t.Errorf("of 400 seeds, %d have only small limits and %d have the largest cache", small, largest)
	}
}

func TestVariableNamedBySetIsNeverDrawn(t *testing.T) {
	for _, values := range drawn(loadSegments(t, unbuilt(map[string]string{"segment": "1"})).Lab(), labs.Options{}) {
		if value, has := values["segment"]; has {
			t.Fatal("a seed drew segment=" + value)
		}
	}
}

func smallLimits() map[string]string {
	return map[string]string{"segment": "5", "cache": "8KiB", "compression": "snappy", "batch": "8"}
}

func TestContainersGetTheValuesOfKnobs(t *testing.T) {
	s := loadSegments(t, unbuilt(nil))
	built := s.file.Project.Services["db"]
	built.Image = "built-once"
	s.file.Project.Services["db"] = built
	tuned, err := s.tuned(t.Context(), smallLimits())
	if err != nil {
		t.Fatal(err)
	}
	db := tuned.file.Project.Services["db"]
	got := []string{
		db.Image, strings.Join(db.Command, " "), *db.Environment["CACHE"], tuned.file.Project.Configs["db"].Content,
		tuned.hello().Set["batch"], s.hello().Set["batch"],
	}
	want := []string{"built-once", "-segment 5 -bug=false", "8KiB", "compression snappy", "8", "1"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A regression gives with --set the values that its run has drawn.
func TestDrawnValuesGiveTheSameRunAsSet(t *testing.T) {
	var runs []*labs.Run
	for _, set := range []map[string]string{nil, smallLimits()} {
		s := loadSegments(t, Options{Simulated: true, Set: set})
		run, err := labs.Do(t.Context(), s.Lab(), labs.Options{
			Seed: 1, Time: 2 * time.Second, On: "sim", Subject: s, Nemesis: []string{"none"},
			Settings: labs.NewSettings(smallLimits()),
		})
		if err != nil {
			t.Fatal(err)
		}
		expectText(t, logOf(run, "db"), "segment 5, cache 8KiB, compression snappy")
		expectText(t, logOf(run, "client"), "batch 8")
		runs = append(runs, run)
	}
	if !reflect.DeepEqual(runs[0].History.Ops, runs[1].History.Ops) || !reflect.DeepEqual(runs[0].Logs, runs[1].Logs) {
		t.Error("the runs differ")
	}
}

func TestImageAndItsClientGetTheValuesOfKnobs(t *testing.T) {
	const client = `while read -r line; do echo "client has $SIZE" >&2
echo '{"id":'"$(echo "$line" | sed 's/.*"id":\([0-9]*\).*/\1/')"',"ok":["add","read"]}'; done`
	s, _ := loadSimulated(t, strings.ReplaceAll(`services:
  db: {image: IMAGE, command: sleep 1h, entrypoint: [nice, -n, "${size}"]}
  own: {image: IMAGE, command: sleep 1h, environment: {SIZE: "${size}"}, volumes: ["./client.sh:/client.sh:ro"]}
x-lab:
  workload: set
  client: {service: own, command: [sh, /client.sh]}
  set: {size: 1}
  knobs: {size: [1, 2]}
`, "IMAGE", busybox(t)), map[string]string{"client.sh": client})
	tuned, err := s.tuned(t.Context(), map[string]string{"size": "2"})
	if err != nil {
		t.Fatal(err)
	}
	for system, size := range map[*System]string{s: "1", tuned: "2"} {
		db, client := system.simulation.machine("db"), system.simulation.client
		if db.Root == nil || strings.Join(db.Program.Args, " ") != "nice -n "+size+" sleep 1h" {
			t.Errorf("size %s: the service is %+v", size, db)
		}
		if !slices.Contains(client.Program.Env, "SIZE="+size) || len(client.Mounts) != len(s.simulation.client.Mounts) {
			t.Errorf("size %s: the client is %+v", size, client)
		}
	}
}

func TestKnobWithEmptyDefaultChangesNothingUntilItIsDrawn(t *testing.T) {
	const service = `services: {a: {command: "server${size:+ -size $size}", environment: ["SIZE${size:+=$size}"]}}`
	plain, _ := loadSimulated(t, "services: {a: {command: server}}"+setClient, nil)
	s, _ := loadSimulated(t, service+setClient+"  set: {size: ''}\n  knobs: {size: {min: 1, max: 9}}", nil)
	tuned, err := s.tuned(t.Context(), map[string]string{"size": "2"})
	if err != nil {
		t.Fatal(err)
	}
	inputs := func(s *System) string {
		program := s.simulation.machine("a").Program
		return fmt.Sprint(program.Args, program.Env, s.hello().Set)
	}
	if inputs(s) != inputs(plain) {
		t.Errorf("with the knob: %s\nwithout it: %s", inputs(s), inputs(plain))
	}
	removed, _ := loadSimulated(t, service+setClient+"  set: {size: ''}\n  knobs: {size: null}", nil)
	if inputs(removed) != inputs(plain) {
		t.Errorf("with the knob removed: %s\nwithout it: %s", inputs(removed), inputs(plain))
	}
	expectText(t, inputs(tuned), "-size 2", "SIZE=2", "size:2")
}

func TestSetFindsBugThatNeedsSmallLimitAndShrinkKeepsOnlyThatKnob(t *testing.T) {
	bug := map[string]string{"bug": "true"}
	s := loadSegments(t, Options{Simulated: true, Set: maps.Clone(bug)})
	o := labs.Options{Seed: 1, Time: 8 * time.Second, On: "sim", Subject: s,
		Settings: labs.NewSettings(bug)}
	run := func(knobs string) *labs.Run {
		o.Knobs = knobs
		run, err := labs.Do(t.Context(), s.Lab(), o)
		if err != nil {
			t.Fatal(err)
		}
		return run
	}
	failed := run(labs.KnobsAuto)
	for !failed.Failed() || len(failed.Knobs()) < 2 {
		if o.Seed++; o.Seed > 12 {
			t.Fatal("no seed fails with several knobs")
		}
		failed = run(labs.KnobsAuto)
	}
	if run(labs.KnobsDefault).Failed() {
		t.Error("the seed also fails with the defaults")
	}
	least, err := labs.Shrink(t.Context(), s.Lab(), failed, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"bug=true", "segment=" + failed.Options.Settings.Map()["segment"]}
	if got := least.Options.Settings.Words(); !slices.Equal(got, want) || !slices.Equal(least.Knobs(), want[1:]) {
		t.Errorf("%v shrank to %v with the knobs %v", failed.Knobs(), got, least.Knobs())
	}
}

func TestRangeOfKnobIsPartOfTheFingerprint(t *testing.T) {
	fingerprint := func(values string) string {
		s, _ := loadSimulated(t, `services: {a: {command: server, environment: [size]}}`+setClient+
			"  set: {size: 1}\n  knobs: {size: "+values+"}", nil)
		return s.Fingerprint()
	}
	if first := fingerprint("[1, 2]"); first != fingerprint("[1, 2]") || first == fingerprint("[1, 3]") {
		t.Error("the fingerprint does not follow the values of the knob")
	}
}
