package training

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/designs/training"
)

// facts holds the data that the checks extract from a history: the generations, their steps and checkpoints, and which
// steps were discarded.
type facts struct {
	h           *history.History
	generations []*generation // in order of their numbers
	kept        []checkpoint
	done        []time.Duration // when each step completed, unless its generation had already ended
	queued      []time.Duration // when each job was accepted
	over        []time.Duration // when each job's final checkpoint completed
	limits      []limit
	first       []turn                                       // steps that ran while a job of higher priority was overdue
	stored      map[training.Stored]map[string]time.Duration // by chunk and store, when the store last reported having it
	forgot      history.Phrase                               // describes an acknowledged chunk that a store lost in a restart

	failover, resumes, preempts time.Duration // time bounds that depend on the election timeout
}

// A turn records a priority inversion. One job completed a step, although a job of higher priority had been waiting for
// longer than facts.preempts. turn.before names the job that ran, and turn.at is the time of its step. turn.job names
// the waiting job, and turn.since is the time at which that job was accepted.
type turn struct {
	job, before string
	at, since   time.Duration
}

// A checkpoint describes one checkpoint that the coordinators recorded as complete, and when they did so.
type checkpoint struct {
	job  string
	step int
	at   time.Duration
	sums []uint64
	thin int // the number of its chunks that were on fewer than two stores at that time
}

// A limit is the maximum number of workers for a job, and the time from which it applies.
type limit struct {
	workers int
	at      time.Duration
}

// A generation records the training steps completed in one generation of a job.
type generation struct {
	training.Formed
	at     time.Duration
	steps  []training.Stepped
	loaded []training.Loaded
	until  int             // the last step that all ranks completed
	most   int             // the last step that any rank completed
	done   []time.Duration // when all ranks had completed each step
	over   time.Duration   // when all ranks had completed the job's last step, or 0
	counts int             // the last step that no later generation discarded

	// discarded counts the steps that were lost when this generation replaced the previous one. They belong to the job of the
	// previous generation, which may repeat them much later.
	discarded int
}

var seconds = judging.Seconds

func factsOf(t nodes.Topology) func(*history.History) *facts {
	return func(h *history.History) *facts {
		f := &facts{
			h: judging.UntilLastCopy(h), stored: map[training.Stored]map[string]time.Duration{},
			failover: judging.Failover(t), resumes: resumesWithin(t), preempts: preemptsWithin(t),
		}
		f.readEvents()
		return f
	}
}

func (f *facts) readEvents() {
	// ranks counts the ranks that have completed a step, by generation and step.
	ranks := map[[2]int]int{}
	// open holds the time at which each unfinished job was accepted.
	saved, jobs, open := 0, map[string]bool{}, map[string]turn{}
	priority := map[string]int{}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch b := e.Event.(type) {
		case training.Stored:
			f.has(b, e)
		case training.Found:
			f.found(b, e)
		case training.Queued:
			if !jobs[b.Job] {
				jobs[b.Job] = true
				f.queued = append(f.queued, e.At)
				open[b.Job], priority[b.Job] = turn{at: e.At}, b.Priority
			}
		case training.Resized: // every coordinator emits it, and does so again when it replays its log
			if b.Number > len(f.limits) || b.Number == 0 { // events of earlier versions have no number
				f.limits = append(f.limits, limit{b.Workers, e.At})
			}
		case training.Formed:
			if len(f.generations) < b.Generation { // every coordinator emits all of these, in order
				f.begin(&generation{Formed: b, at: e.At, until: b.From, counts: b.From})
				saved = b.From
			}
		case training.Kept:
			if b.Generation == len(f.generations) && b.Step > saved {
				saved = b.Step
				c := checkpoint{job: b.Job, step: b.Step, at: e.At, sums: b.Sums}
				for rank, sum := range b.Sums {
					if len(f.stored[training.Stored{Job: b.Job, Step: b.Step, Rank: rank, Sum: sum}]) < 2 {
						c.thin++
					}
				}
				f.kept = append(f.kept, c)
				if b.Step == f.generations[b.Generation-1].Task.Steps {
					f.over = append(f.over, e.At)
					delete(open, b.Job)
				}
			}
		case training.Loaded:
			if g := f.generation(b.Generation); g != nil {
				g.loaded = append(g.loaded, b)
			}
		case training.Stepped:
			g := f.generation(b.Generation)
			if g == nil {
				continue
			}
			g.steps = append(g.steps, b)
			g.most = max(g.most, b.Step)
			at := [2]int{b.Generation, b.Step}
			if ranks[at]++; ranks[at] == training.Ranks && b.Generation == len(f.generations) {
				g.until, g.counts, g.done = b.Step, b.Step, append(g.done, e.At)
				if f.done = append(f.done, e.At); b.Step == g.Task.Steps {
					g.over = e.At
				}
				for _, job := range slices.Sorted(maps.Keys(open)) {
					if priority[job] > priority[g.Job] && open[job].at+f.preempts < e.At {
						f.first = append(f.first, turn{job, g.Job, e.At, open[job].at})
					}
				}
			}
		}
	}
}

// has records that a store has a chunk on disk. The event e gives the store and the time.
func (f *facts) has(chunk training.Stored, e *history.Event) {
	if f.stored[chunk] == nil {
		f.stored[chunk] = map[string]time.Duration{}
	}
	f.stored[chunk][e.Node] = e.At
}

// found handles the list of chunks that a store found on its disk after a restart. The store must still have every
// chunk that it acknowledged for a job's last checkpoint, unless a fault destroyed its data. If a chunk is missing,
// found sets f.forgot. found also records every listed chunk, because the store may have written a chunk and crashed
// before acknowledging it.
func (f *facts) found(b training.Found, e *history.Event) {
	last := map[string]checkpoint{}
	for _, c := range f.kept {
		last[c.job] = c
	}
	for _, job := range slices.Sorted(maps.Keys(last)) {
		for rank, sum := range last[job].sums {
			chunk := training.Stored{Job: job, Step: last[job].step, Rank: rank, Sum: sum}
			at, told := f.stored[chunk][e.Node]
			spoilt := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
				return judging.LosesData.Has(w.Kind) && slices.Contains(w.Nodes, e.Node) && w.Start <= e.At
			})
			if told && !spoilt && !slices.Contains(b.Chunks, chunk) {
				f.forgot = history.Phrasef("storage node %s acknowledged chunk %d of job %s's checkpoint of step %d at %s, "+
					"but lacked that chunk after restarting at %s",
					e.Node, rank, job, chunk.Step, seconds(at), seconds(e.At))
			}
		}
	}
	for _, chunk := range b.Chunks {
		f.has(chunk, e)
	}
}

// begin records the new generation g. Because g restarts its job from a checkpoint, begin marks the job's steps after
// that checkpoint as discarded.
func (f *facts) begin(g *generation) {
	earlier := f.generations
	f.generations = append(f.generations, g)
	interrupter, repeated := g, 0
	for i, o := range earlier {
		if o.Job != g.Job {
			continue
		}
		interrupter = f.generations[i+1]
		if o.counts > g.From {
			repeated += o.counts - max(g.From, o.From)
			o.counts = max(g.From, o.From)
		}
	}
	interrupter.discarded = repeated
}

func (f *facts) generation(number int) *generation {
	if number < 1 || number > len(f.generations) {
		return nil
	}
	return f.generations[number-1]
}

// savedBy returns the step of a job's last checkpoint that was complete at the given time, or 0.
func (f *facts) savedBy(job string, at time.Duration) (step int) {
	for _, c := range f.kept {
		if c.job == job && c.at <= at {
			step = c.step
		}
	}
	return step
}

// during returns the generation that was current at the given time, or nil.
func (f *facts) during(at time.Duration) (last *generation) {
	for _, g := range f.generations {
		if g.at <= at {
			last = g
		}
	}
	return last
}

// by returns the last step that all ranks of the generation had done by the given time.
func (g *generation) by(at time.Duration) int {
	n, _ := slices.BinarySearch(g.done, at+1)
	return g.From + n
}

// String names the generation for the reason of a verdict.
func (g *generation) String() string {
	return fmt.Sprintf("worker generation %d, started at %s", g.Generation, seconds(g.at))
}

// workers returns the number of distinct workers in the generation.
func (g *generation) workers() int {
	hosts := slices.Clone(g.Hosts)
	slices.Sort(hosts)
	return len(slices.Compact(hosts))
}
