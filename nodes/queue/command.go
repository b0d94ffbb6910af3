package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A command is what a group's log can say: a byte for its kind, and its fields. Each kind is a type of its own, beside what it
// does to the machine; a new one is a constant and a line in kinds. An entry of the log is one command or several.
type command interface {
	kind() kind
	pack(*pack.Pack)
	apply(env nodes.Env, m *machine) (answer any) // to whoever asked for it
}

type kind byte

const (
	putKind         kind = iota + 1 // sends
	claimKind                       // a group reads a shard under a generation
	commitKind                      // a group has dealt with a shard up to a place
	openKind                        // a group has dealt with all parents of a shard
	sealKind                        // a shard ends, with children
	adoptKind                       // a shard whose parents are elsewhere begins
	handedKind                      // another group has adopted
	startMergeKind                  // a shard is to be the left part of a merge
	cancelMergeKind                 // and is not after all
	ageKind                         // time passes, and what is old is dropped
	snapshotKind                    // every member is to take a snapshot
	takeoverKind                    // a region is to serve a keyspace; of the group D
	learntKind                      // a promotion comes into force
	copiedKind                      // what was pulled from another region
	freezeKind                      // where shards end
	putBackKind                     // records of a tail
	repairKind                      // copies are cut back to where they are right
	enlistKind                      // members of a consumer group, and what they may read
	deliverKind                     // names that are to take effect
	flipKind                        // a copy is made to differ
	agreeKind                       // what a majority's state adds up to
)

var kinds = [...]func() command{
	putKind:         func() command { return new(put) },
	claimKind:       func() command { return new(claim) },
	commitKind:      func() command { return new(commit) },
	openKind:        func() command { return new(open) },
	sealKind:        func() command { return new(seal) },
	adoptKind:       func() command { return new(adopt) },
	handedKind:      func() command { return new(handed) },
	startMergeKind:  func() command { return new(startMerge) },
	cancelMergeKind: func() command { return new(cancelMerge) },
	ageKind:         func() command { return new(age) },
	snapshotKind:    func() command { return new(snapshot) },
	takeoverKind:    func() command { return new(takeover) },
	learntKind:      func() command { return new(learnt) },
	copiedKind:      func() command { return new(copied) },
	freezeKind:      func() command { return new(freeze) },
	putBackKind:     func() command { return new(putBack) },
	repairKind:      func() command { return new(repair) },
	enlistKind:      func() command { return new(enlist) },
	deliverKind:     func() command { return new(deliver) },
	flipKind:        func() command { return new(flip) },
	agreeKind:       func() command { return new(agree) },
}

// commands write entries of the log.
type commands struct{}

// Encode implements replicated.Codec. Sends that follow one another are one command.
func (commands) Encode(requests []any) []byte {
	entry := pack.Bytes(func(p *pack.Pack) {
		for i := 0; i < len(requests); {
			sends := uint64(0)
			for ; i < len(requests) && isPut(requests[i]); i++ {
				sends++
			}
			if sends == 0 {
				packCommand(commandOf(requests[i]), p)
				i++
				continue
			}
			k := byte(putKind)
			p.Octet(&k)
			p.Number(&sends)
			for _, r := range requests[i-int(sends) : i] {
				r.(*put).pack(p)
			}
		}
	})
	checkCommand(requests, entry)
	return entry
}

func isPut(request any) bool {
	_, is := request.(*put)
	return is
}

// Decode implements replicated.Codec.
func (commands) Decode(entry []byte) (requests []any) {
	pack.Share(entry, func(p *pack.Pack) {
		for p.Left() {
			var k byte
			p.Octet(&k)
			if kind(k) == putKind {
				var sends []put
				pack.List(p, &sends, (*put).pack)
				requests = slices.Grow(requests, len(sends))
				for i := range sends {
					requests = append(requests, &sends[i])
				}
				continue
			}
			c := kinds[k]()
			c.pack(p)
			requests = append(requests, requestOf(c))
		}
	})
	return requests
}

// commandOf is a request as the log has it: some are of package replicated.
func commandOf(request any) command {
	switch r := request.(type) {
	case replicated.Agreed:
		return &agree{Agreed: r}
	case replicated.Snapshot:
		return &snapshot{}
	}
	return request.(command)
}

func requestOf(c command) any {
	switch c := c.(type) {
	case *agree:
		return c.Agreed
	case *snapshot:
		return replicated.Snapshot{}
	}
	return c
}

// theirs is the part of commands that package replicated does.
type theirs struct{}

func (theirs) apply(nodes.Env, *machine) any { panic("queue: this is not for the machine") }

// A snapshot is a replicated.Snapshot.
type snapshot struct{ theirs }

func (*snapshot) kind() kind      { return snapshotKind }
func (*snapshot) pack(*pack.Pack) {}

// An agree is a replicated.Agreed.
type agree struct {
	theirs
	replicated.Agreed
}

func (*agree) kind() kind { return agreeKind }

func (c *agree) pack(p *pack.Pack) {
	p.Number(&c.Index)
	p.Sum(&c.Sum)
}

func packCommand(c command, p *pack.Pack) {
	k := byte(c.kind())
	p.Octet(&k)
	c.pack(p)
}

// encode writes one command, and decode reads it.
func encode(c command) []byte {
	data := pack.Bytes(func(p *pack.Pack) { packCommand(c, p) })
	checkCommand([]any{c}, data)
	return data
}

func decode(data []byte) (c command) {
	pack.Share(data, func(p *pack.Pack) {
		var k byte
		p.Octet(&k)
		c = kinds[k]()
		c.pack(p)
	})
	return c
}

// packMark is what stands where the first release wrote by which number its leader knew who waited for a command.
func packMark(p *pack.Pack) {
	var none uint64
	p.Number(&none)
}
