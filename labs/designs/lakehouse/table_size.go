package lakehouse

import (
	"maps"

	"faultlab/checker/history"
	l "faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/replicated"
)

const (
	resultMost = 2000          // rows in a query's result; engines reject a query that returns more
	salesMost  = 3             // sales in an append
	addedMost  = 2 * salesMost // rows that a valid append of the workload adds to both tables together
)

// A tableSize is an upper bound on the number of rows in both tables together. The workload keeps the bound within
// resultMost, so that a listing is always a valid query.
type tableSize struct {
	at       uint64              // the newest snapshot that a client has listed
	listed   int                 // rows in that snapshot
	unlisted map[string]addition // the appends that may have taken effect after that snapshot, or still may, by id
}

// An addition is an append that counts toward a tableSize.
type addition struct {
	rows     int
	snapshot uint64 // 0 until the append is acknowledged
}

// full reports whether another append could make a listing exceed resultMost rows.
func (s *tableSize) full() bool {
	rows := s.listed
	for _, a := range s.unlisted {
		rows += a.rows
	}
	return rows+addedMost > resultMost
}

// add counts the rows of a valid append that is about to be sent for the first time.
func (s *tableSize) add(b l.Append) {
	s.unlisted[b.ID] = addition{rows: len(b.Rows["sales"]) + len(b.Rows["stock"])}
}

// update tightens the bound with the reply to an operation.
func (s *tableSize) update(op *history.Op) {
	id := commitOf(op.In)
	switch out := op.Out.(type) {
	case replicated.Refused:
		delete(s.unlisted, id)
	case l.Committed:
		if a, counted := s.unlisted[id]; counted {
			s.unlisted[id] = addition{rows: a.rows, snapshot: out.Snapshot}
		}
	case l.Rows:
		if in, _ := op.In.(l.SQL); in.Text != listing || out.At < s.at {
			return
		}
		s.at = out.At
		s.listed = len(out.Rows)
		maps.DeleteFunc(s.unlisted, func(_ string, a addition) bool { return a.snapshot > 0 && a.snapshot <= s.at })
	}
}
