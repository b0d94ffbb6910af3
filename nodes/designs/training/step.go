package training

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
)

// PerProduct is the simulated time of one multiplication. With this value, a step takes about 0.2 s on 12 workers.
const PerProduct = 6 * time.Microsecond

const longText = 32 * model.Hidden // more hidden values than the longest text has

// passes holds the cost of each kind of computation, relative to the forward pass of the same stage.
var passes = map[string]int{reads: 1, writes: 1, learns: 2, returns: 2}

// The computations on a micro-batch, in order: the forward passes of the first stage (reads) and the last stage
// (writes), then the backward passes of the last stage (learns) and the first stage (returns). A piece that carries a
// result to the other stage has the kind of the computation that produced it.
const (
	reads   = "read"
	writes  = "write"
	learns  = "learn"
	returns = "return"

	scores = "scores" // a piece with the partial scores of one half of the last stage, for the other half
)

// A rank is the unit of work that is assigned to a worker. It computes one part of the model (half of a pipeline stage)
// for one slot (a data-parallel replica). Its results do not depend on the worker that hosts it. The same is true of
// its residual from gradient compression.
type rank struct {
	w        *worker
	number   int
	slot     int
	part     model.Part
	from, to int // this slot's shard of the weights that the part owns

	step    int     // the current step, or 0 until the weights are loaded
	next    []Piece // pieces that arrived early, for a later step
	texts   [micros]text
	letters int     // the number of letters in all texts of the step, in all slots
	sums    []int64 // the gradient, summed in fixed point over the micro-batches
	through int     // the number of micro-batches whose backward pass is done
	exchange
	took
}

// A text is the state of one micro-batch in one rank.
type text struct {
	*model.Text
	come   [2][]float64 // the inputs from the two halves of the other stage
	guess  *model.Guess
	scores []float64 // the partial scores from the other half of the last stage
}

// A work is one computation of a rank on a micro-batch.
type work struct {
	*rank
	kind string
	text int
}

func newRank(w *worker, number int) *rank {
	r := &rank{w: w, number: number, slot: number / model.Parts, part: model.Of(number)}
	r.from, r.to = shard(r.part, r.slot)
	r.sums = make([]int64, r.part.Size())
	return r
}

// peer returns the number of the rank that computes part p of the model for the given slot (data-parallel replica).
func peer(slot int, p model.Part) int { return slot*model.Parts + int(p) }

// start starts a training step. It queues the first stage's forward passes, and handles the messages that arrived
// before the step started.
func (r *rank) start(env nodes.Env, step int) {
	r.step, r.through, r.letters = step, 0, 0
	r.exchange = exchange{}
	r.fresh()
	clear(r.sums)
	for k := range model.PerStep {
		t := model.Shown(r.sample(k))
		r.letters += len(t.Next)
		if i := k - r.slot*micros; i >= 0 && i < micros {
			r.texts[i] = text{Text: t}
			if !r.part.Last() {
				r.w.works = append(r.w.works, work{r, reads, i})
			}
		}
	}
	pieces := r.next
	r.next = nil
	for _, p := range pieces {
		r.take(env, p)
	}
}

// sample returns the number of the k-th sample of the current step.
func (r *rank) sample(k int) int {
	step := r.step
	if r.w.bug == epochAgain {
		step -= r.w.From % model.PerEpoch
	}
	return model.Sample(r.w.Task.Seed, step, k)
}

// take handles a message for this rank. A message for a later step is buffered until that step starts. A message for an
// earlier step is dropped.
func (r *rank) take(env nodes.Env, p Piece) {
	if p.Step > r.step {
		r.next = append(r.next, p)
		return
	}
	r.check(p)
	if p.Step < r.step {
		return
	}
	half := model.Of(p.From).Half()
	switch p.Kind {
	case reads, learns:
		next := writes
		if p.Kind == learns {
			next = returns
		}
		if r.w.bug == byArrival && next == returns {
			p.Of = slices.IndexFunc(r.texts[:], func(t text) bool { return t.come[half] == nil })
			p.Numbers = append(p.Numbers, make([]float64, longText)...) // pad, as if all tensors had one size
		}
		t := &r.texts[p.Of]
		if t.come[half] = p.Numbers; t.come[1-half] != nil {
			r.w.works = append(r.w.works, work{r, next, p.Of})
		}
	case scores:
		r.texts[p.Of].scores = p.Numbers
		r.compare(p.Of)
	default:
		r.add(env, p)
	}
}

// compare queues the last stage's backward pass for micro-batch i, once the scores of both halves are known.
func (r *rank) compare(i int) {
	if t := &r.texts[i]; t.guess != nil && t.scores != nil {
		r.w.works = append(r.w.works, work{r, learns, i})
	}
}

// send sends a message to the rank with the given number. If this worker hosts that rank, the message goes to the
// worker's local queue.
func (r *rank) send(env nodes.Env, to int, p Piece) {
	w := r.w
	p.Generation, p.Step, p.From, p.To = w.Generation, r.step, r.number, to
	if host := w.Hosts[to]; host == env.ID() {
		w.queue = append(w.queue, p)
	} else {
		w.links[host].send(env, host, p, w.beats)
	}
}

// begin starts the next queued computation, unless one is running. A timer simulates the computation's duration.
func (w *worker) begin(env nodes.Env) {
	if w.busy || len(w.works) == 0 {
		return
	}
	x := w.works[0]
	products, _ := x.part.Products()
	w.busy = true
	env.After(time.Duration(products*passes[x.kind]*len(x.texts[x.text].Next))*PerProduct, "work")
}

// worked performs the computation whose timer has expired, and sends its result to the ranks that need it.
func (w *worker) worked(env nodes.Env) {
	x := w.works[0]
	w.works, w.busy = w.works[1:], false
	t, weights := &x.texts[x.text], w.whole[x.part]
	both := func(kind string, numbers []float64) { // sends to both halves of the other stage
		for half := range 2 {
			p := model.Part(half)
			if !x.part.Last() {
				p += 2
			}
			x.send(env, peer(x.slot, p), Piece{Kind: kind, Of: x.text, Numbers: numbers})
		}
	}
	if w.gradient == nil {
		w.gradient = make([]float64, x.part.Size())
	}
	gradient := w.gradient
	switch x.kind {
	case reads:
		both(reads, model.Read(weights, t.Text))
	case writes:
		t.guess = model.Write(weights, t.come[0], t.come[1])
		x.send(env, peer(x.slot, x.part^1), Piece{Kind: scores, Of: x.text, Numbers: t.guess.Scores})
		x.compare(x.text)
	case learns:
		next, letters := t.Next, x.letters
		switch w.bug {
		case meanOfMeans:
			letters = len(t.Next) * model.PerStep
		case notShifted:
			next = nil
			for _, seen := range t.Seen {
				next = append(next, seen[model.Seen-1])
			}
		}
		back, loss := t.guess.Learn(weights, gradient, t.scores, next, letters)
		w.loss = loss / float64(len(t.Next))
		both(learns, back)
		x.passed(env, gradient)
	case returns:
		model.Return(weights, gradient, t.Text, t.come[0], t.come[1])
		x.passed(env, gradient)
	}
}

// passed adds the gradient of a micro-batch to the rank's sums. After the last micro-batch, it starts the gradient
// exchange.
func (r *rank) passed(env nodes.Env, gradient []float64) {
	model.Fixed(r.sums, gradient)
	clear(gradient)
	if r.through++; r.through == micros {
		r.tell(env)
	}
}
