package recommender

import (
	"maps"
	"math"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// JobEvery is the time from the end of one training job to the start of the next.
const JobEvery = jobEvery * replicated.TickInterval

// In ticks of 50 ms.
const (
	jobEvery   = 300
	askEvery   = 20 // until all regions have said how long their logs are
	silentMost = 60 // of a trainer
)

const fewest = 60 // events, with which there is something to learn

// A leader of the registry begins jobs, and sees that somebody works on them.
type leader struct {
	s      *registry
	l      *replicated.Lead
	ticks  int // since a model was last trained
	wait   int // ticks until the regions are asked again how long their logs are
	silent int // ticks, of the trainer
}

// Lead implements what package replicated asks of a state whose leader does more than its log says.
func (s *registry) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	return &leader{s: s, l: l}
}

// Asked puts a request in the log.
func (d *leader) Asked(env nodes.Env, a replicated.Asker, request any) { d.l.Propose(env, a, request) }

// Told hears that a trainer is at work, and so knows its job.
func (d *leader) Told(_ nodes.Env, message any) {
	if d.s.Job != nil && message == d.s.Job.busy() {
		d.silent = 1
	}
}

// Tick begins a job if one is due, or looks after the one under way.
func (d *leader) Tick(env nodes.Env) {
	d.ticks++
	job := d.s.Job
	switch {
	case job != nil:
		if job.Offered == "" {
			d.ticks = 0
		}
		if d.silent++; d.silent%silentMost == 0 {
			d.l.Propose(env, replicated.Asker{}, PassOn{job.Number, job.Epoch + 1, trainer(env, job.Number, job.Epoch+1)})
		} else if d.silent%askEvery == 1 {
			env.Send(job.Trainer, Assign{Job: *job, Model: d.s.Given, Old: d.s.Old, Tables: d.s.Tables})
		}
	case d.wait > 0:
		d.wait--
	case d.ticks > jobEvery || len(d.s.Orders) > 0:
		d.wait = askEvery
		d.ask(env)
	}
}

// trainer is the node whose turn it is.
func trainer(env nodes.Env, number, epoch int) nodes.ID {
	all := env.Topology().IDs()
	return all[(number+epoch)%len(all)]
}

// ask begins a job once all regions have said how long their logs are.
func (d *leader) ask(env nodes.Env) {
	regions, lasts := env.Topology().Regions(), map[string]int{}
	for _, region := range regions {
		d.l.Node.Ask(env, region, Log{region, math.MaxInt}, func(env nodes.Env, answer any) {
			b, ok := answer.(Entries)
			if !ok {
				return
			}
			if lasts[region] = b.Last; len(lasts) == len(regions) {
				d.begin(env, lasts)
			}
		})
	}
}

// begin proposes a job for logs of such lengths.
func (d *leader) begin(env nodes.Env, lasts map[string]int) {
	job, all := Job{Number: len(d.s.Tables), Epoch: 1, Seed: env.Rand().Uint64() >> 11}, 0
	job.Trainer = trainer(env, job.Number, job.Epoch)
	for _, region := range env.Topology().Regions() {
		job.Positions = append(job.Positions, lasts[region])
		all += lasts[region]
	}
	if all >= fewest && d.s.Job == nil { // some regions may have been asked twice
		d.silent = 0
		d.l.Propose(env, replicated.Asker{}, Begin{job})
	}
}

// Busy has the leader count ticks.
func (d *leader) Busy() bool { return true }

// Resign forgets all: the next leader counts anew.
func (d *leader) Resign(nodes.Env) {}

func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
