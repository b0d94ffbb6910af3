package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A command is an operation in a group's log, encoded as one byte for its kind followed by its fields. Each kind has its own
// type, declared next to its apply method. To add one, add a constant and a line in kinds. A log entry holds one or more
// commands.
type command interface {
	kind() kind
	pack(*pack.Pack)
	apply(env nodes.Env, m *machine) (answer any) // the answer goes to the requester
}

type kind byte

const (
	putKind            kind = iota + 1 // sends
	claimKind                          // a consumer group reads a shard under a generation
	commitKind                         // a consumer group has processed a shard up to an offset
	openKind                           // a consumer group has finished all parents of a shard
	sealKind                           // a shard ends, and names its children
	firstAdoptKind                     // adoptKind of earlier releases, without an archive or fingerprints
	handedKind                         // another group has adopted a child
	startMergeKind                     // a shard becomes the left parent of a merge
	cancelMergeKind                    // that merge is cancelled
	formerAgeKind                      // ageKind of earlier releases, which archives fewer producers
	snapshotKind                       // every member takes a snapshot
	formerTakeoverKind                 // takeoverKind in the encoding of earlier releases
	formerLearntKind                   // learntKind of earlier releases, which rebuilds all producers
	copiedKind                         // data pulled from another region
	freezeKind                         // pause sends, and report where shards end
	putBackKind                        // append the records of a tail
	formerRepairKind                   // repairKind of earlier releases, which ignores pins
	enlistKind                         // set a consumer group's members and readable shards
	deliverKind                        // deliver names to the sink
	flipKind                           // corrupt a mirror
	agreeKind                          // the checksum of a majority's state
	secondAdoptKind                    // adoptKind of earlier releases, without fingerprints
	trimSinkKind                       // all other regions have a sink's oldest names
	takeoverKind                       // promote a region for a keyspace; only in the directory group D
	surveyKind                         // report where mirrors end, and pin those offsets
	revokeKind                         // cancel the surveys of an abandoned promotion
	adoptKind                          // start a shard whose parent is in another group
	adoptPartKind                      // a part of a large adopt command
	expireKind                         // drop more records than one ageKind may
	secondLearntKind                   // learntKind of earlier releases, which seals more shards again
	repairKind                         // truncate mirrors to their correct prefix; only of earlier releases
	settingsKind                       // the leader's values of the knobs that affect the state
	reserveKind                        // a consumer group has joined, so shards keep their records
	releaseKind                        // that group has left without reading; only of earlier releases
	rewriteKind                        // replace the corrupt records of mirrors
	removalKind                        // retention no longer waits for a region; only in the directory group D
	ageKind                            // advance the clock and drop old data
	learntKind                         // a promotion takes effect in this group
	kindLimit
)

var kinds = [...]func() command{
	putKind:         func() command { return new(put) },
	claimKind:       func() command { return new(claim) },
	commitKind:      func() command { return new(commit) },
	openKind:        func() command { return new(open) },
	sealKind:        func() command { return new(seal) },
	adoptKind:       func() command { return new(adopt) },
	firstAdoptKind:  func() command { return &adopt{former: firstAdoptKind} },
	secondAdoptKind: func() command { return &adopt{former: secondAdoptKind} },
	trimSinkKind:    func() command { return new(trimSink) },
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
	surveyKind:      func() command { return new(survey) },
	revokeKind:      func() command { return new(revoke) },
	adoptPartKind:   func() command { return new(adoptPart) },
	expireKind:      func() command { return new(expire) },
	settingsKind:    func() command { return new(settings) },
	reserveKind:     func() command { return new(reserve) },
	releaseKind:     func() command { return new(release) },
	rewriteKind:     func() command { return new(rewrite) },
	removalKind:     func() command { return new(removal) },

	formerTakeoverKind: func() command { return &takeover{former: true} },
	formerRepairKind:   func() command { return &repair{former: formerRepairKind} },
	formerAgeKind:      func() command { return &age{former: true} },
	formerLearntKind:   func() command { return &learnt{former: formerLearntKind} },
	secondLearntKind:   func() command { return &learnt{former: secondLearntKind} },
}

// commands is the codec of the log.
type commands struct{}

// Encode implements replicated.Codec. Consecutive sends are encoded as one command.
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
	read := pack.Share
	if len(entry) > 0 && kind(entry[0]) == adoptKind { // it is large, and the names of its shards are never forgotten
		read = pack.Copy
	}
	read(entry, func(p *pack.Pack) {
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

// commandOf converts a request to a command, wrapping the requests of package replicated.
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

// theirs is embedded in the commands that package replicated applies.
type theirs struct{}

func (theirs) apply(nodes.Env, *machine) any {
	panic("queue: this command must not be applied to the state machine")
}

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
	if len(data) <= maxBatchBytes { // checking a larger handover would stall the node
		checkCommand([]any{c}, data)
	}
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

// detached returns a deep copy of a value. A decoded value would keep its whole log entry in memory.
func detached[T any](v T, each func(*T, *pack.Pack)) (c T) {
	pack.Share(pack.Bytes(func(p *pack.Pack) { each(&v, p) }), func(p *pack.Pack) { each(&c, p) })
	return c
}

// packMark packs an unused number, which is part of the stored encoding of several commands.
func packMark(p *pack.Pack) {
	var none uint64
	p.Number(&none)
}
