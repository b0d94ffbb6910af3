package settlement

import "testing"

func TestPaymentsWithDifferentBodiesHaveDifferentTexts(t *testing.T) {
	seen := map[string]bool{}
	for _, pay := range []Pay{{}, {Memo: "rent"}, {Within: 5}, {Quote: &Quote{ID: "q1"}}} {
		text := description(pay).Text
		if seen[text] {
			t.Errorf("two requests have the text %q", text)
		}
		seen[text] = true
	}
}

func TestStateShowsQuotesRulesAndWindows(t *testing.T) {
	m := ledgerOf()
	m.tree.size, m.exported = 5, 3
	m.payments["EU1-0"] = &payment{ID: "EU1-0", State: Accepted, Allowed: []string{"EU"}, Order: Order{Quote: "q1"}}
	m.rules = []*adopted{{1, Rules{Region: "EU", Version: 2, DestinationLimits: []Limit{{Currency: "JPY", Report: 9}}}}}
	m.settled[1] = settled{Order: 4}
	facts := map[string]string{}
	about := []any{"EU1-0", "window 1 of region EU", Compact{Shard: "EU1"}}
	m.DescribeState(about, func(subject, value string) { facts[subject] = value })
	for subject, want := range map[string]string{
		"payment EU1-0":                       "accepted, allowed by EU",
		"quote q1":                            "not marked as used",
		"rules of region EU":                  "version 2, report credits from 9 JPY",
		"settlement of window 1 of region EU": "in ledger entry 4",
		"export of EU1":                       "confirmed before entry 3",
	} {
		if facts[subject] != want {
			t.Errorf("%s: got %q, want %q", subject, facts[subject], want)
		}
	}
}
