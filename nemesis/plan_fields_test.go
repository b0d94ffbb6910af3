package nemesis

import "testing"

func TestEveryPlanFieldIsDocumented(t *testing.T) {
	for _, c := range []struct {
		members []Member
		about   map[string]string
	}{{FaultMembers(), faultAbout}, {StepMembers(), stepAbout}} {
		if len(c.members) != len(c.about) {
			t.Errorf("%d members, and %d explained", len(c.members), len(c.about))
		}
		for _, m := range c.members {
			if m.About == "" {
				t.Errorf("%s is not explained", m.Name)
			}
		}
	}
}
