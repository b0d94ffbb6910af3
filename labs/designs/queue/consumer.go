package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

const (
	away     = 20 // turns that a member skips after it has left
	awayCalm = 6  // the same in the recovery phase, in which members leave more often

	// beyondEnd is an offset that no shard reaches. A long poll from there has to wait until its time is up.
	beyondEnd  = 1 << 40
	longPollMs = 200

	// usualPace is the time between two requests of a client at the default rate.
	usualPace = 150 * time.Millisecond
)

// joinEvery returns the number of a member's requests between two joins. A consumer's two members take turns, and each joins
// again within about two thirds of the session timeout.
func (w *workload) joinEvery() int { return min(5, int(w.SessionTimeout*2/3/(2*usualPace))-1) }

// A consumer is a client that is a member of both consumer groups of its region's keyspace.
type consumer struct {
	members  [2]*member
	turn     int
	asleep   int
	asks     int    // requests in the final phase since it last ran out of work
	idle     int    // final-phase turns since its region last made progress
	left     uint64 // records that its region had not committed at that time
	rejoined int    // members that have joined again since both ran out of work
	skipped  bool   // its last request is a join in place of a Describe; see describedRecently
	drained  bool
	after    string // the last name that it has read from the sink in the final phase
	counted  bool
	last     bool
}

// A member polls its assigned shards, delivers the records if it is in the sink group, and commits them.
type member struct {
	group, name string
	joined      bool
	generation  uint64
	shards      []q.Shard
	at          map[q.Shard]uint64 // the last offset that it has read
	turn, age   int
	joinEvery   int // see workload.joinEvery
	away        int
	deliver     []string           // names to deliver to the sink
	commit      *q.Commit          // to be sent after the delivery
	ended       map[q.Shard]uint64 // the generation in which it reached the end of a sealed shard
	late        *q.Commit          // a commit of an earlier offset, which simulates a delayed request
	detour      *detour
	cursors     []q.Cursor // its last assignment
	free        any        // its last request, if that was a free call
}

func (w *workload) newMember(c *labs.Client, group string, n uint64) *member {
	return &member{
		group: group, name: fmt.Sprintf("m%s-%d", c.ID[1:], n), joinEvery: w.joinEvery(),
		at: map[q.Shard]uint64{}, ended: map[q.Shard]uint64{},
	}
}

// next generates the next request before the final phase.
func (k *consumer) next(w *workload, c *labs.Client) any {
	if w.notStarted(c.Region) {
		return nil
	}
	if k.asleep > 0 { // it then resumes as if no time had passed
		k.asleep--
		return nil
	}
	if c.Rand.IntN(1500) == 0 {
		k.asleep = int((w.SessionTimeout + 3*time.Second) / usualPace)
	}
	calm := w.phase == history.Recovery && !w.foreign
	k.turn++
	m := k.members[k.turn%2]
	if body := m.stray(w, c); body != nil {
		return body
	}
	late := m.group == sinkGroup && c.Region == w.late
	if !late {
		if body := m.nextFree(w, c); body != nil {
			return body
		}
	}
	mayLeave := m.joined && !late // a late group only joins before it falls silent
	switch {
	case m.away > 0:
		m.away--
		return nil
	case late && w.absent():
		return nil
	case m.group == sinkGroup && w.stalled(c.Region): // it stays a member
		return q.Join{Home: c.Region, Group: m.group, Member: m.name}
	case mayLeave && c.Rand.IntN(1000) == 0:
		m.away, m.joined = away, false
		return q.Leave{Home: c.Region, Group: m.group, Member: m.name}
	case mayLeave && c.Contending() && c.Rand.IntN(20) == 0: // this and its next join race with the others' commits
		m.away, m.joined = c.Rand.IntN(awayCalm), false
		return q.Leave{Home: c.Region, Group: m.group, Member: m.name}
	case mayLeave && calm && c.Rand.IntN(100) == 0:
		m.away, m.joined = awayCalm, false
		return q.Leave{Home: c.Region, Group: m.group, Member: m.name}
	case m.joined && len(m.shards) > 0 && c.Rand.IntN(100) == 0: // seek
		s := m.shards[c.Rand.IntN(len(m.shards))]
		m.at[s] -= min(m.at[s], c.Rand.Uint64N(50))
	case m.joined && calm && len(m.shards) > 0 && m.age < m.joinEvery && c.Rand.IntN(15) == 0:
		if s := m.shards[c.Rand.IntN(len(m.shards))]; m.at[s] > 0 {
			m.age++
			idle := m.poll(c, s, longPollMs)
			idle.After = beyondEnd
			return idle
		}
	}
	if c.Rand.IntN(5) == 0 || calm && c.Rand.IntN(2) == 0 {
		return m.next(c, longPollMs)
	}
	return m.next(c, 0)
}

// stalled reports whether a region's sink group is deliberately not reading now. Its unread records must be kept, however old.
func (w *workload) stalled(region string) bool {
	return region == w.stalls && w.phase == history.Safety && w.now < w.stallEnd()
}

// stallEnd returns the time at which a stalled group reads again.
func (b *bounds) stallEnd() time.Duration { return b.Retention + 4*b.ClockStep }

// next returns the member's next request. A poll waits up to waitMs for records.
func (m *member) next(c *labs.Client, waitMs int) any {
	m.age++
	switch {
	case !m.joined || m.age > m.joinEvery:
		return m.join(c)
	case len(m.deliver) > 0:
		return q.Deliver{Home: c.Region, Names: m.deliver}
	case m.commit != nil:
		return *m.commit
	case m.late != nil && m.late.Generation == m.generation && c.Rand.IntN(10) == 0:
		return *m.late
	case len(m.shards) == 0:
		m.age = m.joinEvery
		return nil
	}
	m.turn++
	return m.poll(c, m.shards[m.turn%len(m.shards)], waitMs)
}

func (m *member) join(c *labs.Client) q.Join {
	m.age = 0
	return q.Join{Home: c.Region, Group: m.group, Member: m.name}
}

func (m *member) poll(c *labs.Client, s q.Shard, waitMs int) q.Poll {
	return q.Poll{Home: c.Region, Group: m.group, Member: m.name, Generation: m.generation, Shard: s, After: m.at[s], Max: pollMax, WaitMs: waitMs}
}

// done records the outcome of a consumer's request.
func (k *consumer) done(w *workload, c *labs.Client, op *history.Op) {
	switch in := op.In.(type) {
	case q.Join:
		k.member(in.Group, in.Member).assigned(op)
		if op.Outcome == history.OK {
			w.joined[consumerGroup{in.Home, in.Group}] = true
		}
	case q.Poll:
		if m := k.member(in.Group, in.Member); !m.endsFree(op) {
			m.polled(in, op)
		}
	case q.Deliver:
		for _, m := range k.members {
			if op.Outcome == history.OK && slices.Equal(m.deliver, in.Names) {
				m.deliver = nil
			}
		}
	case q.Commit:
		m := k.member(in.Group, in.Member)
		if !m.endsFree(op) {
			m.committed(in, op)
		}
		if w.foreign {
			m.late = nil
		}
	case q.Effects:
		if out, ok := op.Out.(q.Effected); ok && op.Outcome == history.OK {
			if n := len(out.Names); n > 0 {
				k.after = out.Names[n-1]
			}
			// An external node need not set More, so its list ends only with a page that makes no progress.
			k.counted = !out.More && (!w.foreign || k.after == in.After)
		}
	}
	if op.Out == nil && op.Phase != history.Final && c.Rand.IntN(5) == 0 { // it crashes and loses its state
		k.members = [2]*member{w.newMember(c, plainGroup, c.Number), w.newMember(c, sinkGroup, c.Number)}
	}
}

// member returns the member that sent a request, or a throwaway one if that member was lost in a crash.
func (k *consumer) member(group, name string) *member {
	for _, m := range k.members {
		if m.group == group && m.name == name {
			return m
		}
	}
	return &member{at: map[q.Shard]uint64{}, ended: map[q.Shard]uint64{}}
}

func (m *member) assigned(op *history.Op) {
	out, ok := op.Out.(q.Assigned)
	if !ok {
		return
	}
	same := m.joined && regime(out.Generation) == regime(m.generation)
	m.joined, m.generation, m.shards = true, out.Generation, nil
	m.cursors = out.Shards
	at := map[q.Shard]uint64{}
	for _, cursor := range out.Shards {
		m.shards = append(m.shards, cursor.Shard)
		at[cursor.Shard] = cursor.Seq
		if mine, had := m.at[cursor.Shard]; had && same {
			at[cursor.Shard] = mine
		}
	}
	m.at = at
	if m.commit != nil {
		if _, mine := at[m.commit.Shard]; !mine || !same {
			m.commit, m.deliver = nil, nil
		} else {
			m.commit.Generation = m.generation
		}
	}
}

func (m *member) polled(in q.Poll, op *history.Op) {
	switch out := op.Out.(type) {
	case q.Records:
		if n := len(out.Records); n > 0 {
			m.at[in.Shard] = out.Records[n-1].Seq
			m.commit = &q.Commit{Home: in.Home, Group: m.group, Member: m.name, Generation: m.generation, Shard: in.Shard, Seq: m.at[in.Shard]}
			if out.Sealed && m.at[in.Shard] == out.End {
				m.detour = &detour{parent: in.Shard, generation: in.Generation}
			}
			if m.group == sinkGroup {
				m.deliver = nil
				for _, r := range out.Records {
					m.deliver = append(m.deliver, name(r.Producer, r.Number))
				}
			}
		} else if out.Sealed && in.After >= out.End && in.After != beyondEnd { // the shard is finished
			m.commit = &q.Commit{Home: in.Home, Group: m.group, Member: m.name, Generation: m.generation, Shard: in.Shard, Seq: out.End}
			m.age, m.ended[in.Shard] = m.joinEvery, in.Generation
		}
	case q.Gone:
		m.at[in.Shard] = out.First - min(out.First, 1)
	case q.Refused:
		m.joined = false
	}
}

func (m *member) committed(in q.Commit, op *history.Op) {
	switch op.Out.(type) {
	case q.Committed:
		if m.late != nil && in == *m.late {
			m.late = nil
			return
		}
		m.commit, m.late = nil, &in
		m.late.Seq -= min(in.Seq, 3)
	case q.Refused:
		m.joined, m.commit, m.deliver = false, nil, nil
	}
}
