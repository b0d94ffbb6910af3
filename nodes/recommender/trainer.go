package recommender

import (
	"cmp"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	// Rounds are how often each region goes over its rows. After the last one the model is tested.
	Rounds = 10

	trainTick  = 100 * time.Millisecond
	resendTick = 4 // after which another node of a silent region is asked
)

// A training is a job under way, at its trainer. It is lost with the node, and begun anew elsewhere.
type training struct {
	Assign
	round int
	model Model
	got   []*Worked // by region
	quiet int       // ticks since regions were last asked, or the job was handed in
	sent  int       // how often they were, in this round
}

func (t *training) turn() Turn { return Turn{t.Number, t.Epoch, t.round} }

// assign starts a job. It ignores an assignment that is not newer than the job in hand, because a message may arrive late.
func (s *server) assign(env nodes.Env, b Assign) {
	if t := s.training; t != nil && cmp.Or(cmp.Compare(b.Number, t.Number), cmp.Compare(b.Epoch, t.Epoch)) <= 0 {
		return
	}
	t := &training{Assign: b, model: b.Model}
	if t.model == nil {
		t.model = begin(b.Seed)
	} else {
		t.round = Rounds // there is nothing to train
	}
	s.training = t
	env.After(trainTick, "train")
	s.round(env, t)
}

// round has each region go over its rows.
func (s *server) round(env nodes.Env, t *training) {
	t.got, t.sent = make([]*Worked, len(t.Positions)), 0
	s.send(env, t)
}

// send asks the regions that have not answered yet: another node of each every time.
func (s *server) send(env nodes.Env, t *training) {
	for i, region := range env.Topology().Regions() {
		if t.got[i] != nil {
			continue
		}
		members := env.Topology().In(region)
		w := Work{Turn: t.turn(), Region: i, Last: t.Positions[i], Tables: t.Tables, Model: t.model}
		if t.round == Rounds {
			w.Old = t.Old
		}
		env.Send(members[(t.Number+t.sent)%len(members)], w)
	}
	t.sent++
	t.quiet = 0
}

// worked takes the answer of a region, and goes on once all have answered.
func (s *server) worked(env nodes.Env, b Worked) {
	t := s.training
	if t == nil || t.turn() != b.Turn {
		return
	}
	if t.got[b.Region] != nil {
		env.Reached("recommender: a region answered a trainer twice")
		return
	}
	t.got[b.Region] = &b
	if t.lacks() {
		return
	}
	if t.round == Rounds {
		s.finish(env, t)
		return
	}
	var all []Model
	for _, g := range t.got {
		all = append(all, g.Model)
	}
	t.model = mean(all)
	t.round++
	s.round(env, t)
}

// finish adds up what the regions say of the model, and hands it in.
func (s *server) finish(env nodes.Env, t *training) {
	t.quiet = 0
	f := Finish{Number: t.Number, Epoch: t.Epoch, Model: t.model, Proof: Proof{Table: make(Table, Items)}}
	for _, g := range t.got {
		f.Rows += g.Rows
		f.Misses += g.Misses
		f.Before += g.Before
		f.Sums = append(f.Sums, g.Sums...)
		for i, n := range g.Table {
			f.Table[i] += n
		}
	}
	s.n.Ask(env, Registry, f, func(_ nodes.Env, answer any) {
		if _, done := answer.(replicated.Done); done && s.training == t {
			s.training = nil
		}
	})
}

// train tells the leader that the job goes on, and looks after silence, until the job is handed in.
func (s *server) train(env nodes.Env) {
	t := s.training
	if t == nil {
		return
	}
	env.After(trainTick, "train")
	s.n.Tell(env, Registry, t.busy())
	t.quiet++
	switch {
	case t.quiet < resendTick:
	case t.lacks():
		env.Reached("recommender: a trainer asked a region again")
		s.send(env, t)
	default:
		s.finish(env, t)
	}
}

// lacks says whether a region has not answered in this round.
func (t *training) lacks() bool {
	for _, g := range t.got {
		if g == nil {
			return true
		}
	}
	return false
}
