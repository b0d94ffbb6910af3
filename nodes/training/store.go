package training

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/training/model"
)

// A store has chunks on disk, and answers from the last whole checkpoint of each job.
type store struct {
	log    nodes.Log
	last   uint64 // record
	chunks []held
	jobs   []Checkpoint // as the leader told last
	heard  bool         // it did since this store started
	served map[string]*served
	others []nodes.ID

	checked uint64 // the last record when the disk was compared with memory
}

// held is a chunk with what it adds up to.
type held struct {
	Chunk
	sum uint64
}

// unseen is how many of the phrases that no step has a store tries a model on.
const unseen = 20

// served is a model that clients are answered from.
type served struct {
	step  int
	whole [model.Parts][]float64
	loss  float64 // 0: nobody has asked
}

// A record is what a store writes: one of both.
type record struct {
	Chunk *Chunk       `cbor:"1,keyasint,omitempty"`
	Jobs  []Checkpoint `cbor:"2,keyasint,omitempty"`
}

// Start reads what is on disk. What is damaged there the other stores have too.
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
	s.compact() // so that what is damaged is gone
	s.checkDisk()
	env.Emit(s.found())
	s.serve()
}

// read takes in what is on disk. An error says that something is damaged.
func (s *store) read() error {
	snapshot, first, records, err := s.log.Read()
	s.last = first - 1 + uint64(len(records))
	for _, data := range append(records, snapshot) { // in any order: there is one record of each
		for len(data) > 0 {
			var r record
			rest, err := cbor.UnmarshalFirst(data, &r)
			if err != nil {
				panic("training: decode a checkpoint chunk from disk: " + err.Error()) // checksummed below us
			}
			if data = rest; r.Chunk != nil {
				s.put(*r.Chunk)
			} else {
				s.jobs = r.Jobs
			}
		}
	}
	return err
}

// put holds a chunk in the place of another copy of it.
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

// whole is the step of a job's last whole checkpoint, as far as this store was told; 0: it has none.
func (s *store) whole(job string) (step int) {
	for _, j := range s.jobs {
		if j.Job == job {
			step = j.Step
		}
	}
	return step
}

// Receive handles a message of another node.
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
	}
}

// Wake has no timers.
func (s *store) Wake(nodes.Env, string) {}

// keep writes a chunk to disk, unless there is a later checkpoint, and then says so.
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

// told hears which checkpoints are whole. Earlier ones can go, and what this store lacks it gets from the others.
func (s *store) told(env nodes.Env, jobs []Checkpoint) {
	s.heard = true
	news := false
	for _, j := range jobs {
		before := s.whole(j.Job)
		if before > j.Step {
			return // it comes late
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

// lacks are the ranks whose chunks of a checkpoint are not here as they should be.
func (s *store) lacks(j Checkpoint) (ranks []int) {
	for rank, want := range j.Sums {
		if c := s.find(j.Job, j.Step, rank); c == nil || c.sum != want {
			ranks = append(ranks, rank)
		}
	}
	return ranks
}

// compact writes anew what the disk is to hold.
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
		panic(err) // plain values
	}
	return data
}

// serve makes models of whole checkpoints. Until it has all of a new one, a store answers from the one before.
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

// ask answers a client.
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
			env.Reached("training: a store left a client to the others") // which hears nothing, and asks them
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

// Digest is what all weights add up to, as clients are told.
func Digest(whole [model.Parts][]float64) string {
	return fmt.Sprintf("%016x", model.Sum(slices.Concat(whole[:]...)))
}
