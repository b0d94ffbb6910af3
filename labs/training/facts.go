package training

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/training"
)

// Facts are what the promises need to know of a history: which steps were done, by whom, and which of them count.
type facts struct {
	h           *history.History
	generations []*generation // in their order
	kept        []checkpoint
	done        []time.Duration // when steps were, of the generation of the time
	queued      []time.Duration // when jobs came
	over        []time.Duration // and when they were done
	limits      []limit
	first       []turn                                       // what was done while another job had the right to go first
	stored      map[training.Stored]map[string]time.Duration // who had a chunk on disk, and when that was told last
	forgot      history.Phrase                               // what a store had said to have, and had not when it started again

	failover, resumes, preempts time.Duration // the bounds that follow the election timeout
}

// A turn is a step of a job at a time when one of higher priority had waited for a while.
type turn struct {
	job, before string
	at, since   time.Duration
}

// A checkpoint is one that was logged as whole.
type checkpoint struct {
	job  string
	step int
	at   time.Duration
	sums []uint64
	thin int // ranks whose chunk two stores did not have by then
}

// A limit is how many workers jobs may have from some time on.
type limit struct {
	workers int
	at      time.Duration
}

// A generation is what was done under one.
type generation struct {
	training.Formed
	at     time.Duration
	steps  []training.Stepped
	loaded []training.Loaded
	until  int             // the last step that all ranks have done
	most   int             // the last step that any has
	done   []time.Duration // when they had done each
	over   time.Duration   // when they had done the last one of its job; 0: never
	counts int             // and that was not done again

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
	ranks := map[[2]int]int{}                                    // that have done a step, by generation and step
	saved, jobs, open := 0, map[string]bool{}, map[string]turn{} // of those that are not done: when they came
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
		case training.Resized: // each coordinator tells of it, and one that was down of all over again
			if b.Number > len(f.limits) || b.Number == 0 { // as earlier versions have it
				f.limits = append(f.limits, limit{b.Workers, e.At})
			}
		case training.Formed:
			if len(f.generations) < b.Generation { // each coordinator tells of all, in their order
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

// has notes that a store has a chunk on disk.
func (f *facts) has(chunk training.Stored, e *history.Event) {
	if f.stored[chunk] == nil {
		f.stored[chunk] = map[string]time.Duration{}
	}
	f.stored[chunk][e.Node] = e.At
}

// found compares what a store has when it starts with what it had said to have. What it died too soon to say counts from then on.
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

// begin notes a generation. Steps of its job that are later than its checkpoint do not count any more.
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

// savedBy returns the step of a job's last checkpoint that was whole at a time, or 0.
func (f *facts) savedBy(job string, at time.Duration) (step int) {
	for _, c := range f.kept {
		if c.job == job && c.at <= at {
			step = c.step
		}
	}
	return step
}

// during returns the current generation at a time, or nil.
func (f *facts) during(at time.Duration) (last *generation) {
	for _, g := range f.generations {
		if g.at <= at {
			last = g
		}
	}
	return last
}

// by returns the last step that all ranks of the generation had done by a time.
func (g *generation) by(at time.Duration) int {
	n, _ := slices.BinarySearch(g.done, at+1)
	return g.From + n
}

// String names the generation in a reason.
func (g *generation) String() string {
	return fmt.Sprintf("worker generation %d, started at %s", g.Generation, seconds(g.at))
}

// workers is how many it had.
func (g *generation) workers() int {
	hosts := slices.Clone(g.Hosts)
	slices.Sort(hosts)
	return len(slices.Compact(hosts))
}
