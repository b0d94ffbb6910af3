package analytics

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cloudflare/circl/vdaf/prio3/histogram"

	"faultlab/nodes"
)

// A job is one node's work in a pair: it verifies the reports of a metric in a window, and sums its shares of the valid
// ones.
type job struct {
	Pair
	prio   *histogram.Histogram
	as     uint8 // this node's aggregator index in Prio3: 0 or 1
	mine   []preparation
	shown  [][]byte // the encoded preparation shares of mine, which are sent to the other node
	share  []byte   // this node's share of the sum; nil until the other node's Prepared arrives
	people int
	asked  []Verify // requests that arrived while share was nil
}

// A task identifies a job.
type task struct {
	metric         string
	window, number int
}

func (p Pair) task() task { return task{p.Metric, p.Window, p.Number} }

// verificationKey returns the Prio3 verification key of a pair of nodes. The key is derived from the region's secret,
// which is fixed before the region accepts any report. A node therefore cannot choose a key that would make its peer
// leak a particular report.
func (s *region) verificationKey(pair int) []byte {
	checkSecret("a region's secret", 32, s.Secret)
	return keyed(s.Secret, fmt.Sprint("verification key ", pair))
}

// job returns this node's job for the pair p, and creates it if necessary. It returns nil if p is not the metric's
// current pair in this node's replica, or if this node lacks a key for the reports.
func (x *node) job(env nodes.Env, p Pair) *job {
	if j := x.jobs[p.task()]; j != nil {
		return j
	}
	s := x.state()
	if s == nil {
		return nil
	}
	m := s.metric(p.Window, p.Metric)
	if m == nil || m.Pair == nil || m.Pair.Number != p.Number {
		return nil
	}
	j := &job{Pair: *m.Pair, prio: newPrio()}
	seats := m.Reports[0].To
	me, other := slices.Index(seats, env.ID()), slices.Index(seats, j.other(env.ID()))
	var pair int
	pair, j.as = pairOf(me, other)
	key := s.verificationKey(pair)
	for _, r := range m.Reports {
		shares, fits := r.open(me, x.keys)
		if !fits {
			return nil // this node has lost the key, but the region's log does not record that yet
		}
		for i := range len(r.Public) / len(pairs) {
			if slices.Contains(r.Skip, i) {
				continue
			}
			var ready preparation
			if at := 2*i + order(me, pair); at < len(shares) {
				ready = prepare(j.prio, key, r.nonce(i, pair), j.as, r.Public[i*len(pairs)+pair], shares[at])
			}
			j.mine, j.shown = append(j.mine, ready), append(j.shown, ready.show())
		}
	}
	maps.DeleteFunc(x.jobs, func(_ task, old *job) bool { return s.metric(old.Window, old.Metric) == nil })
	x.jobs[p.task()] = j
	x.checkJob(s, m, j)
	return j
}

func (p Pair) other(id nodes.ID) nodes.ID {
	if p.Nodes[0] == id {
		return p.Nodes[1]
	}
	return p.Nodes[0]
}

// verify handles the leader's request for this node's share of a sum. If that share is ready, verify sends it to the
// leader. Otherwise verify queues the request, and sends this node's preparation shares to the other node of the pair.
// If the job cannot be created, verify ignores the request, and the leader retries.
func (x *node) verify(env nodes.Env, b Verify) {
	j := x.job(env, b.Pair)
	switch {
	case j == nil:
	case j.share == nil:
		j.asked = append(j.asked, b)
		env.Send(j.other(env.ID()), Prepared{Pair: b.Pair, Shares: j.shown})
	default:
		x.tell(env, j, b)
	}
}

// prepared handles the preparation shares of the other node in the pair. It replies with this node's preparation
// shares, unless b is itself a reply. If the job has no sum yet, prepared sums the valid reports and answers the
// waiting [Verify] requests.
func (x *node) prepared(env nodes.Env, from nodes.ID, b Prepared) {
	j := x.job(env, b.Pair)
	if j == nil {
		return
	}
	if !b.Again {
		env.Send(from, Prepared{Pair: b.Pair, Shares: j.shown, Again: true})
	}
	if j.share != nil {
		return
	}
	sum := j.prio.AggregateInit()
	for i, mine := range j.mine {
		if out := mine.finish(j.prio, j.as, b.Shares[i]); out != nil {
			j.prio.AggregateUpdate(&sum, out)
			j.people++
		}
	}
	if j.people < len(j.mine) {
		env.Reached("analytics: a report was not valid")
	}
	data, err := sum.MarshalBinary()
	must(err)
	j.share, j.mine = data, make([]preparation, len(j.mine))
	for _, v := range j.asked {
		x.tell(env, j, v)
	}
}

// tell sends this node's share of the sum to the leader, with this node's noise added. The noise is the same for each
// retry of a query.
func (x *node) tell(env nodes.Env, j *job, b Verify) {
	noise := newSource(x.bug, x.keys[0].seed, b.Question).counts(make([]int, Buckets), b.Epsilon)
	x.n.Tell(env, b.Region, Added{
		Region: b.Region, Question: b.Question, Number: b.Number, Node: env.ID(), Share: vector(j.share, noise), People: j.people, Reports: len(j.mine),
	})
}

// show returns the encoded preparation share for the other node of the pair, or nil if the report is already known to
// be invalid.
func (p preparation) show() []byte {
	if p.share == nil {
		return nil
	}
	data, err := p.share.MarshalBinary()
	must(err)
	return data
}

// order returns the index, 0 or 1, of a node's share for the given pair. Each node belongs to two pairs, and so holds
// two shares of each report. The parameter me is the node's position in its region.
func order(me, pair int) (place int) {
	for p := range pair {
		if slices.Contains(pairs[p][:], me) {
			place++
		}
	}
	return place
}
