package output

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

func TestWarningsOfARunAreInTextAndMarkdown(t *testing.T) {
	r := Run{Run: &labs.Run{
		Verdict: history.Pass, History: &history.History{},
		Warnings: []labs.Warning{{Clause: "drops were excused", Detail: "<b>\x1b[31m"}},
	}}
	var text, markdown strings.Builder
	screen := terminal.Screen{Width: 80}
	if err := errors.Join(textRun(&text, screen, r), markdownRun(&markdown, screen, r)); err != nil {
		t.Fatal(err)
	}
	for _, got := range []string{text.String(), markdown.String()} {
		if !strings.Contains(got, "drops were excused") || strings.Contains(got, "\x1b") {
			t.Errorf("the warning is missing or is not escaped:\n%s", got)
		}
	}
	if strings.Contains(markdown.String(), "<b>") {
		t.Errorf("the detail is not escaped:\n%s", &markdown)
	}
}

func TestSetsAndCampaignsPrintTheirMostFrequentAndTheirCommonWarnings(t *testing.T) {
	sum := &labs.Sum{Runs: 50, Passed: 50, Warnings: map[string]int{}, CommonWarnings: []string{"no fault hit db"}}
	for i := 1; i <= 40; i++ {
		sum.Warnings[fmt.Sprintf("worker%02d exited", i)] = i
	}
	sum.WarningErrors = map[string]labs.ErrorCounts{"worker39 exited": {{Text: "oversold", Times: 2}}}
	set := Set{Set: &labs.Set{Verdict: history.Pass, Sum: sum}}
	c := campaignResult{Campaign: &campaign.Campaign{}}
	c.Fill(sum, labs.Lab{}, nil)
	var pages [4]strings.Builder
	screen := terminal.Screen{Width: 80}
	err := errors.Join(textSet(&pages[0], screen, set), markdownSet(&pages[1], screen, set),
		textCampaign(&pages[2], screen, c), markdownCampaign(&pages[3], screen, c))
	if err != nil {
		t.Fatal(err)
	}
	for i := range pages {
		for text, want := range map[string]bool{
			"in 40 of the runs, worker40 exited": true, " no fault hit db": true, " more": true, "worker01": false,
			"oversold": true,
		} {
			if strings.Contains(pages[i].String(), text) != want {
				t.Errorf("want %q: %t, in\n%s", text, want, &pages[i])
			}
		}
	}
}
