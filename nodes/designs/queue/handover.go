package queue

import (
	"bytes"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file hands a child over to another group. The adopt command grows with the number of producers, so a large one
// travels in parts, one at a time. The receiving group logs each part, and applies the command with the last one. A new
// leader of either group continues where the receiver's log ends, unless the command has changed.

// handOver asks other groups to adopt the children of shards that were sealed here.
func (l *leader) handOver(env nodes.Env) {
	if l == nil {
		return
	}
	maps.DeleteFunc(l.sending, func(h *handover, _ *adoptPart) bool { return !slices.Contains(l.m.handovers, h) })
	for _, h := range l.m.handovers {
		about := "adopt " + h.Child.Shard.String()
		if !l.due(about) {
			continue
		}
		l.errand(env, about, h.Child.Number, l.nextPart(h), func(env nodes.Env, l *leader, answer any) {
			switch a := answer.(type) {
			case Done:
				l.offer(env, &handed{h.Child.Shard, h.From})
			case partsLogged:
				if part := l.sending[h]; part != nil {
					part.Offset = a.Bytes
				}
				delete(l.errands, about)
				l.handOver(env)
			}
		})
	}
}

// fewParts is the number of parts beyond which a handover ignores a low transfer-bytes, because sends wait for it.
const fewParts = 4

// nextPart returns the next request of a handover.
func (l *leader) nextPart(h *handover) any {
	if l.sending[h] == nil {
		c := l.m.adoption(h.birth, l.m.shards[h.From])
		entry := c.encode()
		if len(entry) <= l.m.tuning.transferBytes {
			return Adopt{h.Child.Shard, entry}
		}
		l.sending[h] = &adoptPart{
			Birth: h.birth, From: h.From, Generation: c.Generation,
			Sum: pack.Hash(string(entry)), Size: uint64(len(entry)), Data: entry,
		}
	}
	part := *l.sending[h]
	size := max(l.m.tuning.transferBytes, min(len(part.Data)/fewParts+1, int(limits.Transfer.Default)))
	part.Data = part.Data[part.Offset:min(part.Offset+uint64(size), part.Size)]
	return part
}

// encode is like the function encode, but allocates a large buffer once. Growing it takes longer than filling it.
func (c *adopt) encode() []byte {
	size := c.Archive.bytes
	for _, p := range c.Producers {
		size += p.share.bytes
	}
	if size <= 2*maxBatchBytes {
		return encode(c)
	}
	entry := bytes.NewBuffer(make([]byte, 0, size+size/4))
	pack.Stream(entry, func(p *pack.Pack) { packCommand(c, p) })
	return entry.Bytes()
}

// adopt proposes the shard that another group hands over.
func (l *leader) adopt(env nodes.Env, a replicated.Asker, b Adopt) {
	if l.m.adopted(b.Child) {
		l.group.Answer(env, a, Done{})
		return
	}
	l.group.Propose(env, a, decode(b.Entry).(*adopt))
	env.Reached("queue: a shard was handed over")
}

func (m *machine) adopted(child Shard) bool { return m.shards[child] != nil && m.bug != adoptAgain }

// An adoptPart holds the bytes of an encoded adopt command from Offset on. The reply is partsLogged or that of Adopt.
type adoptPart struct {
	Birth      birth  `json:"birth"`
	From       Shard  `json:"from"`
	Generation uint64 `json:"generation"`
	Sum        uint64 `json:"sum,string"` // of the whole command
	Size       uint64 `json:"size"`
	Offset     uint64 `json:"offset"`
	Data       []byte `json:"data"`
}

// partsLogged reports how much of an adopt command a group has.
type partsLogged struct {
	Bytes uint64 `json:"bytes"`
}

func (*adoptPart) kind() kind { return adoptPartKind }

func (c *adoptPart) pack(p *pack.Pack) {
	c.Birth.pack(p)
	c.From.pack(p)
	p.Number(&c.Generation)
	p.Sum(&c.Sum)
	p.Number(&c.Size)
	p.Number(&c.Offset)
	pack.Count(p, &c.Data)
	p.Octets(c.Data)
}

// adoptPart proposes a part, if the group needs it.
func (l *leader) adoptPart(env nodes.Env, a replicated.Asker, c *adoptPart) {
	if answer := l.m.declines(c); answer != nil {
		l.group.Answer(env, a, answer)
		return
	}
	l.group.Propose(env, a, c)
}

// declines returns the reply to a part of a child that has started or cannot start yet, and nil for any other part.
func (m *machine) declines(c *adoptPart) any {
	child := c.Birth.Child
	blocks := func(p Location) bool { return p.Shard != c.From && !m.shards[p.Shard].mergesInto(child) }
	switch {
	case m.adopted(child.Shard):
		return Done{}
	case m.regime(c.From.Home()).Generation != c.Generation || slices.ContainsFunc(c.Birth.Parents, blocks):
		return NotYet{Why: "the child cannot start yet"}
	}
	return nil
}

func (c *adoptPart) apply(env nodes.Env, m *machine) any {
	if answer := m.declines(c); answer != nil {
		return answer
	}
	sameChild := func(part *adoptPart) bool { return part.Birth.Child == c.Birth.Child }
	var parts [][]byte
	var logged uint64
	for _, part := range m.arriving {
		if sameChild(part) && part.Sum == c.Sum {
			parts = append(parts, part.Data)
			logged += uint64(len(part.Data))
		}
	}
	if c.Offset != logged {
		return partsLogged{logged}
	}
	logged += uint64(len(c.Data))
	if c.Offset == 0 || logged == c.Size {
		m.arriving = slices.DeleteFunc(m.arriving, sameChild)
	}
	if logged < c.Size {
		m.arriving = append(m.arriving, c)
		return partsLogged{logged}
	}
	env.Reached("queue: a shard was handed over")
	env.Reached("queue: a shard was handed over in several parts")
	return m.Do(env, commands{}.Decode(slices.Concat(append(parts, c.Data)...))[0])
}

func (c *adoptPart) digest() uint64 { return c.Sum ^ c.Offset }
