//go:build linux

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

func TestHitIsAFailureThatTheControlLacks(t *testing.T) {
	open := bug{guarantee: "C1", symptom: regexp.MustCompile("lost")}
	fixed := open
	fixed.control, fixed.fix = []string{"compose.yaml"}, "version=2"
	violation := func(reason string) outcome { return outcome{Findings: []finding{{"C1", "fail", reason}}} }
	for name, c := range map[string]struct {
		bug     bug
		run     outcome
		control string // its verdict and that of C1; "" if it must not run
		hit     bool
	}{
		"other wording":                {fixed, violation("missing"), "pass pass", true},
		"control fails too":            {fixed, violation("lost"), "fail fail", false},
		"control is undecided":         {fixed, violation("lost"), "unknown unknown", false},
		"control does not judge":       {fixed, violation("lost"), "pass not-judged", false},
		"control does not start":       {fixed, outcome{Reason: "panic: lost"}, "unknown unknown", false},
		"control ends before its plan": {fixed, violation("lost"), "unknown pass", true},
		"control fails otherwise":      {fixed, violation("lost"), "fail pass", true},
		"crash with the symptom":       {fixed, outcome{Reason: "panic: lost"}, "pass pass", true},
		"control crashes too":          {fixed, outcome{Reason: "panic: lost"}, "fail pass", false},
		"unrelated crash":              {fixed, outcome{Reason: "panic: nil"}, "", false},
		"no fix, with the symptom":     {open, violation("lost"), "", true},
		"no fix, without the symptom":  {open, violation("missing"), "", false},
	} {
		l := lab{fakeLab(t, `case $args in replay*" saved --set version=2") single `+c.control+`; esac`), t.TempDir()}
		c.run.Folder = "saved"
		if f, err := classify(t.Context(), l, c.bug, c.run); err != nil || f.isHit() != c.hit {
			t.Errorf("%s: %+v, %v", name, f, err)
		}
	}
}

func TestControlOfAProgramGetsTheSavedPlan(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "run.json"), []byte(`{"schedule": [{"kind": "kill"}]}`), 0o600))
	l := lab{fakeLab(t, `case $args in run*"--seed 7 --plan "*" -- none") grep -q kill "$9" && single pass pass; esac`), dir}
	_, err := l.runControl(t.Context(), bug{control: []string{"--", "none"}}, outcome{Seed: 7, Folder: dir})
	must(t, err)
}

func TestControlWithoutAVerdictIsAnError(t *testing.T) {
	if status, r, out := bench(t, `[ $1 = run ] && runs fail`); status != failed || r.Hits != 0 {
		t.Errorf("status %d:\n%s", status, out)
	}
}

func TestSymptomsNameNoFaultAndNoNode(t *testing.T) {
	bugs, err := trackRecordBugs(root)
	must(t, err)
	specific := regexp.MustCompile(`partition|power-loss|kill|pause|starve|disk of|\b(n|etcd)\d`)
	for _, b := range bugs {
		if word := specific.FindString(b.symptom.String()); word != "" {
			t.Errorf("the symptom of %s names %q, but a search may show the bug at any node and beside any fault", b.name, word)
		}
	}
}
