package training

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
	"faultlab/nodes/replicated"
)

// A store is a storage node. It keeps checkpoint chunks on disk, and answers clients from each job's last complete
// checkpoint.
type store struct {
	log    nodes.Log
	last   uint64 // the index of the last record in log
	chunks []held
	jobs   []Checkpoint // the complete checkpoints, as the leader last reported them
	heard  bool         // the leader has reported them since this store started
	served map[string]*served
	others []nodes.ID

	checked uint64 // the value of last when the disk was last compared with memory
}

// held is a chunk with its checksum.
type held struct {
	Chunk
	sum uint64
}

// unseen is the number of held-out phrases on which a store computes a model's loss.
const unseen = 20

// served is a checkpoint's model, assembled for answering clients.
type served struct {
	step  int
	whole [model.Parts][]float64
	loss  float64 // computed at the first Weights request; 0 until then
}

// A record is one record on a store's disk. It holds either a chunk or the list of complete checkpoints.
type record struct {
	Chunk *Chunk       `cbor:"1,keyasint,omitempty"`
	Jobs  []Checkpoint `cbor:"2,keyasint,omitempty"`
}

// Start recovers the chunks from disk. It tolerates damage, because lost chunks can be fetched from the other stores.
func (s *store) Start(env nodes.Env) {
	s.log, s.served = env.Disk().Log("chunks"), map[string]*served{}
	for _, id := range PerRack(env.Topology(), 1) {
		if id != env.ID() {
			s.others = append(s.others, id)
		}
	}
	if err := s.read(); err != nil {
		env.Reached("training: a store lost chunks, and has them copied again")
	}
	s.compact() // rewrite the log without any damaged records
	s.checkDisk()
	env.Emit(s.found())
	s.serve()
}

// read loads the readable records from disk. It returns an error if the log is damaged.
func (s *store) read() error {
	snapshot, first, records, err := s.log.Read()
	s.last = first - 1 + uint64(len(records))
	for i, data := range append(records, snapshot) {
		inSnapshot := i == len(records)
		for len(data) > 0 {
			var r record
			rest, err := cbor.UnmarshalFirst(data, &r)
			if err != nil {
				panic("training: decode a checkpoint chunk from disk: " + err.Error()) // the disk layer verifies checksums
			}
			data = rest
			switch c := r.Chunk; {
			case c == nil:
				s.jobs = r.Jobs
			case !inSnapshot || s.find(c.Job, c.Step, c.Rank) == nil: // a record is newer than the snapshot
				s.put(*c)
			}
		}
	}
	return err
}

// put adds a chunk to memory, replacing any chunk of the same job, step and rank.
func (s *store) put(c Chunk) {
	s.chunks = slices.DeleteFunc(s.chunks, func(o held) bool { return o.Job == c.Job && o.Step == c.Step && o.Rank == c.Rank })
	s.chunks = append(s.chunks, held{c, sum(c.Data)})
}

func (s *store) find(job string, step, rank int) *held {
	for i := range s.chunks {
		if c := &s.chunks[i]; c.Job == job && c.Step == step && c.Rank == rank {
			return c
		}
	}
	return nil
}

// whole returns the step of the job's last complete checkpoint that this store knows of, or 0.
func (s *store) whole(job string) (step int) {
	for _, j := range s.jobs {
		if j.Job == job {
			step = j.Step
		}
	}
	return step
}

// Receive handles a message from another node.
func (s *store) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Chunk:
		s.keep(env, m.From, b)
	case Load:
		for _, rank := range b.Ranks {
			if c := s.find(b.Job, b.Step, rank); c != nil {
				env.Send(m.From, c.Chunk)
			}
		}
	case Wholes:
		s.told(env, b.Jobs)
	case Ping:
		env.Send(m.From, Ping{})
	}
}

// Wake does nothing, because a store sets no timers.
func (s *store) Wake(nodes.Env, string) {}

// keep writes a chunk to disk, syncs it and acknowledges it. It ignores the chunk if a later checkpoint is complete.
func (s *store) keep(env nodes.Env, from nodes.ID, b Chunk) {
	if s.whole(b.Job) > b.Step {
		return
	}
	added := sum(b.Data)
	if c := s.find(b.Job, b.Step, b.Rank); c == nil || c.sum != added {
		s.put(b)
		s.last = s.log.Append(marshal(record{Chunk: &b}))
		s.serve()
	}
	done := Stored{b.Job, b.Step, b.Rank, added}
	env.Disk().Sync()
	env.Emit(done)
	env.Send(from, done)
}

// told handles the leader's list of complete checkpoints. It deletes the chunks of earlier checkpoints, and requests
// missing chunks from the other stores.
func (s *store) told(env nodes.Env, jobs []Checkpoint) {
	s.heard = true
	news := false
	for _, j := range jobs {
		before := s.whole(j.Job)
		if before > j.Step {
			return // the message is outdated
		}
		news = news || before < j.Step
	}
	if news {
		s.lookAtDisk()
		s.jobs = jobs
		s.chunks = slices.DeleteFunc(s.chunks, func(c held) bool { return s.whole(c.Job) > c.Step })
		s.compact()
		s.serve()
	}
	for _, j := range jobs {
		if lacks := s.lacks(j); lacks != nil {
			env.Reached("training: a store got chunks from the others")
			for _, id := range s.others {
				env.Send(id, Load{j.Job, j.Step, lacks})
			}
		}
	}
}

// lacks returns the ranks whose chunks of a checkpoint are missing here, or have the wrong checksum.
func (s *store) lacks(j Checkpoint) (ranks []int) {
	for rank, want := range j.Sums {
		if c := s.find(j.Job, j.Step, rank); c == nil || c.sum != want {
			ranks = append(ranks, rank)
		}
	}
	return ranks
}

// compact replaces the log on disk with a snapshot of the current chunks and checkpoints.
func (s *store) compact() {
	data := marshal(record{Jobs: s.jobs})
	for i := range s.chunks {
		data = append(data, marshal(record{Chunk: &s.chunks[i].Chunk})...)
	}
	s.log.Snapshot(s.last, data)
}

func marshal(r record) []byte {
	data, err := cbor.Marshal(r)
	if err != nil {
		panic(err) // a record holds only plain values
	}
	return data
}

// serve assembles a model from each complete checkpoint whose chunks are all here. While chunks are missing, the store
// keeps answering from the job's previous model.
func (s *store) serve() {
	for _, j := range s.jobs {
		if now := s.served[j.Job]; now != nil && now.step == j.Step || len(s.lacks(j)) > 0 {
			continue
		}
		chunks := map[int]Chunk{}
		for rank := range j.Sums {
			chunks[rank] = s.find(j.Job, j.Step, rank).Chunk
		}
		kept, now := keptBy(chunks), &served{step: j.Step}
		for p := range now.whole {
			now.whole[p] = model.Part(p).Whole(kept)
		}
		s.served[j.Job] = now
	}
}

// ask answers a client's Next or Weights request.
func (s *store) ask(env nodes.Env, m nodes.Message) {
	job := ""
	switch b := m.Body.(type) {
	case Next:
		job = b.Job
	case Weights:
		job = b.Job
	}
	if number, _ := strconv.Atoi(strings.TrimPrefix(job, "j")); number < 1 || name(number) != job {
		env.Send(m.From, replicated.Refused{Why: NoJob})
		return
	}
	now := s.served[job]
	if now == nil {
		if s.heard && !slices.ContainsFunc(s.jobs, func(j Checkpoint) bool { return j.Job == job }) {
			env.Send(m.From, replicated.NotNow{Why: "there is no checkpoint of this job"})
		} else {
			env.Reached("training: a store left a client to the others") // the client times out and tries another store
		}
		return
	}
	if b, ok := m.Body.(Next); ok {
		env.Send(m.From, Letter{now.step, model.Next(now.whole, b.Text)})
		return
	}
	if now.loss == 0 {
		now.loss = model.Loss(now.whole, model.Unseen()[:unseen])
	}
	env.Send(m.From, Summed{now.step, Digest(now.whole), now.loss})
}

// Digest returns the checksum of all of a model's weights, in the form that clients get in Summed.
func Digest(whole [model.Parts][]float64) string {
	return fmt.Sprintf("%016x", model.Sum(slices.Concat(whole[:]...)))
}
