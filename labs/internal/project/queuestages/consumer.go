package queuestages

import (
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project/queuestages/msg"
)

const (
	heartbeat  = time.Second
	hang       = 4 * time.Second // longer than the recommended session timeout
	finalJoins = 9               // one per heartbeat, to outlast sessionMost
)

// A consumer is a member of a consumer group. It joins, polls and commits. Sometimes it hangs, leaves or crashes.
type consumer struct {
	w      *workload
	group  string
	client int
	lives  int // how often it has left or crashed; each life has its own member name

	assigned  msg.Assigned   // the generation is 0 if it must join
	position  map[string]int // by shard: the last record that it has polled
	processed string         // a shard with polled records to commit, or ""
	joined    time.Duration
	wakes     time.Duration

	committing bool // a commit of polled records is in progress
	absent     bool // it has left, and waits for the moment to join; see contend

	joinsLeft int   // in the final phase; -1 before it
	closing   []any // the remaining final requests after those joins
	rejoined  bool  // it has joined the empty group
}

func newConsumer(w *workload, group string, client int) *consumer {
	return &consumer{w: w, group: group, client: client, position: map[string]int{}, joinsLeft: -1}
}

func (m *consumer) name() string { return fmt.Sprintf("m%d-%d", m.client, m.lives) }

func (m *consumer) next(c *labs.Client) (labs.Request, bool) {
	request := m.request
	if c.Contending() {
		request = m.contend
	}
	body := request(c)
	return atHome(c, body), body != nil
}

// request returns the next request, or nil if the consumer is idle.
func (m *consumer) request(c *labs.Client) any {
	r, now := c.Rand, m.w.now
	switch {
	case now < m.wakes:
		return nil
	case m.assigned.Generation == 0 || now >= m.joined+heartbeat:
		return m.join()
	case percent(r, 1): // it hangs, and then continues with its old assignment
		m.wakes, m.joined = now+hang, now+hang
		return nil
	case percent(r, 1): // it crashes
		m.restart()
		return nil
	case percent(r, 2):
		return m.leave()
	case percent(r, 4): // it may not own this shard
		shard := pick(r, m.w.shards)
		if percent(r, 50) {
			return m.poll(shard, 1)
		}
		return m.commit(shard, m.position[shard])
	case m.processed != "":
		return m.commitProcessed()
	case len(m.assigned.Shards) == 0:
		return nil
	}
	shard := pick(r, m.assigned.Shards).Shard
	if percent(r, 10) { // a late commit, which must not move the cursor back
		return m.commit(shard, m.position[shard]/2)
	}
	return m.poll(shard, readMax(r, 8))
}

func (m *consumer) join() msg.Join { return msg.Join{Group: m.group, Member: m.name()} }

func (m *consumer) poll(shard string, most int) msg.Poll {
	return msg.Poll{Group: m.group, Member: m.name(), Generation: m.assigned.Generation, Shard: shard, After: m.position[shard], Max: most}
}

func (m *consumer) commit(shard string, seq int) msg.Commit {
	return msg.Commit{Group: m.group, Member: m.name(), Generation: m.assigned.Generation, Shard: shard, Seq: seq}
}

func (m *consumer) commitProcessed() msg.Commit {
	shard := m.processed
	m.processed, m.committing = "", true
	return m.commit(shard, m.position[shard])
}

func (m *consumer) leave() msg.Leave {
	leave := msg.Leave{Group: m.group, Member: m.name()}
	m.restart()
	return leave
}

func (m *consumer) restart() {
	m.lives++
	m.assigned = msg.Assigned{}
}

// final returns the consumer's next request in the final phase. One consumer of each group joins once and then stops
// sending, while the others keep joining. Guarantee G4 (rebalances) checks the replies.
func (m *consumer) final(c *labs.Client) (labs.Request, bool) {
	if len(m.closing) > 0 {
		return atHome(c, m.closing[0]), true
	}
	if m.joinsLeft < 0 {
		if m.joinsLeft = finalJoins; !m.w.silenced[m.group] {
			m.joinsLeft, m.w.silenced[m.group] = 1, true
		}
	}
	r := atHome(c, m.join())
	if m.joinsLeft > 1 {
		r.Rest = heartbeat
	}
	return r, m.joinsLeft > 0
}

// finalDone advances to the next final request, after one was served.
//
// The last consumer of a group to finish its joins sends the requests that the load seldom or never has. It sends a leave
// for each consumer, including the silent one, which is no longer a member. It then joins the empty group under its old
// name, and polls and commits in its old and its new generation. Some rare requests follow, and a join that shows
// their effect.
func (m *consumer) finalDone(r *rand.Rand, op *history.Op) {
	assigned, _ := op.Out.(msg.Assigned)
	if len(m.closing) > 0 {
		m.closing = m.closing[1:]
		if _, joins := op.In.(msg.Join); joins && !m.rejoined && !isVisit(op) {
			m.rejoined = true
			shard := m.w.shards[0]
			m.position[shard] = 0 // behind the cursor
			m.closing = append(m.closing, m.poll(shard, 1), m.commit(shard, 0))
			m.assigned = assigned
			m.closing = append(m.closing, m.poll(shard, 1), m.commit(shard, 0))
			m.closing = append(m.closing, m.rareRequest(r), m.rareRequest(r), m.join())
		}
		return
	}
	m.assigned = assigned
	m.joinsLeft--
	if m.joinsLeft > 0 || m.anyPeer(func(peer *consumer) bool { return peer.joinsLeft != 0 }) {
		return
	}
	if m.group == consumerGroups()[0] {
		m.closing = m.w.visitors.final()
	}
	for _, peer := range m.w.members[m.group] {
		m.closing = append(m.closing, msg.Leave(peer.join()))
	}
	m.closing = append(m.closing, m.join())
}

// rareRequest returns a request of the only member of a group, usually with one field that must get it refused. A poll
// may start beyond the end, and a commit covers records that the consumer has not polled.
func (m *consumer) rareRequest(r *rand.Rand) any {
	shard := m.w.shards[0] // the producers have added their final records to it
	c := claim{membership{m.group, m.name(), m.assigned.Generation}, shard}
	switch r.IntN(6) {
	case 0:
		c.generation = 0
	case 1:
		c.generation += pick(r, []int{1, 1000})
	case 2:
		c.member = "stranger"
	case 3:
		c.group, c.generation = fmt.Sprint("unknown-", r.IntN(1000)), r.IntN(2)
		if percent(r, 33) {
			return msg.Leave{Group: c.group, Member: c.member}
		}
	}
	if percent(r, 50) {
		return msg.Commit{Group: c.group, Member: c.member, Generation: c.generation, Shard: shard, Seq: m.w.ends[shard]}
	}
	after := pick(r, []int{m.w.sent[shard] + 1, farBeyondEnd})
	return msg.Poll{Group: c.group, Member: c.member, Generation: c.generation, Shard: shard, After: after, Max: readMax(r, 8)}
}

func (m *consumer) done(c *labs.Client, op *history.Op) {
	if op.Phase == history.Final {
		if served(op) {
			m.finalDone(c.Rand, op)
		}
		return
	}
	m.committing = false
	if isRefusal(op.Out) {
		m.assigned = msg.Assigned{}
	}
	if op.Outcome != history.OK {
		return
	}
	switch in := op.In.(type) {
	case msg.Join:
		m.absent = false
		out := op.Out.(msg.Assigned)
		if out.Generation != m.assigned.Generation {
			m.processed = ""
			for _, cursor := range out.Shards {
				m.position[cursor.Shard] = max(cursor.Seq, 0)
			}
		}
		m.assigned, m.joined = out, op.Return
	case msg.Poll:
		if out := op.Out.(msg.Records); len(out.Records) > 0 {
			m.position[in.Shard], m.processed = lastRead(asRead(in), out), in.Shard
		}
	}
}
