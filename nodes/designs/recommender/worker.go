package recommender

import (
	"slices"

	"faultlab/nodes"
)

// A worker trains models on the rows of its region. Its only state is a cache of the last job's rows, so a retry gets
// the same reply from any node of the region.
type worker struct {
	job  int // the number of the job whose rows are cached, or 0
	rows []row
	sum  Sum

	done Worked // the last training reply; read only by the bug retry-trains-twice
}

// work trains the model in one pass over the first 90% of the region's rows. After the last round, it validates the
// model on the remaining 10% instead.
func (s *server) work(env nodes.Env, from nodes.ID, b Work) {
	log, _ := s.n.State(env.Topology().Regions()[b.Region]).(*region)
	if log == nil || len(log.Entries) < b.Last {
		env.Reached("recommender: a node lacked the log to work on")
		return // the trainer will try another node
	}
	if s.job != b.Number {
		s.job, s.rows = b.Number, log.rows(b.Last, b.Tables)
		s.sum = sumOf(s.rows)
	}
	learnt := len(s.rows) * 9 / 10
	a := Worked{Turn: b.Turn, Region: b.Region}
	if b.Round < Rounds {
		a.Model = slices.Clone(b.Model)
		if s.bug == trainsTwice && s.done.Turn == b.Turn && s.done.Model != nil {
			a.Model = slices.Clone(s.done.Model)
		}
		a.Model.learn(s.rows[:learnt])
		s.done = a
	} else {
		old := b.Old
		if old == nil {
			old = make(Model, weights)
		}
		unseen := s.rows[learnt:]
		a.Proof = Proof{Rows: len(unseen), Misses: b.Model.misses(unseen), Before: old.misses(unseen), Sums: []Sum{s.sum}, Table: log.table(b.Last)}
	}
	env.Send(from, a)
}
