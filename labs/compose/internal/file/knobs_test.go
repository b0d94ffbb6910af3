package file

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

// tunable is a file whose next line is line 10, and belongs to x-lab.knobs.
const tunable = `x-node: &node
  image: a
  command: serve --size ${size} --codec ${codec}
services:
  a: {<<: *node, environment: {WAIT: "${wait}"}}
x-lab:
  workload: set
  set: {size: 64, wait: off, codec: snappy, idle: 1}
  knobs:
`

const threeKnobs = tunable +
	"    size: {min: 1, max: 100}\n    wait: {min: 5ms, max: 900ms}\n    codec: [none, snappy]\n"

func TestKnobsAreRangesOrListsWithAnyDefault(t *testing.T) {
	equal(t, "knobs", files{"compose.yaml": threeKnobs}.load(t, Options{}).Knobs, []Knob{
		{Name: "codec", Values: []string{"none", "snappy"}, Default: 1},
		{Name: "size", Min: 1, Max: 100, Default: 64},
		{Name: "wait", Min: 5, Max: 900, Unit: "ms", Default: -1},
	})
}

func TestInvalidKnobIsRefusedWithItsLine(t *testing.T) {
	var many []string
	for i := range maxKnobValues + 1 {
		many = append(many, strconv.Itoa(i))
	}
	for entry, want := range map[string]string{
		"sise: [1]":                               `no default for this variable: did you mean "size"?`,
		"size: {min: 9, max: 1}":                  "min 9 is above max 1",
		"size: {min: 1}":                          `a range needs "min" and "max"`,
		"size: {min: 1, max: 2, step: 1}":         `unknown field "step"`,
		"size: {min: -1, max: 2}":                 `"-1" must be a whole number`,
		"size: {min: 0.5, max: 2}":                `"0.5" must be a whole number`,
		"size: {min: [1], max: 2}":                "the value must be text",
		"size: {min: 1, max: 1e30}":               "must be a whole number",
		"wait: {min: 5ms, max: 2s}":               "the same unit",
		"size: 5":                                 "must be a list",
		"size: []":                                "from 1 to 100 values",
		"size: [[1]]":                             "the value must be text",
		"size: [1, 1]":                            `has "1" twice`,
		`size: ["a,b=c"]`:                         "cannot have a comma",
		"idle: [1, 2]":                            "neither the compose file nor the client's source uses this variable",
		"size: [" + strings.Join(many, ",") + "]": "from 1 to 100 values",
	} {
		got := files{"compose.yaml": tunable + "    " + entry}.refusal(t, Options{})
		located := strings.HasPrefix(got, "compose.yaml:10: x-lab.knobs")
		if !located || !strings.Contains(got, want) || strings.Contains(got, "\n") {
			t.Errorf("%.40s: %s\nwant one line with: %s", entry, got, want)
		}
	}
}

func TestKnobIsRefusedInFieldThatCannotVary(t *testing.T) {
	for override, want := range map[string]string{
		`services: {a: {image: "a:${size}"}}`:                "override.yaml:1: services.a.image: the field uses",
		`services: {a: {deploy: {replicas: "${size}"}}}`:     "override.yaml:1: services.a.deploy.replicas:",
		`services: {a: {build: {context: ., args: [size]}}}`: "override.yaml:1: services.a.build.args:",
		`x-lab: {rate: "${size}"}`:                           "override.yaml:1: x-lab.rate:",
	} {
		project := files{"compose.yaml": threeKnobs, "compose.override.yaml": override, "Dockerfile": ""}
		if got := project.refusal(t, Options{}); !strings.Contains(got, want) {
			t.Errorf("%s: %s", override, got)
		}
		project.load(t, Options{Set: map[string]string{"size": "2"}}) // it is then no knob
	}
	got := files{"compose.yaml": threeKnobs, ".env": "TAG=${size}"}.refusal(t, Options{})
	if !strings.Contains(got, "compose.yaml:10: x-lab.knobs.size: the project's env file") {
		t.Error(got)
	}
}

func TestOverrideAddsChangesAndRemovesKnobs(t *testing.T) {
	for override, want := range map[string]string{
		"x-lab: {knobs: {size: null, codec: !reset null}}":       "wait:900",
		"x-lab: {knobs: {size: {max: 7}, wait: !override [1s]}}": "codec:0 size:7 wait:0",
		"x-lab: {knobs: !reset {}}":                              "",
		"services: {a: {environment: {WAIT: 1s}}}":               "codec:0 size:100 wait:900",

		"services: {a: {environment: [idle]}}\nx-lab: {knobs: {idle: {min: 0, max: 3}}}": "codec:0 idle:3 " +
			"size:100 wait:900",
	} {
		var got []string
		project := files{"compose.yaml": threeKnobs, "compose.override.yaml": override}
		for _, k := range project.load(t, Options{}).Knobs {
			got = append(got, k.Name+":"+strconv.FormatInt(k.Max, 10))
		}
		equal(t, override, strings.Join(got, " "), want)
	}
}

func TestWithIgnoresLaterEditsOfTheFile(t *testing.T) {
	f := files{"compose.yaml": threeKnobs}.load(t, Options{})
	if err := os.WriteFile("compose.yaml", []byte("half an edit"), 0o644); err != nil {
		t.Fatal(err)
	}
	tuned, err := f.With(t.Context(), map[string]string{"wait": "7ms"})
	if err != nil {
		t.Fatal(err)
	}
	equal(t, "with the value", environment(tuned, "a")["WAIT"], "7ms")
	equal(t, "as loaded", environment(f, "a")["WAIT"], "off")
}
