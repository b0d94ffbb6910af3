package training

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"math"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/training/model"
)

// Moments are what the optimizer knows of the weights that a rank moves, and what compression has carried over of its part's
// gradients. Between steps they lie on disk.
type moments struct {
	first, second []float64
	carried       []int64 // nil if gradients are not compressed
}

func (r *rank) none() moments {
	m := moments{first: make([]float64, r.to-r.from), second: make([]float64, r.to-r.from)}
	if r.w.Task.Compress {
		m.carried = make([]int64, r.part.Keeps())
	}
	return m
}

func (m moments) encode(data []byte) []byte {
	for _, numbers := range [][]float64{m.first, m.second} {
		data = encode(data, numbers)
	}
	for _, x := range m.carried {
		data = binary.LittleEndian.AppendUint64(data, uint64(x))
	}
	return data
}

func (m moments) size() int { return 8 * (len(m.first) + len(m.second) + len(m.carried)) }

func encode(data []byte, numbers []float64) []byte {
	for _, x := range numbers {
		data = binary.LittleEndian.AppendUint64(data, math.Float64bits(x))
	}
	return data
}

// decode takes so many numbers from data.
func decode(data []byte, n int) (numbers []float64, rest []byte) {
	numbers = make([]float64, n)
	for i := range numbers {
		numbers[i] = math.Float64frombits(binary.LittleEndian.Uint64(data[8*i:]))
	}
	return numbers, data[8*n:]
}

func (r *rank) decode(data []byte) (m moments) {
	m.first, data = decode(data, r.to-r.from)
	m.second, data = decode(data, r.to-r.from)
	if r.w.Task.Compress {
		m.carried = make([]int64, r.part.Keeps())
	}
	for i := range m.carried {
		m.carried[i] = int64(binary.LittleEndian.Uint64(data[8*i:]))
	}
	return m
}

func (r *rank) disk(env nodes.Env) nodes.Log { return env.Disk().Log(fmt.Sprint("moments ", r.number)) }

// store writes moments to disk, in place of those before. They need not outlive anything: whoever starts again begins at a checkpoint.
func (r *rank) store(env nodes.Env, m moments) {
	r.disk(env).Snapshot(0, m.encode(make([]byte, 0, m.size())))
	env.Disk().Sync() // so that what it replaces can go
}

// load reads them back.
func (r *rank) load(env nodes.Env) moments {
	data, _, _, err := r.disk(env).Read()
	if err != nil {
		panic("training: read back the optimizer state from disk: " + err.Error()) // damage is done to who is down
	}
	return r.decode(data)
}

// sum is what a chunk's data adds up to.
func sum(data []byte) uint64 {
	h := fnv.New64a()
	h.Write(data)
	return h.Sum64()
}

// A copied chunk is on its way to the stores.
type copied struct {
	Chunk
	said Stored     // by a store that has it
	next int        // the beat from which on it is sent again
	has  []nodes.ID // stores that have it on disk
}

// copiesMost is how many checkpoints wait for stores at most. The oldest goes first.
const copiesMost = 3

// copy takes a copy of all that a rank has after a step. It leaves while the next steps run.
func (r *rank) copy(env nodes.Env) {
	w := r.w
	kept, _ := r.part.Kept()
	m, weights := r.load(env), w.whole[r.part][kept+r.from:kept+r.to]
	data := m.encode(encode(make([]byte, 0, 8*len(weights)+m.size()), weights))
	step := r.step
	if w.bug == labelAhead {
		step = min(step+1, w.Task.Steps)
	}
	c := &copied{Chunk: Chunk{w.Job, step, r.number, data}, said: Stored{w.Job, step, r.number, sum(data)}}
	if w.copies = append(w.copies, c); len(w.copies) > copiesMost*len(w.ranks) {
		w.copies = w.copies[1:]
	}
}

// stream sends chunks to the stores, again and again to those that do not confirm it.
func (w *worker) stream(env nodes.Env) {
	for _, c := range w.copies {
		if w.beats < c.next {
			continue
		}
		for _, id := range w.stores {
			if !slices.Contains(c.has, id) {
				env.Send(id, c.Chunk)
			}
		}
		c.next = w.beats + 2
	}
}

// stored hears that a store has a chunk on disk. The leader is told at once when all that is here of a checkpoint is safe.
func (w *worker) stored(env nodes.Env, from nodes.ID, b Stored) {
	news := false
	for _, c := range w.copies {
		if c.said == b && !slices.Contains(c.has, from) {
			c.has = append(c.has, from)
			news = len(c.has) == 2
		}
	}
	if news && len(w.saved()) == len(w.copies) {
		w.n.Tell(env, Coordinators, w.report(env))
	}
}

// saved are the chunks that two stores have.
func (w *worker) saved() (all []Stored) {
	for _, c := range w.copies {
		if len(c.has) >= 2 {
			all = append(all, c.said)
		}
	}
	return all
}

// fetch asks a store for what is missing of a checkpoint: the next one each time.
func (w *worker) fetch(env nodes.Env) {
	env.Send(w.stores[0], Load{w.Job, w.From, w.lacks()})
	w.stores = append(w.stores[1:], w.stores[0])
}

// lacks are the ranks whose chunks have some of this worker's weights, and have not come. It has one part, and the tied one keeps some
// letters of that.
func (w *worker) lacks() (ranks []int) {
	own := w.ranks[0].part
	for n := range Ranks {
		if _, has := w.chunks[n]; !has && (model.Of(n) == own || model.Of(n) == own.Tied()) {
			ranks = append(ranks, n)
		}
	}
	return ranks
}

// loads takes a chunk, which an earlier generation may have asked for. With the last one this worker's ranks begin.
func (w *worker) loads(env nodes.Env, c Chunk) {
	if !w.loading() || !slices.Contains(w.lacks(), c.Rank) || sum(c.Data) != w.Sums[c.Rank] {
		return
	}
	w.chunks[c.Rank] = c
	if len(w.lacks()) > 0 {
		return
	}
	kept := keptBy(w.chunks)
	for _, r := range w.ranks {
		w.whole[r.part] = r.part.Whole(kept)
		_, rest := decode(w.chunks[r.number].Data, r.to-r.from)
		m := r.decode(rest)
		if w.bug == firstShards && r.slot >= len(distinct(w.Hosts))/model.Parts {
			m = r.none()
		}
		r.store(env, m)
	}
	if w.bug != keepsChunks {
		w.chunks = nil
	}
	w.loaded(env)
}

// loaded begins the first step of a generation.
func (w *worker) loaded(env nodes.Env) {
	for _, r := range w.ranks {
		env.Emit(Loaded{w.Generation, w.From, r.number, model.Sum(w.whole[r.part])})
		r.start(env, w.From+1)
	}
}

// keptBy puts together what parts keep, as far as there are chunks.
func keptBy(chunks map[int]Chunk) (kept [model.Parts][]float64) {
	for rank := range Ranks {
		if c, has := chunks[rank]; has {
			p := model.Of(rank)
			from, to := shard(p, rank/model.Parts)
			numbers, _ := decode(c.Data, to-from)
			kept[p] = append(kept[p], numbers...)
		}
	}
	return kept
}
