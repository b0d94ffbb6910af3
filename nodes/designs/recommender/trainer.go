package recommender

import (
	"cmp"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	// Rounds is the number of rounds of federated averaging in a job. The model is validated after the last round.
	Rounds = 10

	trainTick  = 100 * time.Millisecond
	resendTick = 4 // ticks without a reply after which the trainer tries another node of a region
)

// A training is the trainer's state of a job in progress. It is not durable: after a crash, the job restarts from the
// first round.
type training struct {
	Assign
	round int
	model Model
	got   []*Worked // the replies in this round, by region
	quiet int       // ticks since the last Work or Finish was sent
	sent  int       // the number of attempts in this round
}

func (t *training) turn() Turn { return Turn{t.Number, t.Epoch, t.round} }

// assign makes this node the trainer of a job, and starts the job. Messages may arrive late, so assign ignores an
// assignment unless its (job number, epoch) pair is higher than that of the job in progress.
func (s *server) assign(env nodes.Env, b Assign) {
	if t := s.training; t != nil && cmp.Or(cmp.Compare(b.Number, t.Number), cmp.Compare(b.Epoch, t.Epoch)) <= 0 {
		return
	}
	t := &training{Assign: b, model: b.Model}
	if t.model == nil {
		t.model = begin(b.Seed)
	} else {
		t.round = Rounds // an uploaded model only needs validation
	}
	s.training = t
	env.After(trainTick, "train")
	s.round(env, t)
}

// round starts a round by sending the model to every region.
func (s *server) round(env nodes.Env, t *training) {
	t.got, t.sent = make([]*Worked, len(t.Positions)), 0
	s.send(env, t)
}

// send sends Work to each region that has not replied in this round. Each attempt goes to the region's next node.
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

// worked records a region's reply. Once all regions have replied, it averages their models and starts the next round.
// After the validation round, it finishes the job instead.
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

// finish adds up the regions' validation results and click counts, and submits them to the registry with the model.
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

// train handles a tick of the trainer, until the registry has acknowledged the job's result. It sends a heartbeat to the
// registry's leader, and retries a Work or Finish that got no reply.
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

// lacks reports whether any region has not replied in this round.
func (t *training) lacks() bool {
	for _, g := range t.got {
		if g == nil {
			return true
		}
	}
	return false
}
