package recommender

import (
	"maps"
	"math"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// JobEvery is how long the registry's leader waits after a training job before it starts the next one by itself.
const JobEvery = jobEvery * replicated.TickInterval

// Durations, in ticks of 50 ms.
const (
	jobEvery   = 300
	askEvery   = 20 // between retries of the requests for log lengths, and of an Assign
	silentMost = 60 // without a heartbeat, after which a job is reassigned
)

const fewest = 60 // the minimum number of events, in all regions together, for a job to start

// A leader is the logic of the registry's leader. It starts jobs, and reassigns a job whose trainer is unresponsive.
type leader struct {
	s      *registry
	l      *replicated.Lead
	ticks  int // ticks since the last training job ended, or since this node started to lead
	wait   int // ticks until the regions' log lengths may be requested again
	silent int // ticks since the trainer's last heartbeat
}

// Lead returns the leader-only logic. Package replicated calls it when this member starts to lead.
func (s *registry) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	return &leader{s: s, l: l}
}

// Asked proposes a request to the registry's log.
func (d *leader) Asked(env nodes.Env, a replicated.Asker, request any) { d.l.Propose(env, a, request) }

// Told handles a trainer's heartbeat, and restarts the trainer's timeout. It resets the tick counter d.silent to 1
// rather than 0, because 0 would make the next tick resend the assignment.
func (d *leader) Told(_ nodes.Env, message any) {
	if d.s.Job != nil && message == d.s.Job.busy() {
		d.silent = 1
	}
}

// Tick starts a job if one is due. During a job, it sends the assignment until the trainer responds, and reassigns the
// job after a timeout.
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

// trainer returns the node that runs a job in the given epoch. Nodes are chosen round-robin, by job number and epoch.
func trainer(env nodes.Env, number, epoch int) nodes.ID {
	all := env.Topology().IDs()
	return all[(number+epoch)%len(all)]
}

// ask requests the length of each region's log, and proposes a job once all regions have replied.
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

// begin proposes a training job. lasts gives, for each region, the last log position that the job reads. begin does
// nothing if a job is running, or if the total number of events is below the minimum (the constant named fewest).
func (d *leader) begin(env nodes.Env, lasts map[string]int) {
	job, all := Job{Number: len(d.s.Tables), Epoch: 1, Seed: env.Rand().Uint64() >> 11}, 0
	job.Trainer = trainer(env, job.Number, job.Epoch)
	for _, region := range env.Topology().Regions() {
		job.Positions = append(job.Positions, lasts[region])
		all += lasts[region]
	}
	if all >= fewest && d.s.Job == nil { // a repeated poll of the regions may already have started a job
		d.silent = 0
		d.l.Propose(env, replicated.Asker{}, Begin{job})
	}
}

// Busy always returns true, so that Tick is called even when no request is waiting.
func (d *leader) Busy() bool { return true }

// Resign does nothing. The next leader restarts all timeouts.
func (d *leader) Resign(nodes.Env) {}

func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
