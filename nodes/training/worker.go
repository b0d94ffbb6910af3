package training

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/serial"
	"faultlab/nodes/replicated"
	"faultlab/nodes/training/model"
)

const (
	beatEvery = 250 * time.Millisecond
	deafAfter = 4 // beats without a word
)

// A worker hosts ranks of the generation that it was last told of.
type worker struct {
	bug     string
	n       *replicated.Node
	peers   []nodes.ID
	links   map[nodes.ID]*link
	beats   int // that it has sent
	led     int // at which the leader was heard last
	life    uint64
	serials serial.Counter
	stores  []nodes.ID // the one to ask next comes first
	round
	seen
}

// A round is all that a worker has in memory of a generation.
type round struct {
	Assign
	chunks   map[int]Chunk // that it has loaded, while it loads
	whole    [model.Parts][]float64
	ranks    []*rank
	queue    []Piece   // for its own ranks
	gradient []float64 // of the text under way
	works    []work    // that can be done; the first one is under way if busy
	busy     bool
	loss     float64
	copies   []*copied
}

// Start begins without work: what a former life had in memory is gone, and what it had on disk is of no use without that.
func (w *worker) Start(env nodes.Env) {
	w.links, w.life, w.stores = map[nodes.ID]*link{}, env.Rand().Uint64()>>16, PerRack(env.Topology(), 1)
	for _, id := range Workers(env.Topology()) {
		if id != env.ID() {
			w.peers = append(w.peers, id)
			w.links[id] = &link{}
		}
	}
	env.After(time.Duration(env.Rand().Int64N(int64(beatEvery))), "beat") // not all workers at once
}

// Receive handles a message of another node.
func (w *worker) Receive(env nodes.Env, m nodes.Message) {
	if l := w.links[m.From]; l != nil {
		l.heard = w.beats
	}
	switch b := m.Body.(type) {
	case Assign:
		w.led = w.beats
		w.assigned(env, b)
	case Ping:
		if b.Generation == w.Generation {
			w.links[m.From].acked(env, m.From, b.Got, w.beats)
		}
	case Piece:
		switch {
		case b.Generation < w.Generation && w.bug != takesOld:
			env.Reached("training: a piece of an older generation was turned away")
			w.turnedAway()
		case b.Generation > w.Generation: // it comes again, when this worker has been told
		case b.Generation < w.Generation || w.links[m.From].take(b.Number):
			w.queue = append(w.queue, b)
		}
	case Chunk:
		w.loads(env, b)
	case Stored:
		w.stored(env, m.From, b)
	}
	w.settle(env)
}

// Wake handles a timer.
func (w *worker) Wake(env nodes.Env, timer string) {
	switch timer {
	case "beat":
		env.After(beatEvery, timer)
		w.beat(env)
	case "work":
		w.worked(env)
	}
	w.settle(env)
}

// settle hands pieces to the ranks that live here, until there are none.
func (w *worker) settle(env nodes.Env) {
	for i := 0; i < len(w.queue); i++ { // which grows meanwhile
		if r := w.rank(w.queue[i].To); r != nil {
			r.take(env, w.queue[i])
		}
	}
	w.queue = w.queue[:0]
	w.stream(env)
	w.begin(env)
}

func (w *worker) rank(number int) *rank {
	for _, r := range w.ranks {
		if r.number == number {
			return r
		}
	}
	return nil
}

// beat tells the other workers and the leader that this one is there, and asks again for what has not come.
func (w *worker) beat(env nodes.Env) {
	w.beats++
	for _, id := range w.peers {
		env.Send(id, Ping{w.Generation, w.links[id].got})
	}
	if w.beats-w.led > deafAfter {
		w.n.Doubt(Coordinators)
		w.led = w.beats
	}
	w.n.Tell(env, Coordinators, w.report(env))
	if w.loading() {
		w.fetch(env)
	}
}

// report is what the leader is told.
func (w *worker) report(env nodes.Env) Beat {
	b := Beat{Worker: env.ID(), Life: w.life, Generation: w.Generation, Loss: w.loss, Saved: w.saved()}
	b.Serial = w.serials.Next(env.Rand())
	for _, id := range w.peers {
		if w.beats-w.links[id].heard > deafAfter {
			b.Deaf = append(b.Deaf, id)
		}
	}
	for _, r := range w.ranks {
		b.Step = max(b.Step, r.step-1)
	}
	return b
}

// loading says that ranks wait for weights.
func (w *worker) loading() bool { return len(w.ranks) > 0 && w.ranks[0].step == 0 }

// assigned takes what the leader says. With a new generation all that was under way ends.
func (w *worker) assigned(env nodes.Env, b Assign) {
	if b.Generation < w.Generation {
		return
	}
	if b.Generation == w.Generation {
		w.Extra = b.Extra
		w.copies = slices.DeleteFunc(w.copies, func(c *copied) bool { return c.Step <= b.From })
		return
	}
	if w.bug == waitsOld && slices.ContainsFunc(w.ranks, func(r *rank) bool { return r.step <= w.Task.Steps }) && len(distinct(b.Hosts)) < len(distinct(w.Hosts)) {
		return // the round is not over
	}
	w.round = round{Assign: b}
	env.After(-1, "work")
	for _, l := range w.links {
		l.renew()
	}
	for rank, host := range b.Hosts {
		if host == env.ID() && b.Lives[rank] == w.life {
			w.ranks = append(w.ranks, newRank(w, rank))
		}
	}
	switch {
	case len(w.ranks) == 0:
	case b.From == 0:
		kept := model.Initial(b.Task.Seed)
		for _, r := range w.ranks {
			w.whole[r.part] = r.part.Whole(kept)
			r.store(env, r.none())
		}
		w.loaded(env)
	default:
		w.chunks = map[int]Chunk{}
		w.fetch(env)
	}
}
