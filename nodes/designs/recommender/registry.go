package recommender

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	popular = "popular" // the model name that stands for the most popular items
	keeps   = 3         // the length of the rollback history, including the current model
	buckets = 1000      // the number of hash buckets for users
)

// NoExperiment is the reason for rejecting a malformed experiment.
const NoExperiment = "an experiment has a name, and two variants with some buckets"

// NoModel is the reason for rejecting an experiment or a promotion that names a model that may not be served.
const NoModel = "no model of that name may serve"

// A registry is the replicated state of the registry: the validated models, the experiments, the popularity tables and
// the current job.
type registry struct {
	bug      string
	Position int
	Models   map[string]Model // the models that passed validation and may be served, by hash
	Line     []string         // the rollback history: promoted models, with the current one last
	Gone     []string         // the models that were permanently withdrawn
	Running  []Running
	Past     []Running // experiments that have ended
	Tables   []Table   // by version: an empty table, and then one per finished job
	Orders   []Model   // queued jobs: a model to validate, or nil to train a new one
	Job      *Job
	Given    Model // the uploaded model that the current job validates, or nil
	Old      Model // the model to compare with, kept here because it may be withdrawn during the job
	Ordered  bool  // the current job came from Orders
}

// A Job describes one training or validation job. A trained model depends only on the Job, the regions' logs and the
// popularity tables of earlier jobs.
type Job struct {
	Number    int      `json:"number"`
	Epoch     int      `json:"epoch"` // increases with each reassignment
	Trainer   nodes.ID `json:"trainer"`
	Seed      uint64   `json:"seed"`
	Positions []int    `json:"positions"` // for each region, the last log position that the job reads
	Before    string   `json:"before"`    // the model to compare with: the current one when the job started
	Offered   string   `json:"offered"`   // the uploaded model to validate, or "" to train a new one
}

func (j *Job) busy() Busy { return Busy{j.Number, j.Epoch} }

// Running describes an experiment that has started. Its variants own consecutive buckets, starting at From.
type Running struct {
	Name     string    `json:"name"`
	From     int       `json:"from"`
	Variants []Variant `json:"variants"`
}

func newRegistry(bug string) *registry {
	return &registry{bug: bug, Models: map[string]Model{}, Tables: []Table{{}}}
}

func (r *Running) size() int { return r.Variants[0].Buckets + r.Variants[1].Buckets }

func (s *registry) current() string {
	if len(s.Line) == 0 {
		return ""
	}
	return s.Line[len(s.Line)-1]
}

// Do applies a request from the registry's log, and returns the reply.
func (s *registry) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Train:
		s.Orders = append(s.Orders, nil)
	case Offer:
		if len(b.Model) != weights {
			return replicated.Refused{Why: "that is no model"}
		}
		s.Orders = append(s.Orders, b.Model)
		return Offered{b.Model.Hash()}
	case Begin:
		s.begin(env, b.Job)
	case PassOn:
		if s.Job != nil && s.Job.busy() == (Busy{b.Number, b.Epoch - 1}) {
			job := *s.Job
			job.Epoch, job.Trainer = b.Epoch, b.Trainer
			s.Job = &job
			env.Reached("recommender: a job was given to another trainer")
			s.tell(env, Recorded{What: "passed-on", Job: s.Job})
		}
	case Finish:
		if s.Job != nil && s.Job.busy() == (Busy{b.Number, b.Epoch}) {
			s.finish(env, b)
		}
	case Promote:
		if s.Models[b.Model] == nil {
			return replicated.Refused{Why: NoModel}
		}
		if s.current() != b.Model {
			s.promote(env, b.Model)
		}
	case Rollback:
		return s.rollback(env)
	case Experiment:
		return s.experiment(env, b)
	}
	return replicated.Done{}
}

func (s *registry) tell(env nodes.Env, r Recorded) {
	s.Position++
	r.Position, r.Serves = s.Position, s.current()
	env.Emit(r)
}

func (s *registry) begin(env nodes.Env, job Job) {
	if s.Job != nil || job.Number != len(s.Tables) {
		return
	}
	job.Before = s.current()
	s.Given, s.Old, s.Ordered = nil, s.Models[job.Before], len(s.Orders) > 0
	if s.Ordered {
		s.Given, s.Orders = s.Orders[0], s.Orders[1:]
	}
	if s.Given != nil {
		job.Offered = s.Given.Hash()
	}
	s.Job = &job
	s.tell(env, Recorded{What: "begun", Job: s.Job})
}

// finish ends the current job, and stores its popularity table. It accepts the model if the model passed validation and
// was never withdrawn. It also promotes an accepted model, unless that model was uploaded.
func (s *registry) finish(env nodes.Env, b Finish) {
	hash, what := b.Model.Hash(), "failed"
	if (b.Passes() || s.bug == untested) && !slices.Contains(s.Gone, hash) {
		what = "model"
		s.Models[hash] = b.Model
	}
	if s.bug == doubledTable && s.Ordered {
		b.Table = append(b.Table, b.Table...)
	}
	job := s.Job
	s.Tables = append(s.Tables, b.Table)
	s.Job, s.Given, s.Old = nil, nil, nil
	s.tell(env, Recorded{What: what, Job: job, Model: hash, Proof: &b.Proof})
	if what == "model" && job.Offered == "" {
		s.promote(env, hash)
	}
}

// Passes reports whether the model's error on the held-out rows is at most 2% higher than that of the previous model.
func (p *Proof) Passes() bool { return p.Misses <= float64(1.02*p.Before) }

func (s *registry) promote(env nodes.Env, hash string) {
	s.Line = append(slices.Clone(s.Line), hash)
	s.tell(env, Recorded{What: "promoted", Model: hash})
	if len(s.Line) > keeps {
		old := s.Line[0]
		s.Line = s.Line[1:]
		if !slices.Contains(s.Line, old) && !s.tried(old) {
			delete(s.Models, old)
		}
	}
}

// tried reports whether a running experiment uses the model.
func (s *registry) tried(hash string) bool {
	return slices.ContainsFunc(s.Running, func(r Running) bool {
		return slices.ContainsFunc(r.Variants, func(v Variant) bool { return v.Model == hash })
	})
}

func (s *registry) rollback(env nodes.Env) any {
	hash := s.current()
	if hash == "" {
		return RolledBack{}
	}
	left := slices.DeleteFunc(slices.Clone(s.Line), func(h string) bool { return h == hash })
	s.Line = slices.Compact(left) // the same model may have preceded and followed the withdrawn one
	s.Gone = append(s.Gone, hash)
	delete(s.Models, hash)
	s.tell(env, Recorded{What: "withdrawn", Model: hash})
	return RolledBack{hash}
}

// experiment starts an experiment in the lowest range of free buckets that is large enough, or ends an experiment.
func (s *registry) experiment(env nodes.Env, b Experiment) any {
	at := slices.IndexFunc(s.Running, func(r Running) bool { return r.Name == b.Name })
	if b.End {
		if at >= 0 {
			ended := s.Running[at]
			s.Past = append(s.Past, ended)
			s.Running = slices.Delete(slices.Clone(s.Running), at, at+1)
			s.tell(env, Recorded{What: "ended", Running: &ended})
		}
		return replicated.Done{}
	}
	if b.Name == "" || len(b.Variants) != 2 || b.Variants[0].Buckets < 1 || b.Variants[1].Buckets < 1 {
		return replicated.Refused{Why: NoExperiment}
	}
	if at >= 0 || slices.ContainsFunc(s.Past, func(r Running) bool { return r.Name == b.Name }) {
		return replicated.Refused{Why: "there was an experiment of that name"}
	}
	for _, v := range b.Variants {
		if v.Model != "" && v.Model != popular && s.Models[v.Model] == nil {
			return replicated.Refused{Why: "no model of that name may serve"}
		}
	}
	r := Running{Name: b.Name, Variants: b.Variants}
	for _, o := range s.Running { // s.Running is sorted by first bucket
		if r.From+r.size() <= o.From {
			break
		}
		r.From = o.From + max(0, o.size()) // earlier versions accepted sizes that overflow
	}
	if r.From+r.size() > buckets {
		return replicated.Refused{Why: "too few buckets are free"}
	}
	s.Running = append(slices.Clone(s.Running), r)
	slices.SortFunc(s.Running, func(a, b Running) int { return a.From - b.From })
	s.tell(env, Recorded{What: "experiment", Running: &r})
	return replicated.Done{}
}

// Read answers Follow with the registry's current state, leaving out the models that the sender already has.
func (s *registry) Read(request any) (answer any, reads bool) {
	b, reads := request.(Follow)
	if !reads || b.Since == s.Position {
		return News{Position: s.Position}, reads
	}
	last := len(s.Tables) - 1
	news := News{Position: s.Position, Current: s.current(), Models: map[string]Model{}, Table: s.Tables[last], Version: last, Running: s.Running, Past: s.Past}
	for _, hash := range sorted(s.Models) {
		news.Serve = append(news.Serve, hash)
		if !slices.Contains(b.Has, hash) {
			news.Models[hash] = s.Models[hash]
		}
	}
	return news, true
}
