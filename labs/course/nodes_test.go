package course_test

import (
	"maps"
	"os"
	"path"
	"slices"
	"testing"

	"faultlab/internal/rotation"
	"faultlab/labs/course"
	"faultlab/labs/grade"
)

// This file tests that a grade depends neither on the node that a solution picks, nor on its language.

// needsOneNode is a solution in which the members of a group serve their clients only while one node answers them. The
// program's argument names that node.
var needsOneNode = variant{Edits: []struct{ File, From, To string }{
	{"project.go", "request, isBody := any(m.Body).(R)", "if err := c.reach(m.Src, kind); err != nil { return nil, err }\n" +
		"request, isBody := any(m.Body).(R)"},
	{"needs.go", "", `package main

import ("os"; "slices"; "time")

func (c *Cluster) reach(from, kind string) error {
	needed := os.Args[1]
	if from[0] != 'c' || kind == "layout" || c.ID == needed || !slices.Contains(c.Groups[c.Group], needed) {
		return nil
	}
	_, err := c.Call(needed, Body{"type": "layout"}, 500*time.Millisecond)
	return err
}`},
}}

func TestProjectsDeductPointsForDependingOnAnyNode(t *testing.T) {
	if os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test")
	}
	for turn, s := range projectStages(t, course.ConsensusLibrary) {
		topology, _ := s.grader(t, "go").Lab.Topology(0)
		if len(topology.Members) == 1 {
			continue
		}
		t.Run(path.Join(s.design, s.number()), func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, rotation.Cycle)
			t.Parallel()
			built := subject{needsOneNode, s}.program(t)
			for i, id := range topology.IDs() {
				g, p := s.grader(t, "go"), builtProgram(built.Command[0], string(id))
				if i == 0 { // the control: the solution works while all nodes are up
					if earned, _ := (taskRun{"no faults", 1}).score(t, g, p, []string{"R1"}); earned[0].Points == 0 {
						t.Fatal(earned[0].Why)
					}
				}
				t.Run(string(id), func(t *testing.T) { wantDeduction(t, g, p, []string{"A1"}) })
			}
		})
	}
}

func TestEveryLanguageHasTheSameTasksAndPoints(t *testing.T) {
	pointsOf := func(g *grade.Grader) map[string]grade.Points {
		points := map[string]grade.Points{}
		for _, task := range g.Tasks {
			points[task.Name] = task.Points
		}
		return points
	}
	for _, mode := range consensusModes {
		for _, s := range projectStages(t, mode) {
			golang, python := s.grader(t, "go"), s.grader(t, "python")
			if want, got := pointsOf(golang), pointsOf(python); !maps.EqualFunc(got, want, slices.Equal) {
				t.Errorf("consensus %s, %s/%s: Python has the tasks %v, and Go has %v", mode, s.design, s.name, got, want)
			}
			samePreset := func(a, b grade.Variant) bool { return a.Preset == b.Preset }
			if !slices.Equal(golang.Search.Guarantees, python.Search.Guarantees) ||
				!slices.EqualFunc(golang.Search.Variants, python.Search.Variants, samePreset) {
				t.Errorf("consensus %s, %s/%s: the searches have different guarantees or presets", mode, s.design, s.name)
			}
		}
	}
}
