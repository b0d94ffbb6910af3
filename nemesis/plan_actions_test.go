package nemesis

import (
	"strings"
	"testing"
)

func TestPlanSelectsActions(t *testing.T) {
	for text, want := range map[string]string{
		"format: 1\nfaults: []":               "",
		"format: 1\nactions: [move, split]":   "move,split",
		"format: 1\nactions: none":            "none",
		"format: 1\nactions: []":              "none",
		`{"format": 1, "actions": []}`:        "none",
		`{"format": 1, "actions": ["split"]}`: "split",
	} {
		if p, err := ReadWholePlan(strings.NewReader(text)); err != nil || strings.Join(p.Actions, ",") != want {
			t.Errorf("%q: got %q and the error %v, want %q", text, p.Actions, err, want)
		}
		if _, err := ReadPlan(strings.NewReader(text)); (err != nil) != (want != "") {
			t.Errorf("%q: ReadPlan returned the error %v", text, err)
		}
	}
	if _, err := ReadWholePlan(strings.NewReader("format: 1\nactions: {split: 1}")); err == nil {
		t.Error("a mapping was accepted as the actions")
	}
}
