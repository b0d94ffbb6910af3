package multimaster

import "testing"

func TestStateShowsIndexEntriesWaitersAndMarks(t *testing.T) {
	const key = "A1/u1.2"
	m := newReplica(newPaper())
	m.store.put(key, &cell{value: -1})
	m.mark = 7
	for _, session := range []string{"c2", "c1"} {
		m.queue = append(m.queue, waiter{&command{ID: ID{session, 1}}, []string{key}})
	}
	facts := map[string]string{}
	about := []any{key, Txn{Ops: []Op{{F: Find, Key: "A1/u1."}}}, Scan{After: 9}}
	m.describe(topicOf(about), func(subject, value string) { facts[subject] = value })
	for subject, want := range map[string]string{
		"index entry of " + key:        "-1",
		"queue for the lock on " + key: "c2 #1 then c1 #1",
		"mark of range A1 in group A1": "below 9",
	} {
		if facts[subject] != want {
			t.Errorf("%s: got %q, want %q", subject, facts[subject], want)
		}
	}
}
