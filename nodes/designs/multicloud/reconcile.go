package multicloud

import (
	"fmt"
	"maps"
	"time"

	"faultlab/nodes"
)

const (
	listEvery = 1 * second
	badAfter  = 3 * second // ticks without a reply after which a provider's API counts as down
	lostAfter = 3 * second // ticks without a Work request after which a cloud whose API is down counts as lost
	sureAfter = 5 * second // ticks between two listings that must agree before an instance is dead or unwanted
	backOff   = second / 2

	// These two constants are in the seconds that leaders count in the log (state.Seconds).
	blindFor  = 5  // for this long after the first create call, a retry does not wait for listings
	goneAfter = 15 // a create call is assumed to reach the provider within this time, or never
)

// The lab derives its bounds from these constants, so that its checks follow a change of the timers.
const (
	// SilentAfter is the time without a reply after which a provider's API counts as down.
	SilentAfter = badAfter * controlTick
	// LostAfter is the time without a request for work after which a cloud whose API is down counts as lost.
	LostAfter = lostAfter * controlTick
	// GoneAfter is the time within which a create call is assumed to reach its provider, if it arrives at all.
	GoneAfter = goneAfter * time.Second
	// FullFor is how long a cloud gets no new instance after its quota was exhausted.
	FullFor = fullFor * time.Second
)

// A tender holds the leader's unreplicated observations of the providers. A new leader starts with no observations, and
// so restarts all timeouts. A leader change can therefore delay a timeout, but cannot make it expire early.
type tender struct {
	sights  map[string]*sight
	looks   map[Key]*look
	strange map[string]int // by cloud and name, the tick at which an unrecorded instance was first listed
	began   int            // the tick at which the current second started
}

// A sight holds the leader's observations of one provider.
type sight struct {
	listing  bool
	listed   int // the tick at which the last listing was requested
	second   int // state.Seconds at that tick
	answered int // the tick of the last reply to a listing
	settles  int // the tick from which listings show the create calls that the provider held while it was silent
	heard    uint64
	worked   int // the tick at which the cloud's machines last requested work
	telling  bool
}

// A look holds the leader's observations of one generation, whose instance may exist.
type look struct {
	tries int
	tried int // the tick at which this leader learned of the last create call
	lacks int // the number of consecutive listings since then that lack the instance
	first int // the tick at which the first of those listings was requested
	busy  bool
	from  int // the earliest tick for the next create call
}

func newTender(s *state, now int) *tender {
	t := &tender{sights: map[string]*sight{}, looks: map[Key]*look{}, strange: map[string]int{}, began: now}
	for i, name := range Clouds {
		known := &s.Clouds[i]
		v := &sight{answered: now, heard: known.Heard, worked: now}
		if known.Bad { // across leader changes, the API counts as down until it replies
			v.answered -= badAfter + 1
		}
		if known.Lost {
			v.worked -= lostAfter + 1
		}
		t.sights[name] = v
	}
	return t
}

func (t *tender) look(k Key, x *Made, now int) *look {
	l := t.looks[k]
	if l == nil {
		l = &look{tries: x.Tries, tried: now}
		t.looks[k] = l
	}
	if x.Tries != l.tries {
		l.tries, l.tried, l.lacks = x.Tries, now, 0
	}
	return l
}

// tend does the leader's work of one tick. It proposes a Second entry once per second, monitors the providers, and makes
// the create calls that are due.
func (c *control) tend(env nodes.Env, s *state) {
	if c.ticks-c.began == second {
		c.began = c.ticks
		c.enter(env, Second{s.Seconds}, func(nodes.Env, bool) {})
	}
	for i, name := range Clouds {
		c.watch(env, name, &s.Clouds[i], s.Seconds)
	}
	maps.DeleteFunc(c.looks, func(k Key, _ *look) bool { return s.made(k) == nil })
	for i := range s.Resources {
		r := &s.Resources[i]
		for j := range r.Made {
			x := &r.Made[j]
			if x.Name != "" || x.Leaving {
				continue
			}
			l := c.look(Key{r.Number, x.Generation}, x, c.ticks)
			hasToken := x.hasToken(s.Seconds, env.Now())
			if !l.busy && c.ticks >= l.from && (x.Tries == 0 || hasToken || l.lacks >= 2) {
				c.create(env, r, *x, l)
			}
		}
	}
}

// hasToken reports whether the provider would still deduplicate a retry of the first create call. It checks the age of
// that call on two clocks: the replicated clock (the first argument) and the node's clock (the second argument). The
// replicated clock alone is not enough, because it stops while there is no leader.
func (x *Made) hasToken(seconds int, now time.Time) bool {
	return seconds-x.Asked < blindFor && now.Sub(time.Unix(x.AskedAt, 0)).Abs() < tokenFor-GoneAfter
}

// watch requests a listing of a provider's instances if a listing is due. It proposes a Report entry when the
// provider's API goes down or recovers, and when it detects that the whole cloud has failed.
func (c *control) watch(env nodes.Env, name string, known *Cloud, seconds int) {
	v, now := c.sights[name], c.ticks
	if known.Heard != v.heard {
		v.heard, v.worked = known.Heard, now
	}
	if !v.listing && now-v.listed >= listEvery {
		c.list(env, name, v, seconds)
	}
	r := Report{Cloud: name, Heard: v.heard, Bad: now-v.answered > badAfter}
	r.Lost = r.Bad && (now-v.worked > lostAfter || c.bug == interfaceIsCloud)
	if !v.telling && (r.Bad != known.Bad || r.Lost && !known.Lost) {
		v.telling = true
		c.enter(env, r, func(nodes.Env, bool) { v.telling = false })
	}
}

// create calls a provider to create the instance of generation x. It first records the call in the Raft log. Every
// later leader then knows that the instance may be alive.
func (c *control) create(env nodes.Env, r *Resource, x Made, l *look) {
	k, at := Key{r.Number, x.Generation}, env.Now()
	o := order{tag: k.String(), token: k.String(), kind: r.Kind, size: x.Size, again: x.Tries > 0}
	l.busy, l.from = true, c.ticks
	again := func() { l.busy, l.from = false, c.ticks+backOff }
	send := func(env nodes.Env, entered bool) {
		// A node that was paused since it proposed the entry must not make the call. Another leader may already assume
		// that no more calls can arrive.
		if !entered || env.Now().Sub(at).Abs() > time.Second {
			again()
			return
		}
		c.checkCreate(k, x)
		c.call(env, x.Cloud, c.adapter(x.Cloud).create(o), func(env nodes.Env, s said) {
			done := func(nodes.Env, bool) { again() }
			switch {
			case s.name != "" && c.bug == recordsWhenRunning:
			case s.name != "":
				c.enter(env, Learn{Cloud: x.Cloud, Named: []Named{{k, s.name}}}, done)
			case s.err == errFull:
				env.Reached("multicloud: a provider had no quota left")
				c.enter(env, Refuse{k}, done)
			default:
				again()
			}
		}).asked = nil // never resend the call: each create call needs its own log entry
	}
	if c.bug == recordsWhenRunning {
		o.token = fmt.Sprint(o.token, " by ", env.ID())
		send(env, true)
		return
	}
	c.enter(env, Try{k, x.Tries, at.Unix()}, send)
}
