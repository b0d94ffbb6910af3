package graph

import (
	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A shelf holds the checkpoints that this node has stored for the shards of its region. For each shard, it keeps only the
// checkpoints of the latest job that saved any.
type shelf struct {
	kept map[string]*saves // by shard
}

type saves struct {
	job  int
	last uint64         // the number of the last record on disk
	data map[int][]byte // by step
}

func logOf(shard string) string { return "saved by " + shard }

// read loads the checkpoints from disk.
func (s *shelf) read(env nodes.Env) {
	s.kept = map[string]*saves{}
	for _, shard := range Shards {
		s.kept[shard] = readSaves(env.Disk().Log(logOf(shard)))
	}
}

func readSaves(log nodes.Log) *saves {
	_, first, records, _ := log.Read() // a damaged record counts as never written; another node may have a copy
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

// keep writes a shard's checkpoint to disk, and acknowledges it after the sync. A checkpoint of a newer job replaces
// those of the previous job, and one of an older job is ignored.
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

// saved returns a shard's checkpoint from the start of a step. ok is false if this node does not have it.
func (s *shelf) saved(shard string, job, step int) (data []byte, ok bool) {
	if x := s.kept[shard]; x != nil && x.job == job {
		data, ok = x.data[step]
	}
	return data, ok
}
