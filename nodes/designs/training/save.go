package training

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"math"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
)

// moments holds a rank's optimizer state: Adam's moments for the rank's shard, and the residual of gradient compression
// for its part. Between steps, this state is only on disk.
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

// decode reads n numbers from data, and also returns the remaining bytes.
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

// store replaces the rank's moments on disk. They need not survive a crash, because a restarted worker loads a
// checkpoint.
func (r *rank) store(env nodes.Env, m moments) {
	r.disk(env).Snapshot(0, m.encode(make([]byte, 0, m.size())))
	env.Disk().Sync() // lets the disk free the replaced data
}

// load reads the rank's moments from disk.
func (r *rank) load(env nodes.Env) moments {
	data, _, _, err := r.disk(env).Read()
	if err != nil {
		panic("training: read back the optimizer state from disk: " + err.Error()) // faults damage only stopped nodes
	}
	return r.decode(data)
}

// sum returns the checksum of a chunk's data.
func sum(data []byte) uint64 {
	h := fnv.New64a()
	h.Write(data)
	return h.Sum64()
}

// A copied is a checkpoint chunk that is being uploaded to the stores.
type copied struct {
	Chunk
	said Stored     // the acknowledgement that a store will send
	next int        // the earliest beat at which the chunk is sent again
	has  []nodes.ID // the stores that have acknowledged it
}

// copiesMost is the maximum number of checkpoints that a worker buffers for upload. Beyond it, the oldest is dropped.
const copiesMost = 3

// copy copies the rank's shard of the weights and its moments into a chunk. The chunk is uploaded while later steps run.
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

// stream sends each buffered checkpoint chunk to the stores that have not acknowledged it. It waits two heartbeat
// intervals before it resends a chunk.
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

// stored handles a store's acknowledgement of a chunk. Once all buffered chunks are on two stores, it notifies the
// leader without waiting for the next heartbeat.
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

// saved returns the buffered chunks that two stores have acknowledged.
func (w *worker) saved() (all []Stored) {
	for _, c := range w.copies {
		if len(c.has) >= 2 {
			all = append(all, c.said)
		}
	}
	return all
}

// fetch requests the missing chunks of the checkpoint from a store. Each call tries the next store.
func (w *worker) fetch(env nodes.Env) {
	env.Send(w.stores[0], Load{w.Job, w.From, w.lacks()})
	w.stores = append(w.stores[1:], w.stores[0])
}

// lacks returns the ranks whose checkpoint chunks this worker has yet to load. The worker needs the chunks for its own
// part of the model. It also needs the chunks for the part that shares its embeddings (see [model.Part.Tied]).
func (w *worker) lacks() (ranks []int) {
	own := w.ranks[0].part
	for n := range Ranks {
		if _, has := w.chunks[n]; !has && (model.Of(n) == own || model.Of(n) == own.Tied()) {
			ranks = append(ranks, n)
		}
	}
	return ranks
}

// loads handles a chunk from a store. It verifies the checksum, because the chunk may answer a request of an earlier
// generation. After the last chunk, it restores the weights and moments, and starts the worker's ranks.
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

// loaded starts the first step of the generation on all of the worker's ranks.
func (w *worker) loaded(env nodes.Env) {
	for _, r := range w.ranks {
		env.Emit(Loaded{w.Generation, w.From, r.number, model.Sum(w.whole[r.part])})
		r.start(env, w.From+1)
	}
}

// keptBy assembles the weights that each part owns from the chunks. A part without chunks gets nil.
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
