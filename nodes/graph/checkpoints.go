package graph

import (
	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A shelf has what the shards of a region have saved, as far as this node was told: all of the last job that each was saved for.
type shelf struct {
	kept map[string]*saves // by shard
}

type saves struct {
	job  int
	last uint64         // record on disk
	data map[int][]byte // by step
}

func logOf(shard string) string { return "saved by " + shard }

// read takes in what is on disk.
func (s *shelf) read(env nodes.Env) {
	s.kept = map[string]*saves{}
	for _, shard := range Shards {
		s.kept[shard] = readSaves(env.Disk().Log(logOf(shard)))
	}
}

func readSaves(log nodes.Log) *saves {
	_, first, records, _ := log.Read() // what is damaged is as good as never written: another node has it
	x := &saves{last: first - 1, data: map[int][]byte{}}
	for i, r := range records {
		var b Keep
		pack.Read(r, b.pack)
		x.put(b, first+uint64(i))
	}
	return x
}

func (b *Keep) pack(p *pack.Pack) {
	job, step, data := int64(b.Job), int64(b.Step), string(b.Data)
	p.Signed(&job)
	p.Signed(&step)
	p.Text(&data)
	b.Job, b.Step, b.Data = int(job), int(step), []byte(data)
}

func (x *saves) put(b Keep, record uint64) {
	if b.Job != x.job {
		x.job = b.Job
		clear(x.data)
	}
	x.data[b.Step], x.last = b.Data, record
}

// keep writes what a shard has saved, and says so once it is on disk.
func (s *shelf) keep(env nodes.Env, from nodes.ID, b Keep) {
	x, log := s.kept[b.Of], env.Disk().Log(logOf(b.Of))
	if b.Job < x.job {
		return
	}
	if b.Job > x.job {
		x.checkDisk(log)
		log.Snapshot(x.last, []byte{})
	}
	x.put(b, log.Append(pack.Write(len(b.Data)+20, b.pack)))
	env.Disk().Sync()
	env.Send(from, Kept{b.Of, b.Job, b.Step, env.ID()})
}

// saved returns what a shard has saved before a step.
func (s *shelf) saved(shard string, job, step int) (data []byte, ok bool) {
	if x := s.kept[shard]; x != nil && x.job == job {
		data, ok = x.data[step]
	}
	return data, ok
}
