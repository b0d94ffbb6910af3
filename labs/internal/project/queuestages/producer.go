package queuestages

import (
	"fmt"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/queuestages/msg"
	"faultlab/nodes"
)

// A producer sends records, retries them, and reads shards.
type producer struct {
	w          *workload
	name       string
	sends      []msg.Send     // all that it has numbered
	unanswered *msg.Send      // the last send, if it failed or timed out
	delayed    *msg.Send      // a send that is held back until a later one is acknowledged
	position   map[string]int // by shard

	audit []any // the remaining final requests
}

func newProducer(w *workload, n int) *producer {
	return &producer{w: w, name: fmt.Sprint("p", n), position: map[string]int{}}
}

func (p *producer) next(c *labs.Client) (labs.Request, bool) {
	c = c.Contender()
	r := c.Rand
	retry := func(send msg.Send) (labs.Request, bool) {
		members := p.w.cluster.Named(p.w.groupOf(c)).Members
		return labs.Request{Body: send, To: []nodes.ID{pick(r, members)}}, true
	}
	unanswered := p.unanswered
	p.unanswered = nil
	switch {
	case unanswered != nil && percent(r, 50):
		return retry(*unanswered)
	case percent(r, 35):
		return atHome(c, p.read(c)), true
	case len(p.sends) > 0 && percent(r, 15):
		return retry(pick(r, p.sends))
	case p.delayed != nil && percent(r, 50):
		send := *p.delayed
		p.delayed = nil
		return atHome(c, send), true
	}
	shard := p.shard(c)
	if p.delayed == nil && percent(r, 8) {
		p.delayed = new(p.number(c, shard))
	}
	return atHome(c, p.number(c, shard)), true
}

// shard picks the shard of a new record. It is usually one that the client's region serves.
func (p *producer) shard(c *labs.Client) string {
	group := p.w.groupOf(c)
	remote := 10
	if o := p.w.operator; o != nil && o.requested && o.home != group {
		remote = 60
	}
	if len(p.w.cluster) > 1 && percent(c.Rand, remote) {
		group = otherGroup(group)
	}
	return pick(c.Rand, p.w.keyspace(group))
}

// number creates and records a send request with the producer's next sequence number.
func (p *producer) number(c *labs.Client, shard string) msg.Send {
	value := p.w.long.or(shortValue(c.Rand))
	send := msg.Send{Shard: shard, Producer: p.name, Number: len(p.sends) + 1, Value: value}
	p.sends = append(p.sends, send)
	p.w.sent[shard]++
	p.w.latest[p.w.groupOf(c)] = send
	return send
}

// read usually continues where the last read of a shard ended. Some reads start earlier, or beyond the end.
func (p *producer) read(c *labs.Client) msg.Read {
	shard := pick(c.Rand, p.w.shards)
	after := p.position[shard]
	if percent(c.Rand, 25) {
		after = c.Rand.IntN(p.w.sent[shard] + 3)
	}
	return msg.Read{Shard: shard, After: after, Max: readMax(c.Rand, 12)}
}

// final makes one producer at each node read every shard from the start, and then send the rare requests.
func (p *producer) final(c *labs.Client) (labs.Request, bool) {
	if node := project.Home(c); !p.w.audited[node] {
		p.w.audited[node] = true
		for _, shard := range p.w.shards {
			p.audit = append(p.audit, msg.Read{Shard: shard, Max: pick(c.Rand, []int{100, largestMax})})
		}
		if p.w.operator != nil {
			p.audit = append(p.audit, p.w.operator.routine(c, p.w.groupOf(c)))
		}
		p.audit = append(p.audit, p.rareRequests(c)...)
	}
	if len(p.audit) == 0 {
		return labs.Request{}, false
	}
	return atHome(c, p.audit[0]), true
}

// rareRequests returns a read beyond the end, a new send, an overtaken send and a retry. With two regions, the new send
// must be forwarded, and the original of the retry may have gone to the other region. Under load, each case is so rare
// that a node could fail it and still serve the share that R1 requires.
func (p *producer) rareRequests(c *labs.Client) []any {
	shard := p.w.shards[0]
	if len(p.w.cluster) > 1 {
		shard = p.w.keyspace(otherGroup(p.w.groupOf(c)))[0]
	}
	overtaken := p.number(c, shard)
	overtaking := p.number(c, shard)
	retry := p.sends[0]
	if remote, exists := p.w.latest[otherGroup(p.w.groupOf(c))]; exists && percent(c.Rand, 50) {
		retry = remote
	}
	beyond := msg.Read{Shard: shard, After: pick(c.Rand, []int{p.w.sent[shard] + 1, farBeyondEnd}), Max: 1}
	return []any{beyond, overtaking, overtaken, retry}
}

func (p *producer) done(_ *labs.Client, op *history.Op) {
	if !served(op) {
		if send, ok := op.In.(msg.Send); ok {
			p.unanswered = &send
		}
		return
	}
	if read, ok := op.In.(msg.Read); ok {
		out := withoutEpoch(op.Out).(msg.Records)
		read.After = lastRead(read, out)
		p.position[read.Shard] = read.After
		if op.Phase == history.Final && read.After < min(out.End, p.w.sent[read.Shard]+1) {
			p.audit[0] = read
			return
		}
	}
	if op.Phase == history.Final {
		p.audit = p.audit[1:]
	}
}
