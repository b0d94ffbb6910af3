package graph

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// SaveEvery is the number of steps between two checkpoints of a job.
const SaveEvery = 4

// A coordinator leads all shards through the steps of a job. Place is the current step.
type coordinator struct {
	Place
	task   *Task
	totals Totals // the aggregates from the previous step
	first  bool
	end    bool
	save   bool              // an administrator has requested a checkpoint at the next step
	saving []saving          // checkpoints that are not in the log yet, oldest first
	heard  map[string]bool   // the shards that have acknowledged the command for this step
	did    map[string]Did    // by shard
	gave   map[string][]byte // by shard
	quiet  int               // ticks since the step started
}

// A saving is a checkpoint in progress. It may take longer than a step, so several can be in progress at once.
type saving struct {
	Place
	mark   Mark
	shards map[string]bool // the shards that have saved their part
}

// savingAt returns the checkpoint in progress for the job, attempt and step in p, or nil.
func (d *driver) savingAt(p Place) *saving {
	if i := slices.IndexFunc(d.saving, func(s saving) bool { return s.Place == p }); i >= 0 {
		return &d.saving[i]
	}
	return nil
}

// start starts the job's current attempt, from the last complete checkpoint in the log.
func (d *driver) start(env nodes.Env, number int, j *Job) {
	from := d.s.begin(j)
	task := j.Task
	d.coordinator = coordinator{Place: Place{number, j.Attempt, from.Step}, task: &task, totals: from.Totals, first: true, save: d.save}
	d.next(env)
}

// next commands all shards to run the current step, and starts a checkpoint if one is due.
func (d *driver) next(env nodes.Env) {
	d.heard, d.did, d.gave, d.quiet = map[string]bool{}, map[string]Did{}, map[string][]byte{}, 0
	if !d.first && !d.end && (d.Step%SaveEvery == 0 || d.save) {
		d.saving, d.save = append(d.saving, saving{d.Place, Mark{d.Step, d.totals}, map[string]bool{}}), false
	}
	for _, shard := range Shards {
		d.command(env, shard)
	}
}

func (d *driver) command(env nodes.Env, shard string) {
	delete(d.heard, shard)
	leaders := make([]nodes.ID, len(Shards))
	for i, shard := range Shards {
		leaders[i] = d.l.Node.Leader(shard)
	}
	d.l.Node.Tell(env, shard, Go{
		Shard: shard, By: env.ID(), Place: d.Place, Task: *d.task, Totals: d.totals, Leaders: leaders, First: d.first, End: d.end,
		Save: d.savingAt(d.Place) != nil,
	})
}

// Told handles the reports of the shards' leaders about the running job.
func (d *driver) Told(env nodes.Env, message any) {
	if d.task == nil {
		return // the report is about an earlier leader's attempt, which this leader will replace
	}
	switch b := message.(type) {
	case Heard:
		if b.Place == d.Place {
			d.heard[b.By] = true
		}
	case Did:
		if b.Place == d.Place {
			d.did[b.By] = b
			if len(d.did) == len(Shards) {
				d.advance(env)
			}
		}
	case Saved:
		if s := d.savingAt(b.Place); s != nil {
			s.shards[b.By] = true
		}
	case Lost:
		if b.Job == d.Job && b.Attempt == d.Attempt { // if several shards report this, only the first proposal takes effect
			d.l.Propose(env, replicated.Asker{}, Attempt{d.Job, d.Attempt + 1, b.Without})
		}
	case Gave:
		if b.Place == d.Place && d.gave[b.By] == nil {
			if d.gave[b.By] = b.Values; len(d.gave) == len(Shards) {
				over := Over{Job: d.Job, Attempt: d.Attempt, Steps: d.Step}
				for _, shard := range Shards {
					over.Parts = append(over.Parts, d.gave[shard])
				}
				d.l.Propose(env, replicated.Asker{}, over)
			}
		}
	}
}

// advance ends a step that all shards have completed, and starts the next one. The job ends instead if no vertex sent a
// message and the program has run its minimum number of steps.
func (d *driver) advance(env nodes.Env) {
	messages, totals := 0, Totals{}
	for _, b := range d.did {
		messages += b.Messages
		totals.Count += b.Totals.Count
		totals.Loose += b.Totals.Loose
	}
	d.checkTotals(totals)
	d.Step++
	d.totals, d.first = totals, false
	d.logCheckpoints(env)
	d.end = messages == 0 && d.Step >= programs[d.task.What].steps
	d.next(env)
}

// logCheckpoints proposes the checkpoints that all shards have saved, and abandons the unfinished ones before them.
func (d *driver) logCheckpoints(env nodes.Env) {
	all := d.saving
	for i, s := range all {
		if len(s.shards) < len(Shards) {
			continue
		}
		switch d.s.bug {
		case totalsUnsaved:
			s.mark.Totals.Count = 0
		case oneLate:
			s.mark.Totals = d.totals
		}
		d.saving = all[i+1:]
		d.l.Propose(env, replicated.Asker{}, Whole{d.Job, s.mark})
	}
}

// Tick resends the command for the current step. A shard that has not acknowledged the command gets it again every
// againTicks ticks. The other shards get it every 3*againTicks ticks, because their leaders may have changed. Even a
// shard that has completed the step gets the command: a change of its leader may have lost messages that other shards
// need.
func (d *driver) Tick(env nodes.Env) {
	d.answer(env)
	if d.s.running(d.Job, d.Attempt) == nil || d.task == nil {
		return
	}
	if d.quiet++; d.quiet%againTicks != 0 {
		return
	}
	for _, shard := range Shards {
		switch {
		case d.gave[shard] != nil:
		case !d.heard[shard]:
			d.l.Node.Doubt(shard)
			d.command(env, shard)
		case d.quiet%(3*againTicks) == 0:
			d.command(env, shard)
		}
	}
}
