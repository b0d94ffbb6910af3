package training

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
	"faultlab/nodes/internal/serial"
	"faultlab/nodes/replicated"
)

const (
	beatEvery = 250 * time.Millisecond
	deafAfter = 4 // heartbeat intervals without a message after which a node counts as unreachable
)

// A worker is a node that runs training steps. It hosts the ranks that the leader assigned to it most recently.
type worker struct {
	bug     string
	n       *replicated.Node
	peers   []nodes.ID // the other workers, and the stores
	links   map[nodes.ID]*link
	beats   int // the heartbeat intervals since the worker started, which serve as its clock
	led     int // the beat of the last reply from the leader, or of the last timeout
	direct  int // the beat of the last reply that came directly from the leader
	life    uint64
	serials serial.Counter
	stores  []nodes.ID // the first one gets the next Load
	round
	seen
}

// A round is a worker's in-memory state for one generation.
type round struct {
	Assign
	chunks   map[int]Chunk // the chunks received so far, while a checkpoint is being loaded
	whole    [model.Parts][]float64
	ranks    []*rank
	queue    []Piece   // pieces to deliver to this worker's own ranks
	gradient []float64 // the gradient of the current micro-batch
	works    []work    // computations that are ready to run; if busy, the first one is running
	busy     bool
	loss     float64
	copies   []*copied
}

// Start starts the worker as a new incarnation that hosts no ranks. It recovers no state, because the weights were only
// in memory. The optimizer's moments are on disk, but are useless without the weights.
func (w *worker) Start(env nodes.Env) {
	w.links, w.life, w.stores = map[nodes.ID]*link{}, env.Rand().Uint64()>>16, PerRack(env.Topology(), 1)
	for _, id := range append(Workers(env.Topology()), w.stores...) {
		if id != env.ID() {
			w.peers = append(w.peers, id)
			w.links[id] = &link{}
		}
	}
	env.After(time.Duration(env.Rand().Int64N(int64(beatEvery))), "beat") // stagger the workers' heartbeats
}

// Receive handles a message from another node.
func (w *worker) Receive(env nodes.Env, m nodes.Message) {
	if l := w.links[m.From]; l != nil {
		l.heard = w.beats
	}
	switch b := m.Body.(type) {
	case Assign:
		w.led, w.direct = w.beats, w.beats
		w.assigned(env, b)
	case indirectAssign:
		w.assigned(env, b.Assign)
	case Ping:
		if b.Generation == w.Generation {
			w.links[m.From].acked(env, m.From, b.Got, w.beats)
		}
	case Piece:
		switch {
		case b.Generation < w.Generation && w.bug != takesOld:
			env.Reached("training: a piece of an older generation was turned away")
			w.turnedAway()
		case b.Generation > w.Generation: // drop it; it is retransmitted until this worker has joined that generation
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

// Wake handles the heartbeat timer, or the end of a simulated computation.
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

// settle delivers all queued messages to this worker's ranks. It then sends the checkpoint chunks that are due, and
// starts the next computation.
func (w *worker) settle(env nodes.Env) {
	for i := 0; i < len(w.queue); i++ { // a delivery may append to the queue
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

// beat sends heartbeats to the peers and to the leader. If the leader does not reply, beat also sends a heartbeat through
// the other coordinators. It then requests any missing checkpoint chunks again.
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
	if w.beats-w.direct > deafAfter {
		b := indirectBeat{w.report(env)} // a new serial number, because only the replies may be lost
		for _, id := range PerRack(env.Topology(), 0) {
			env.Send(id, b)
		}
	}
	if w.loading() {
		w.fetch(env)
	}
}

// report returns the worker's next heartbeat for the leader.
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

// loading reports whether the worker's ranks are still waiting for their weights.
func (w *worker) loading() bool { return len(w.ranks) > 0 && w.ranks[0].step == 0 }

// assigned handles an assignment from the leader. For a new generation, it discards all work in progress, creates the
// worker's ranks, and initializes or loads their weights.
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
		return // the bug: keep waiting for the failed worker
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
