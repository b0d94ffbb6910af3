//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

func TestExitWithStatusZeroRulesOutAPassOnlyIfAFaultMayHaveCausedIt(t *testing.T) {
	const warning = "worker exited by itself with status 0"
	for name, c := range map[string]struct {
		victim                     nodes.ID
		lifetime, settings, detail string
	}{
		"during a fault":   {victim: "db", lifetime: "4500ms", detail: "during kill; its last line: giving up"},
		"after a fault":    {victim: "db", lifetime: "5800ms", detail: "s after kill"},
		"before the fault": {victim: "db", lifetime: "1500ms"},
		"restarted job":    {victim: "worker", lifetime: "4500ms"},
		"declared job":     {victim: "db", lifetime: "4500ms", settings: "spare: [worker]"},
	} {
		t.Run(name, func(t *testing.T) {
			lab, o := afterKill(t, c.victim, "", "-lifetime "+c.lifetime+", restart: on-failure", c.settings)
			o.Time = 8 * time.Second
			run := mustDo(t, lab, o)
			expectText(t, logOf(run, "worker"), "lab: finished with status 0")
			text := fmt.Sprint(run.Warnings)
			suspect := c.detail != ""
			if run.Verdict == history.Fail || (run.Verdict == history.Pass) == suspect || strings.Contains(run.Reason, warning) != suspect {
				t.Errorf("the verdict is %s, and the warnings are %s", run.Verdict, text)
			}
			expectText(t, text, c.detail)
			for _, e := range run.History.Events {
				exit, is := e.Event.(docker.Exited)
				if is && exit.Summary() != "" {
					t.Errorf("the exit of %s has the second warning %q", e.Node, exit.Summary())
				}
			}
		})
	}
}

func TestDependencyThatNoFaultHitIsNamed(t *testing.T) {
	s := loadProvider(t, "")
	s.about.Settings.Dependencies = []string{"api", "provider"} // only lab's clients call api
	const missed = "no HTTP or half-open fault hit the dependency "
	for fault, want := range map[string]string{
		"http:error-before": "[" + missed + "api]",
		"pause:api":         "[" + missed + "provider]",
		"none":              "[]",
	} {
		run := mustSimulate(t, s, 4*time.Second, fault)
		if got := fmt.Sprint(run.Warnings); got != want {
			t.Errorf("%s: the warnings are %s, want %s", fault, got, want)
		}
	}
	set := mustDoSet(t, s.Lab(), labs.Options{
		Seed: 1, Time: 4 * time.Second, On: "sim", Nemesis: []string{"http:error-before"},
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(t.Context(), spec) },
	}, 2, nil)
	if got := set.Sum.CommonWarnings; !slices.Equal(got, []string{missed + "api"}) {
		t.Errorf("the set has the warnings %q", got)
	}
}

func TestPresetsPartitionDoesNotCountAsAHitOfADependency(t *testing.T) {
	var d description
	d.Settings.Dependencies = []string{"db"}
	for kind, want := range map[string]int{"partition": 1, "half-open": 0, nemesis.Custom: 0} {
		run := &labs.Run{
			Options: labs.Options{Nemesis: []string{"all"}},
			History: &history.History{Windows: []history.Window{{Kind: kind, Nodes: []string{"db"}, Took: true}}},
		}
		if got := d.missedDependencies(run); len(got) != want {
			t.Errorf("%s: the warnings are %v", kind, got)
		}
	}
}
