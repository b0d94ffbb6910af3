package cdn

import (
	"strconv"
	"strings"
	"time"

	"faultlab/nodes"
)

const (
	// FollowEvery is the interval at which a cache renews its lease and fetches the changes.
	FollowEvery = 500 * time.Millisecond
	// Lease is how long a cache may serve its copies as fresh, counted from when it sent its last successful poll to
	// the origin.
	Lease = 2 * time.Second
	// Stale is how long an edge may still serve its copies, marked as stale, after its lease has expired.
	Stale = 10 * time.Second

	never time.Duration = -1 // the duration that cancels a timer
)

// A follower holds a cache's knowledge of the origin's changes, and the cache's lease. The lease expires by its timer
// or by the wall clock, whichever comes first. Both are needed, because a pause stops the timer, and a clock jump can
// set the wall clock back.
type follower struct {
	position uint64            // the cache knows all changes up to this position
	changed  map[string]Change // the last known change of each object
	caught   bool              // a poll has succeeded since the start; until then, no stored part is served

	asks    int       // number of polls sent; a poll is identified by this number
	granted int       // the latest poll that was answered in time
	over    int       // the latest poll whose lease timer has fired
	until   time.Time // the wall-clock time at which the lease expires
	stale   bool      // the lease timer fired less than Stale ago
}

// follow polls the origin for changes and for a new lease. The lease timer starts when the poll is sent.
func (c *cache) follow(env nodes.Env) {
	c.asks++
	n, asked := c.asks, env.Now()
	env.After(Lease, "lease "+strconv.Itoa(n))
	c.n.Ask(env, Core, Follow{Cache: env.ID(), Since: c.position}, func(env nodes.Env, answer any) {
		if b, ok := answer.(Changes); ok {
			c.learn(env, b)
			c.grant(env, n, asked)
		}
	})
}

// learn drops the stored parts that the changes in b have outdated, and confirms the new position to the leader.
func (c *cache) learn(env nodes.Env, b Changes) {
	if b.Since > c.position || b.Position <= c.position {
		return // b would leave a gap, or contains nothing new
	}
	news := map[string]uint64{}
	for _, x := range b.Objects {
		if news[x.Name] = x.Position; x.Position > c.changed[x.Name].Position {
			c.changed[x.Name] = x
		}
	}
	c.position = b.Position
	c.store.drop(func(p *Part) bool { return news[p.Name] > p.Position })
	c.checkParts()
	c.n.Tell(env, Core, Dropped{env.ID(), c.position})
}

// grant renews the lease after the reply to poll number n. The parameter asked is the time at which the poll was sent.
// grant ignores the reply if that poll's timer has already fired, or if a later poll was answered.
func (c *cache) grant(env nodes.Env, n int, asked time.Time) {
	if n > c.over && n > c.granted || c.bug == leaseByDate {
		c.granted, c.until, c.caught, c.stale = n, asked.Add(Lease), true, false
		env.After(never, "stale")
	}
}

// leased reports whether this cache holds a lease, and so may serve its copies as fresh.
func (c *cache) leased(env nodes.Env) bool {
	return c.caught && (c.granted > c.over || c.bug == leaseByDate) && env.Now().Before(c.until)
}

// lost reports whether this cache has lost contact with the origin: the timer of its last lease has fired. The wall
// clock is ignored.
func (c *cache) lost() bool { return c.caught && c.granted <= c.over }

// mayStale reports whether this cache may serve its copies marked as stale. The cache may do so for the duration
// [Stale] after its lease expires. That period is measured both by a timer and by the wall clock, and ends as soon as
// either shows that it is over.
func (c *cache) mayStale(env nodes.Env) bool {
	return c.caught && (c.stale || c.granted > c.over) && env.Now().Before(c.until.Add(Stale))
}

// ended handles the expiry of the lease timer that one poll started. If that poll granted the current lease, the cache
// enters the period in which it may serve only stale copies.
func (c *cache) ended(env nodes.Env, timer string) {
	c.over, _ = strconv.Atoi(strings.TrimPrefix(timer, "lease "))
	if c.over == c.granted {
		env.Reached("cdn: a lease ended")
		c.stale = true
		env.After(Stale, "stale")
	}
}
