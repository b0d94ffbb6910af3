package training

import (
	"sync"

	"faultlab/nodes/designs/training"
	"faultlab/nodes/designs/training/model"
)

// An oracle trains each job in a single process, which computes all ranks in a loop. It caches the weights after each
// step, and the runs of one Lab share that cache. It shares the arithmetic with the nodes, but none of their distributed
// logic.
type oracle struct {
	mu   sync.Mutex
	jobs map[task]*process
}

// A task holds the job parameters that determine the trained weights.
type task struct {
	seed     uint64
	compress bool
}

type process struct {
	task
	kept          [model.Parts][]float64
	first, second [model.Parts][]float64
	carried       [training.Ranks][]int64
	after         []weights // the weights after each step
}

// weights holds a model's weights after a step, with the checksum of each part and of the whole model.
type weights struct {
	parts [model.Parts]uint64
	all   string
	whole [model.Parts][]float64
}

// after returns a job's weights after a step. Step 0 gives the initial weights.
func (o *oracle) after(job training.Submit, step int) weights {
	o.mu.Lock()
	defer o.mu.Unlock()
	t := task{job.Seed, job.Compress}
	p := o.jobs[t]
	if p == nil {
		p = &process{task: t, kept: model.Initial(t.seed)}
		for i := range p.kept {
			p.first[i], p.second[i] = make([]float64, len(p.kept[i])), make([]float64, len(p.kept[i]))
		}
		for rank := range p.carried {
			p.carried[rank] = make([]int64, model.Of(rank).Keeps())
		}
		p.note()
		o.jobs[t] = p
	}
	for len(p.after) <= step {
		p.step(len(p.after))
		p.note()
	}
	return p.after[step]
}

func (p *process) whole() (all [model.Parts][]float64) {
	for i := range all {
		all[i] = model.Part(i).Whole(p.kept)
	}
	return all
}

func (p *process) note() {
	w := weights{whole: p.whole()}
	for i := range w.whole {
		w.parts[i] = model.Sum(w.whole[i])
	}
	w.all = training.Digest(w.whole)
	p.after = append(p.after, w)
}

func (p *process) step(step int) {
	var texts [model.PerStep]*model.Text
	letters := 0
	for k := range texts {
		texts[k] = model.Shown(model.Sample(p.seed, step, k))
		letters += len(texts[k].Next)
	}
	w := p.after[step-1].whole
	var totals [model.Parts][]int64
	for slot := range training.Slots {
		var sums [model.Parts][]int64
		for i := range sums {
			sums[i] = make([]int64, len(w[i]))
		}
		for _, t := range texts[slot*len(texts)/training.Slots : (slot+1)*len(texts)/training.Slots] {
			var g [model.Parts][]float64
			for i := range g {
				g[i] = make([]float64, len(w[i]))
			}
			x, y := model.Read(w[0], t), model.Read(w[1], t)
			a, b := model.Write(w[2], x, y), model.Write(w[3], x, y)
			c, _ := a.Learn(w[2], g[2], b.Scores, t.Next, letters)
			d, _ := b.Learn(w[3], g[3], a.Scores, t.Next, letters)
			model.Return(w[0], g[0], t, c, d)
			model.Return(w[1], g[1], t, c, d)
			for i := range g {
				model.Fixed(sums[i], g[i])
			}
		}
		for i := range sums {
			part := model.Part(i)
			from, to := part.Kept()
			own := append([]int64(nil), sums[i][from:to]...)
			rest, end, there := part.Tied().Rest()
			for j, x := range sums[part.Tied()][rest:end] {
				own[there+j] += x
			}
			if p.compress {
				model.Compress(own, p.carried[slot*model.Parts+i])
			}
			if totals[i] == nil {
				totals[i] = make([]int64, len(own))
			}
			for j, x := range own {
				totals[i][j] += x
			}
		}
	}
	for i := range totals {
		model.Adam(step, p.kept[i], p.first[i], p.second[i], totals[i])
	}
}
