package cdn

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// roundsMost is the maximum number of attempts to collect the parts of one body. An edge starts a new attempt whenever
// the parts have different versions.
const roundsMost = 4

const waitMillisMax = 3_600_000 // longer than any fetch, and far from overflowing a time.Duration

// A job is a user's [Get] that an edge is serving.
type job struct {
	Get
	client nodes.ID
	timer  string // name of the timer that fires when the user gives up; "" if Wait is not set
	over   bool

	from, to int // the requested bytes; to is exclusive
	round    int
	asked    int           // number of parts requested in this round
	parts    map[int]*Part // the parts received in this round, by number; all have the same version
	source   string        // the farthest tier that supplied a part: "edge", "cluster" or "core"
}

func (j *job) want(part int) Want { return Want{j.Name, j.Lang, j.User, part} }

// get handles a user's [Get]. An edge without a lease replies with a stale copy if it can. Otherwise it gathers the
// parts of the body, and may prefetch the object that the user is likely to request next.
func (c *cache) get(env nodes.Env, client nodes.ID, b Get) {
	j := &job{Get: b, client: client, to: MostSize}
	if len(b.Range) > 0 {
		if len(b.Range) != 2 || b.Range[0] < 0 || b.Range[1] < b.Range[0] {
			env.Send(client, replicated.Refused{Why: "a range is the first byte and the last one"})
			return
		}
		j.from, j.to = min(b.Range[0], MostSize-1), min(b.Range[1], MostSize-1)+1
		if b.Range[0] >= MostSize {
			j.to = j.from
		}
	}
	if c.bug == cachesPrivate {
		c.rush[b.Name]++
	}
	if !c.leased(env) && c.mayStale(env) && c.fromStale(env, j) {
		return
	}
	if b.Wait > 0 {
		c.next++
		j.timer = "leaves " + strconv.FormatUint(c.next, 10)
		c.leaving[j.timer] = j
		env.After(time.Duration(min(b.Wait, waitMillisMax))*time.Millisecond, j.timer)
	}
	c.watch(j)
	c.begin(env, j)
	c.foresee(env, j)
}

// begin starts a round of gathering the parts of a body. It requests only the first part of the requested range, whose
// header gives the size of the body. After roundsMost rounds, it replies NotNow instead.
func (c *cache) begin(env nodes.Env, j *job) {
	j.round++
	j.parts, j.source, j.asked = map[int]*Part{}, "edge", 1
	if j.round > roundsMost {
		c.end(env, j, replicated.NotNow{Why: "the object changes too often"})
		return
	}
	c.gather(env, j, j.from/PartSize)
}

func (c *cache) gather(env nodes.Env, j *job, part int) {
	round := j.round
	c.part(env, waiter{Want: j.want(part), job: j, then: func(env nodes.Env, p *Part, stored bool) {
		if j.over || j.round != round {
			return
		}
		if p != nil && !stored && j.source != "core" {
			j.source = p.From
		}
		c.take(env, j, p)
	}})
}

// take adds a part to j, and replies to the user once the requested range is complete. After the first part, take
// requests the remaining parts. If two parts have different versions, it starts a new round. p is nil if the fetch
// failed, which ends j.
func (c *cache) take(env nodes.Env, j *job, p *Part) {
	switch {
	case p == nil && c.lost() && c.avoid[c.clusters[0]] > c.reports:
		// Neither the origin nor the region's own regional cache replies, so this edge is probably isolated. Without a
		// reply, the user tries the other edge.
		env.Reached("cdn: an edge that is cut off left its users to the other one")
		c.end(env, j, nil)
		return
	case p == nil:
		c.end(env, j, replicated.NotNow{Why: "no cluster has it, and the core does not answer"})
		return
	case p.Version == 0:
		c.end(env, j, replicated.Refused{Why: "there is no such object"})
		return
	}
	for _, other := range j.parts {
		if other.Version != p.Version {
			env.Reached("cdn: an object changed while its parts were gathered")
			c.begin(env, j)
			return
		}
	}
	j.parts[p.Number] = p
	first, last := j.from/PartSize, (min(j.to, max(p.Size, j.from+1))-1)/PartSize
	if len(j.parts) == last-first+1 {
		c.end(env, j, c.object(j, true))
		return
	}
	if j.asked == 1 {
		j.asked = last - first + 1
		round := j.round
		for n := first + 1; n <= last && j.round == round && !j.over; n++ {
			c.gather(env, j, n)
		}
	}
}

// object assembles the reply from the parts of j. The reply has the lowest log position among the parts.
func (c *cache) object(j *job, fresh bool) Object {
	first := j.parts[j.from/PartSize]
	o := Object{Version: first.Version, Etag: etag(first), Fresh: fresh, From: j.source, Position: first.Position}
	var body strings.Builder
	for n := j.from / PartSize; j.parts[n] != nil; n++ {
		p := j.parts[n]
		o.Position = min(o.Position, p.Position)
		from, to := max(0, j.from-n*PartSize), min(len(p.Body), j.to-n*PartSize)
		if from < to {
			body.WriteString(p.Body[from:to])
		}
		if c.bug == shortRange && j.source == "edge" {
			break
		}
	}
	o.Body = body.String()
	return o
}

// fromStale replies to j with stored parts, marked as stale, and reports whether it did. It fails if a part is missing,
// or if the parts have different versions.
func (c *cache) fromStale(env nodes.Env, j *job) bool {
	j.parts, j.source = map[int]*Part{}, "edge"
	for n, last := j.from/PartSize, j.from/PartSize; n <= last; n++ {
		p := c.store.get(c.key(j.want(n), c.header(j.Name)))
		if p == nil {
			return false
		}
		// An edge may fetch a part of a new version before it learns of the change that drops the old parts.
		if previous := j.parts[n-1]; previous != nil && previous.Version != p.Version {
			return false
		}
		j.parts[n] = p
		last = (min(j.to, max(p.Size, j.from+1)) - 1) / PartSize
	}
	env.Reached("cdn: a stale copy was served")
	c.end(env, j, c.object(j, c.bug == staleUnmarked))
	return true
}

// end finishes the job j and sends the given answer to the user. If the answer is nil, end sends no reply, so that the
// user times out and tries the other edge.
func (c *cache) end(env nodes.Env, j *job, answer any) {
	if j.over {
		return
	}
	c.checkAnswer(j, answer)
	j.over = true
	if j.timer != "" {
		delete(c.leaving, j.timer)
		env.After(never, j.timer)
	}
	if answer != nil {
		env.Send(j.client, answer)
	}
}

// leaves handles the expiry of a get's own timeout, and replies NotNow to the user. The fetches for that get continue,
// because other users may be waiting for the same parts.
func (c *cache) leaves(env nodes.Env, timer string) {
	j := c.leaving[timer]
	if j == nil {
		return
	}
	env.Reached("cdn: a user left before the answer")
	c.end(env, j, replicated.NotNow{Why: "it takes longer than its user waits"})
	for _, f := range slices.Clone(c.fetches) {
		if c.bug == firstFails && f.waiters[0].job == j {
			c.arrived(env, f, nil)
		}
	}
}
