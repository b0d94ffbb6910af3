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
	// Lease is how long a cache serves its copies as fresh after it last asked the core what has changed.
	Lease = 2 * time.Second
	// Stale is how long an edge serves them after that, and says that they may be old.
	Stale = 10 * time.Second

	never time.Duration = -1 // for a timer that is cancelled
)

// A follower knows what has changed, and for how long that is all there is to know. A lease ends by its timer or by the date,
// whichever is first: a pause hides from the one, and a jump of the clock from the other.
type follower struct {
	position uint64            // up to which it knows all changes
	changed  map[string]Change // the last one of each object
	caught   bool              // it has asked in this life: before that, nothing on disk is shown

	asks    int       // how often it has asked
	granted int       // the last time that was answered
	over    int       // the last time of which the timer has fired
	until   time.Time // when the lease ends by the date
	stale   bool      // the lease has ended, not long ago
}

// follow asks the core what has changed.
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

// learn drops all copies of what has changed, and tells the leader so.
func (c *cache) learn(env nodes.Env, b Changes) {
	if b.Since > c.position || b.Position <= c.position {
		return // something is missing in between, or nothing is new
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

// grant lets copies be served as fresh, for a time from when the core was asked.
func (c *cache) grant(env nodes.Env, n int, asked time.Time) {
	if n > c.over && n > c.granted || c.bug == leaseByDate {
		c.granted, c.until, c.caught, c.stale = n, asked.Add(Lease), true, false
		env.After(never, "stale")
	}
}

// leased says whether copies may be served as fresh.
func (c *cache) leased(env nodes.Env) bool {
	return c.caught && (c.granted > c.over || c.bug == leaseByDate) && env.Now().Before(c.until)
}

// lost says that the core has not answered for as long as a lease, whatever the date is.
func (c *cache) lost() bool { return c.caught && c.granted <= c.over }

// mayStale says whether copies may be served that are marked as stale.
func (c *cache) mayStale(env nodes.Env) bool {
	return c.caught && (c.stale || c.granted > c.over) && env.Now().Before(c.until.Add(Stale))
}

// ended hears the timer of one time that the core was asked.
func (c *cache) ended(env nodes.Env, timer string) {
	c.over, _ = strconv.Atoi(strings.TrimPrefix(timer, "lease "))
	if c.over == c.granted {
		env.Reached("cdn: a lease ended")
		c.stale = true
		env.After(Stale, "stale")
	}
}
