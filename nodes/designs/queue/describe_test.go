package queue

import "testing"

func TestStateShowsLineageTailAndDedupWindow(t *testing.T) {
	m := groupOf()
	s := m.list[0]
	s.window = 2
	send := func(number uint64) Send {
		return Send{Home: "A", Key: keyOf(m), Producer: "p", Number: number, Values: []string{"v"}}
	}
	for _, number := range []uint64{1, 2, 3, 65} { // 1 and 65 have the same bit in the filter of describeRecords
		m.put(silent{}, new(send(number)))
	}
	s.Parents = []Location{{Shard: Shard{"A/0000-7fff", 1}}}
	m.tails = []tail{{s.Shard, s.Lines.slice(2, 4)}}
	facts := map[string]string{}
	m.DescribeState([]any{send(1)}, func(subject, value string) { facts[subject] = value })
	name := s.Shard.String()
	for subject, want := range map[string]string{
		"p/1 in " + name:                 "at offset 1",
		"shard " + name:                  "the original, child of A/0000-7fff@1",
		"records set aside from " + name: "2 records from offset 3",
		"dedup state of p in " + name:    "last number 65, has forgotten number 1 (the window is 2 sends)",
	} {
		if facts[subject] != want {
			t.Errorf("%s: got %q, want %q", subject, facts[subject], want)
		}
	}
}
