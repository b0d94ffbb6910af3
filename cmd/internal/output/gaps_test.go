package output

import (
	"io"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

func TestPassingCampaignListsItsGaps(t *testing.T) {
	c := &campaign.Campaign{}
	c.Fill(&labs.Sum{
		Runs: 1, Passed: 1, Faults: map[string]labs.Hit{"kill:leader": {Had: 1}, "pause": {Had: 1, Took: 1}},
		Guarantees: []labs.Part{{ID: "X1", Pass: 1}, {ID: "X2", NotJudged: 1, WhyNotJudged: "too few reads"}},
	}, labs.Lab{}, nil)
	for _, write := range []func(io.Writer, terminal.Screen, campaignResult) error{
		textCampaign, markdownCampaign, githubCampaign, junitCampaign,
	} {
		var b strings.Builder
		if err := write(&b, terminal.Screen{Width: 80}, campaignResult{Campaign: c}); err != nil || c.Verdict != history.Pass {
			t.Fatal(c.Verdict, err)
		}
		for text, want := range map[string]bool{"not judged: too few reads": true, "leader": true, "pause": false} {
			if strings.Contains(b.String(), text) != want {
				t.Errorf("want %q: %t, in\n%s", text, want, &b)
			}
		}
	}
}
