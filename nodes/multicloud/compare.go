package multicloud

import (
	"slices"
	"strings"

	"faultlab/nodes"
)

// list asks a provider for all that it has, and compares that with what the log says.
func (c *control) list(env nodes.Env, cloud string, v *sight, seconds int) {
	v.listing, v.listed, v.second = true, c.ticks, seconds
	t := c.tender
	c.call(env, cloud, c.adapter(cloud).list(), func(env nodes.Env, s said) {
		v.listing = false
		if s.err != errSilent {
			v.answered = c.ticks
		}
		if state := c.state(); s.err == "" && c.tender == t && state != nil {
			c.compare(env, state, cloud, s.items, v)
		}
	})
}

// compare enters what a list shows, and has deleted what is not wanted.
func (c *control) compare(env nodes.Env, s *state, cloud string, items []Instance, v *sight) {
	learn := Learn{Cloud: cloud}
	there := map[Key]bool{}
	strange := map[string]int{}
	for _, item := range items {
		k := KeyOf(item.Tag)
		x := s.made(k)
		if x == nil || x.Name != "" && x.Name != item.Name {
			id := cloud + " " + item.Name
			since, known := c.strange[id]
			if !known {
				since = v.listed
			}
			strange[id] = since
			if v.listed-since >= sureAfter {
				c.sweep(env, cloud, k, item.Name)
			}
			continue
		}
		there[k] = true
		ready := item.Ready && !x.Ready && !x.Leaving
		if x.Name == "" && (ready || c.bug != recordsWhenRunning) {
			learn.Named = append(learn.Named, Named{k, item.Name})
		}
		if ready {
			learn.Ready = append(learn.Ready, k)
		}
		if x.Leaving && !(x.Left && c.bug == oldRunsOn) {
			c.remove(env, cloud, k, item.Name)
		}
	}
	for id, since := range c.strange {
		if !strings.HasPrefix(id, cloud+" ") {
			strange[id] = since
		}
	}
	c.strange = strange
	for i := range s.Resources {
		r := &s.Resources[i]
		for j := range r.Made {
			if x := &r.Made[j]; x.Cloud == cloud {
				c.miss(Key{r.Number, x.Generation}, x, there, v, &learn)
			}
		}
	}
	if len(learn.Named)+len(learn.Ready)+len(learn.Dead)+len(learn.Gone) > 0 {
		c.enter(env, learn, func(nodes.Env, bool) {})
	}
}

// miss works out what follows if a list lacks an instance.
func (c *control) miss(k Key, x *Made, there map[Key]bool, v *sight, learn *Learn) {
	l := c.look(k, x, c.ticks)
	switch {
	case there[k]:
		l.lacks = 0
		return
	case v.listed <= l.tried && x.Name == "":
		return // it was made before the last try
	}
	if l.lacks++; l.lacks == 1 {
		l.first = v.listed
	}
	switch {
	case x.Leaving && (x.Tries == 0 || v.second-x.Tried > goneAfter):
		learn.Gone = append(learn.Gone, k)
		if c.bug == returnDeletesAll {
			delete(c.unsure, k.Resource)
		}
	case !x.Leaving && x.Name != "" && (v.listed-l.first >= sureAfter || c.bug == notListedIsGone):
		learn.Dead = append(learn.Dead, k)
	}
}

// sweep has an instance deleted that nobody wants. A quorum says so: who was frozen may not know what is wanted now.
func (c *control) sweep(env nodes.Env, cloud string, k Key, name string) {
	c.n.Ask(env, group, Wanted{k, name}, func(env nodes.Env, answer any) {
		if _, unwanted := answer.(Unwanted); unwanted {
			env.Reached("multicloud: an instance was deleted that nobody wanted")
			c.remove(env, cloud, k, name)
		}
	})
}

// remove has an instance deleted by its name, which none has after it. So it does no harm if that comes late.
func (c *control) remove(env nodes.Env, cloud string, k Key, name string) {
	if c.bug == returnDeletesAll {
		c.unsure.add(k.Resource)
	}
	c.call(env, cloud, c.adapter(cloud).remove(name), func(nodes.Env, said) {})
}

// Returned is for a mistake: a node that was away carries out the deletions that it remembers, by tag.
type returned struct {
	unsure unsure // resources of which something was to be deleted
	woke   int64  // the last tick, by the clock
}

type unsure map[uint64]bool

func (u *unsure) add(resource uint64) {
	if *u == nil {
		*u = unsure{}
	}
	(*u)[resource] = true
}

func (c *control) resume(env nodes.Env) {
	now := env.Now().UnixMilli()
	away := c.woke > 0 && now-c.woke > 1500
	c.woke = now
	if !away || len(c.unsure) == 0 {
		return
	}
	old := c.unsure
	c.unsure = nil
	for _, cloud := range Clouds {
		c.call(env, cloud, c.adapter(cloud).list(), func(env nodes.Env, s said) {
			for _, item := range slices.DeleteFunc(s.items, func(i Instance) bool { return !old[KeyOf(i.Tag).Resource] }) {
				c.call(env, cloud, c.adapter(cloud).remove(item.Name), func(nodes.Env, said) {})
			}
		})
	}
}
