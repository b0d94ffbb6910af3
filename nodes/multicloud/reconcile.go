package multicloud

import (
	"fmt"
	"maps"
	"time"

	"faultlab/nodes"
)

const (
	listEvery = 1 * second
	badAfter  = 3 * second // without an answer an interface is silent
	lostAfter = 3 * second // without a machine that asks for work, so is the cloud
	sureAfter = 5 * second // after which two lists that say the same are believed
	backOff   = second / 2

	// Of the seconds that leaders count:
	blindFor  = 5  // for which a call is made again though no list may show yet what it made
	goneAfter = 15 // after which no call to create can arrive any more
)

// The lab derives its bounds from these constants, so that its checks follow a change of the timers.
const (
	// SilentAfter is the time without a reply after which a provider's interface counts as silent.
	SilentAfter = badAfter * controlTick
	// LostAfter is the time without a request for work after which a cloud with a silent interface counts as lost.
	LostAfter = lostAfter * controlTick
	// GoneAfter is the longest time that a create call may take to reach its provider.
	GoneAfter = goneAfter * time.Second
	// FullFor is how long a cloud gets no new instance after its quota was exhausted.
	FullFor = fullFor * time.Second
)

// A tender is what the leader alone knows of the providers. Whoever takes the lead begins anew, and so waits rather too long.
type tender struct {
	sights  map[string]*sight
	looks   map[Key]*look
	strange map[string]int // instances that nobody wants, by cloud and name: since when
	began   int            // the tick from which it counts seconds
}

// A sight is how a provider looks.
type sight struct {
	listing  bool
	listed   int // when a list was last asked for
	second   int // the one that leaders had counted to by then
	answered int // when it was last heard
	heard    uint64
	worked   int // when its machines last asked for work
	telling  bool
}

// A look is how an instance looks that may be there.
type look struct {
	tries int
	tried int // when it was last tried
	lacks int // lists since then that lack it
	first int // when the first of them was made
	busy  bool
	from  int // when it may be tried again
}

func newTender(s *state, now int) *tender {
	t := &tender{sights: map[string]*sight{}, looks: map[Key]*look{}, strange: map[string]int{}, began: now}
	for i, name := range Clouds {
		known := &s.Clouds[i]
		v := &sight{answered: now, heard: known.Heard, worked: now}
		if known.Bad { // it is until it answers, whoever leads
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

// tend does what is due.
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

// hasToken reports whether the first create call is so recent that the provider recognizes a repetition. The log counts
// no seconds while there is no leader, so the clock must agree.
func (x *Made) hasToken(seconds int, now time.Time) bool {
	return seconds-x.Asked < blindFor && now.Sub(time.Unix(x.AskedAt, 0)).Abs() < tokenFor-GoneAfter
}

// watch asks a provider for its list, and reports how the cloud seems to be.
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

// create has an instance made. That a call is to be made is in the log before it is: so everybody knows what may be alive.
func (c *control) create(env nodes.Env, r *Resource, x Made, l *look) {
	k, at := Key{r.Number, x.Generation}, env.Now()
	o := order{tag: k.String(), token: k.String(), kind: r.Kind, size: x.Size, again: x.Tries > 0}
	l.busy, l.from = true, c.ticks
	again := func() { l.busy, l.from = false, c.ticks+backOff }
	send := func(env nodes.Env, entered bool) {
		// Who was frozen meanwhile leaves it, since others may count on it that no call is made any more.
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
		}).asked = nil // the log has each call that may create something
	}
	if c.bug == recordsWhenRunning {
		o.token = fmt.Sprint(o.token, " by ", env.ID())
		send(env, true)
		return
	}
	c.enter(env, Try{k, x.Tries, at.Unix()}, send)
}
