package controlplane

import (
	"testing"

	"faultlab/nodes"
)

// blamed runs heal at the given tick, and returns the causes that the controller has blamed so far. The proposal "blame"
// is marked as in flight, so the controller proposes nothing.
func blamed(c *controller, env nodes.Env, s *state, ticks int) (causes []string) {
	c.ticks, c.busy["blame"] = ticks, true
	for _, id := range c.machines {
		c.reports[id] = &heard{at: ticks}
	}
	c.heal(env, s)
	for cause := range c.quiet {
		causes = append(causes, cause)
	}
	return causes
}

func TestANewAlarmDoesNotInheritTheWaitOfAnExpiredOne(t *testing.T) {
	layout := NewLayout(yard())
	env, s, c := &recorder{}, newState("", "A", layout), newController("", nil, layout, "A")
	c.raised[alarm{"am1", "am2", late}] = 100
	blamed(c, env, s, 100)
	blamed(c, env, s, 105)

	c.raised[alarm{"a1", "am2", silent}] = 110
	if causes := blamed(c, env, s, 110); len(causes) > 0 {
		t.Fatalf("the controller blamed %v before the other controllers could report", causes)
	}
	c.raised[alarm{"a1", "am2", silent}], c.raised[alarm{"a2", "am2", silent}] = 115, 115
	blamed(c, env, s, 115)
	if causes := blamed(c, env, s, 120); len(causes) != 1 || causes[0] != "am2" {
		t.Errorf("the controller blamed %v, want am2", causes)
	}
}

func TestReadingsAcrossASilenceDoNotPredictAFailure(t *testing.T) {
	for gap, want := range map[int]string{heardFor: worn, heardFor + 1: ""} {
		layout := NewLayout(yard())
		s, c := newState("", "A", layout), newController("", nil, layout, "A")
		for _, ticks := range []int{decideEach, decideEach, gap, decideEach} {
			c.ticks += ticks
			c.hear("am1", Report{Errors: burstLeast + burstMore/2}, c.ticks)
		}
		if got := c.ails(s, "am1"); got != want {
			t.Errorf("two bursts with %d ticks between them: got the symptom %q, want %q", gap, got, want)
		}
	}
}
