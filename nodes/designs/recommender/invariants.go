package recommender

import (
	"fmt"
	"slices"

	"faultlab/nodes/pack"
)

// This file holds the invariants of the nodes. A violation is a bug in this package, and never the result of a fault, so
// it panics. The invariants are not checked when a known bug is enabled, because the lab must find that bug.

func breach(format string, args ...any) { panic("recommender: " + fmt.Sprintf(format, args...)) }

// Holds checks the invariants of the registry's state, and panics if one is violated.
func (s *registry) Holds() {
	for _, hash := range s.Gone {
		if s.Models[hash] != nil || slices.Contains(s.Line, hash) {
			breach("model %s was withdrawn, but can still be served", hash)
		}
	}
	for _, hash := range s.Line {
		if s.Models[hash] == nil {
			breach("model %s is in the rollback history, but its weights are missing", hash)
		}
	}
	if len(s.Line) > keeps || s.current() != "" && s.Models[s.current()].Hash() != s.current() {
		breach("the rollback history has more than %d models, or the current model has the wrong hash: %v",
			keeps, s.Line)
	}
	if len(slices.Compact(slices.Clone(s.Line))) < len(s.Line) {
		breach("the rollback history has the same model twice in a row: %v", s.Line)
	}
	end := 0
	for i, r := range s.Running {
		if r.From < end || r.From+r.size() > buckets || len(r.Variants) != 2 || slices.ContainsFunc(slices.Concat(s.Running[:i], s.Past), func(o Running) bool { return o.Name == r.Name }) {
			breach("each experiment must have a unique name, 2 variants and its own buckets, "+
				"but the experiments are %+v", s.Running)
		}
		end = r.From + r.size()
	}
	s.checkJob()
}

// checkJob panics if the current job has the wrong number, or if the registry lacks a model that the job needs. It also
// panics if an item's click count decreased between the last two popularity tables.
func (s *registry) checkJob() {
	last := len(s.Tables) - 1
	for item := range s.Tables[max(0, last-1)] {
		if len(s.Tables[last]) != Items || s.Tables[last][item] < s.Tables[last-1][item] {
			breach("the click count of item %d decreased in popularity table %d, or that table has the wrong size",
				item, last)
		}
	}
	switch j := s.Job; {
	case j == nil:
		if s.Given != nil || s.Old != nil {
			breach("the registry still holds the input models of job %d, which has ended", last)
		}
	case j.Number != last+1 || j.Epoch < 1 || (j.Offered == "") != (s.Given == nil) || (j.Before == "") != (s.Old == nil):
		breach("a job is out of sequence, or lacks a model that it names: %+v", *j)
	}
}

// Holds panics if the last log entry has the wrong position, or does not hold exactly one event.
func (s *region) Holds() {
	if n := len(s.Entries); n > 0 {
		if e := s.Entries[n-1]; e.Position != n || (e.Seen == nil) == (e.Click == nil) {
			breach("log entry %+v must hold exactly one event and have position %d", e, n)
		}
	}
}

// Sum returns the checksum of the region's state, which covers all events in log order.
func (s *region) Sum() uint64 {
	s.fold()
	return s.sum
}

// note adds an event to the checksum.
func (s *region) note(e *Entry) {
	add := func(text string, numbers ...int) {
		s.sum = pack.Mix(s.sum ^ pack.Hash(text))
		for _, n := range numbers {
			s.sum = pack.Mix(s.sum ^ uint64(n))
		}
	}
	if b := e.Seen; b != nil {
		add(b.User+" "+b.Session, int(b.Number), b.AtMs, b.AsOf)
	} else {
		add(e.Click.User+" "+e.Click.Session, int(e.Click.Number), e.Click.AtMs, e.Click.Seen, e.Click.Item)
	}
}

// checkFollowed panics if the server's models are not exactly those that the registry lists.
func (s *server) checkFollowed() {
	if s.bug != "" {
		return
	}
	for _, hash := range s.Serve {
		if s.models[hash] == nil {
			breach("a server lacks model %s, which it must be able to serve", hash)
		}
	}
	if len(s.models) != len(s.Serve) {
		breach("a server holds %d models, but the registry lists %d", len(s.models), len(s.Serve))
	}
}
