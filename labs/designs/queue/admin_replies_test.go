package queue

import (
	"testing"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

// admin adds a request of the nemesis at 5 s.
func (s *story) admin(in, out any) {
	s.h.Admin = append(s.h.Admin, history.Op{
		Client: "admin", In: in, Out: out, Outcome: outcome(in, out), Call: 5 * time.Second, Return: 5100 * time.Millisecond,
	})
	s.h.End = 20 * time.Second
}

// movedWithoutEvents tells of a failover to region B that keeps the given number of nine records. Only replies show it.
func movedWithoutEvents(force bool, reply q.Done, kept uint64) func(*story) {
	return func(s *story) {
		s.send(first, 1, 1, 9)
		s.admin(q.Promote{Home: "A", To: "B", Force: force}, reply)
		shards := []q.State{{Shard: first, First: 1, End: kept, Sealed: true}}
		described := q.Described{Region: "B", Served: "B", Generation: 1, Shards: shards}
		at(s.op("B", q.Describe{Home: "A"}, described), 6*time.Second, history.Safety)
		at(s.op("B", q.Report{Home: "A"}, q.Reported{Generation: 1}), 7*time.Second, history.Safety)
	}
}

// sentAround tells of a request that gets Done between a send to the first shard and a send to the given one.
func sentAround(request any, later q.Shard) func(*story) {
	return func(s *story) {
		s.send(first, 1, 1, 1)
		s.admin(request, q.Done{})
		at(s.send(later, 2, 2, 1), 6*time.Second, history.Safety)
	}
}

func TestRepliesToTheNemesisAreJudgedWithoutEvents(t *testing.T) {
	merge := q.Merge{Left: first.Range, Right: "A/4000-7fff"}
	for _, c := range []struct {
		id, name string
		want     history.Verdict
		tell     func(*story)
	}{
		{"Q26", "a planned failover keeps all records", history.Pass, movedWithoutEvents(true, q.Done{}, 9)},
		{"Q26", "it loses one of a healthy region", history.Fail, movedWithoutEvents(true, q.Done{Lossy: true}, 8)},
		{"Q26", "it is done but never happens", history.Fail, func(s *story) {
			s.admin(q.Promote{Home: "A", To: "B"}, q.Done{})
			at(s.op("B", q.Report{Home: "A"}, q.Reported{}), 7*time.Second, history.Safety)
		}},
		{"Q44", "a loss is reported", history.Pass, movedWithoutEvents(true, q.Done{Lossy: true}, 8)},
		{"Q44", "a loss is hidden", history.Fail, movedWithoutEvents(true, q.Done{}, 8)},
		{"Q45", "a loss is forced", history.Pass, movedWithoutEvents(true, q.Done{Lossy: true}, 8)},
		{"Q45", "a loss is not forced", history.Fail, movedWithoutEvents(false, q.Done{Lossy: true}, 8)},
		{"Q46", "a split ends its shard", history.Pass, sentAround(q.Split{Range: first.Range}, left)},
		{"Q46", "a split has no effect", history.Fail, sentAround(q.Split{Range: first.Range}, first)},
		{"Q46", "a merge has no effect", history.Fail, sentAround(merge, first)},
		{"Q46", "a node of no seat is made the leader", history.Fail, func(s *story) {
			s.admin(q.Lead{Group: "A1", Node: "a9"}, q.Done{})
		}},
		{"Q18", "a reply has the wrong type", history.Fail, func(s *story) { s.admin(merge, q.Committed{}) }},
	} {
		t.Run(c.id+" "+c.name, func(t *testing.T) {
			s := &story{}
			c.tell(s)
			if r := resultOf(t, c.id, &s.h, nil); r.Verdict != c.want {
				t.Errorf("the verdict should be %v", c.want)
			}
		})
	}
}
