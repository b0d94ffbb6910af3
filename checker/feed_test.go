package checker_test

import (
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
)

// afterChanges returns a history that starts with changes at the revisions 2, 4 and 7.
func afterChanges(lines ...string) []string {
	return append([]string{
		"0 write [:a 1] -> {:revision 2}", "0 write [:b 2] -> [:b {:revision 4}]", "0 delete :a -> {:revision 7}",
	}, lines...)
}

const wholeFeed = "1 watch 0 -> [[2 :a 1] [4 :b 2] [7 :a nil]]"

func TestFeedModelsFindEachAnomaly(t *testing.T) {
	var cases []wholeCase
	for reason, lines := range map[string][]string{
		"had already returned revision 7":       {wholeFeed, "1 watch 7 -> [[4 :b 2]]"},
		"after revision 4) returned write(b":    {"1 watch 4 -> [[4 :b 2] [7 :a nil]]"},
		"revision 2 after write(b, 2)":          {"1 watch 0 -> [[4 :b 2] [2 :a 1]]"},
		"more than once":                        {"1 watch 2 -> [[4 :b 2] [4 :b 2]]"},
		"went from revision 2 to revision 7":    {"1 watch 0 -> [[2 :a 1] [7 :a nil]]"},
		"resumed at revision 7":                 {"1 watch 2 -> [[7 :a nil]]"},
		"no client made that change; write(b,":  {"1 watch 2 -> [[4 :b 9]]"},
		"delete(b) at revision 8, but no":       {"1 watch 7 -> [[8 :b nil]]"},
		"failed":                                {"2 invoke write [:c 3]", "2 fail write [:c 3]", "1 watch 7 -> [[8 :c 3]]"},
		"started":                               {"1 watch 7 -> [[8 :c 3]]", "0 write [:c 3] -> {:revision 8}"},
		"lacks that event and has write(b, 5)":  {"2 invoke write [:c 3]", "4 invoke write [:b 5]", "1 watch 7 -> [[8 :c 3] [8 :b 5]]", "3 watch 7 -> [[8 :b 5]]"},
		"returned write(c, 3) at revision 8":    {"2 invoke write [:c 3]", "0 write [:d 4] -> {:revision 9}", "1 watch 7 -> [[8 :c 3]]", "3 watch 7 -> [[9 :d 4]]"},
		"the revision decreased":                {"2 write [:c 3] -> {:revision 6}"},
		"by then was compact(4)":                {"0 compact 4", "1 watch 4 -> :compacted"},
		"no compaction can have happened":       {"1 watch 0 -> :compacted", "0 compact 4"},
		"reported a compaction, but no compact": {"0 invoke compact 4", "0 fail compact 4", "1 watch 0 -> :compacted"},
	} {
		cases = append(cases, wholeCase{
			name: reason, models: "watch coalescing-watch", lines: afterChanges(lines...), want: history.Fail, reason: reason,
		})
	}
	runWhole(t, cases)
}

func TestFeedModelsAcceptWhatACorrectSystemCanDo(t *testing.T) {
	var cases []wholeCase
	for name, lines := range map[string][]string{
		"a stale watch":           {"2 watch 0 -> []", "2 watch 0 -> [[2 :a 1]]"},
		"a rewind":                {"1 watch 2 -> [[4 :b 2]]"},
		"a future revision":       {"2 watch 99 -> []"},
		"a late unknown write":    {"2 invoke write [:c 3]", "2 info write [:c 3]", "0 write [:d 4] -> {:revision 8}", "1 watch 7 -> [[8 :d 4] [9 :c 3]]"},
		"an unknown write absent": {"2 invoke write [:c 3]", "2 info write [:c 3]"},
		"a retried write":         {"0 write [:c 3] -> {:revision 9}", "1 watch 7 -> [[8 :c 3] [9 :c 3]]"},
		"a retried delete":        {"0 delete :b -> {:revision 0}", "1 watch 7 -> [[8 :b nil]]"},
		"a shared revision": {"0 write [:c 3] -> {:revision 8}", "0 write [:d 4] -> {:revision 8}",
			"1 watch 7 -> [[8 :c 3] [8 :d 4]]", "2 watch 7 -> [[8 :d 4] [8 :c 3]]"},
		"two deletes in a revision": {"0 delete :b -> {:revision 8}", "0 delete :b -> {:revision 8}",
			"1 watch 7 -> [[8 :b nil] [8 :b nil]]"},
		"concurrent writes": {"2 invoke write [:c 3]", "0 write [:d 4] -> {:revision 9}", "2 ok write {:revision 8}",
			"1 watch 7 -> [[8 :c 3] [9 :d 4]]"},
		"an unknown compaction":   {"0 invoke compact 4", "0 info compact 4", "1 watch 3 -> :compacted"},
		"a concurrent compaction": {"1 invoke watch 0", "0 compact 4", "1 ok watch :compacted"},
		"its own compaction":      {"1 watch 4 -> :compacted"},
	} {
		cases = append(cases, wholeCase{
			name: name, models: "watch coalescing-watch", lines: afterChanges(append([]string{wholeFeed}, lines...)...), want: history.Pass,
		})
	}
	replaced := afterChanges("1 watch 0 -> [[4 :b 2] [7 :a nil]]")
	runWhole(t, append(cases, []wholeCase{
		{name: "replaced", models: "coalescing-watch", lines: replaced, want: history.Pass},
		{name: "replaced", models: "change-feed", lines: replaced, want: history.Fail, reason: "skipped"},
		{name: "replaced too late", models: "coalescing-watch", want: history.Fail,
			lines: afterChanges("1 watch 2 -> [[7 :a nil]]", "0 write [:b 3] -> {:revision 8}")},
		{name: "an earlier delete replaces nothing", models: "coalescing-watch", want: history.Fail, reason: "skipped", lines: []string{
			"0 delete :a -> {:revision 0}", "0 write [:a 1] -> {:revision 2}", "0 write [:b 2] -> {:revision 4}", "1 watch 0 -> [[4 :b 2]]",
		}},
		{name: "behind", models: "watch", lines: afterChanges("1 watch 0 -> [[2 :a 1]]"), want: history.Undetermined, reason: "2 acknowledged"},
		{name: "no event", models: "watch", lines: afterChanges("1 watch 0 -> []"), want: history.Undetermined},
		{name: "no revision", models: "watch", lines: []string{"0 write [:a 1]"}, refusedAt: 2, reason: "{revision n}"},
		{name: "a short event", models: "watch", lines: []string{"0 watch 0 -> [[1 :a]]"}, refusedAt: 2, reason: "an event"},
		{name: "a word", models: "watch", lines: []string{"0 watch 0 -> :closed"}, refusedAt: 2, reason: "or compacted"},
	}...))
}

func TestSomeFeedAnomaliesMustBeNamed(t *testing.T) {
	for anomaly, line := range map[string]string{
		checker.FeedReapplied: "1 watch 7 -> [[8 :b 2]]", checker.FeedCompaction: "1 watch 0 -> :compacted",
	} {
		q := checker.Question{Txn: txn.Options{Anomalies: []string{anomaly}}}
		j, err := judge(t, "watch", script(afterChanges(wholeFeed, line)...), q)
		if err != nil || j.Verdict != history.Fail || j.Anomalies[anomaly] == nil {
			t.Errorf("%s: %s %s, %v", anomaly, j.Verdict, j.Reason, err)
		}
	}
}

func TestFeedChecksKeysStartsAndProgress(t *testing.T) {
	var cases []wholeCase
	for _, c := range []struct {
		want   history.Verdict
		reason string
		lines  []string
	}{
		{history.Fail, "revision decreased", []string{"2 invoke write [:c 3]", "1 watch 4 -> [[5 :c 3] [7 :a nil]]"}},
		{history.Fail, "returned write(c, 3) at revision 5, but before write(c, 3) #",
			[]string{"2 write [:c 3] -> {:revision 8}", "1 watch 4 -> [[5 :c 3]]"}},
		{history.Fail, "two events at revision 7", []string{"0 write [:a 5] -> {:revision 7}", wholeFeed}},
		{history.Pass, "", []string{"1 watch [:a 0] -> [:a [[2 :a 1] [7 :a nil]]]"}},
		{history.Pass, "", []string{"1 watch [:a 0] -> [[2 :a 1] [7 :a nil]]"}},
		{history.Fail, "skipped", []string{"1 watch [:a 0] -> [[7 :a nil]]"}},
		{history.Fail, "follows only the key a", []string{"1 watch [:a 2] -> [[4 :b 2]]"}},
		{history.Undetermined, "beyond revision 0", []string{"1 watch [:a 2] -> [[7 :a nil]]", "1 watch [:b 0] -> []"}},
		{history.Pass, "", []string{"1 watch nil -> [[4 :b 2] [7 :a nil]]"}},
		{history.Fail, "skipped", []string{"1 watch :now -> [[2 :a 1] [7 :a nil]]"}},
		{history.Pass, "", []string{"1 watch 2 -> [[4 :b 2] {:progress 6} [7 :a nil] [9]]"}},
		{history.Fail, "reported progress to revision 7", []string{"1 watch 2 -> [[4 :b 2] {:progress 7}]"}},
		{history.Fail, "after a progress notification", []string{"1 watch 2 -> [{:progress 4} [4 :b 2]]"}},
		{history.Fail, "for revision 3 after", []string{"1 watch 2 -> [[4 :b 2] {:progress 3}]"}},
	} {
		cases = append(cases, wholeCase{
			name: c.lines[0], models: "watch", lines: afterChanges(c.lines...), want: c.want, reason: c.reason,
		})
	}
	runWhole(t, cases)
}
