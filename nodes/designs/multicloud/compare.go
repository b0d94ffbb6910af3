package multicloud

import (
	"slices"
	"strings"

	"faultlab/nodes"
)

// list requests a provider's listing of all instances, and compares the result with the replicated state.
func (c *control) list(env nodes.Env, cloud string, v *sight, seconds int) {
	v.listing, v.listed, v.second = true, c.ticks, seconds
	t := c.tender
	c.call(env, cloud, c.adapter(cloud).list(), func(env nodes.Env, s said) {
		v.listing = false
		if s.err != errSilent {
			if c.ticks-v.answered > badAfter {
				v.settles = c.ticks + sureAfter
			}
			v.answered = c.ticks
		}
		if state := c.state(); s.err == "" && c.tender == t && state != nil {
			c.compare(env, state, cloud, s.items, v)
		}
	})
}

// compare compares a provider's listing with the replicated state. It proposes the differences in a Learn entry, and
// deletes the listed instances that are no longer needed.
func (c *control) compare(env nodes.Env, s *state, cloud string, items []Instance, v *sight) {
	learn := Learn{Cloud: cloud}
	there := map[Key]bool{}
	strange := map[string]int{}
	for _, item := range items {
		k := KeyOf(item.Tag)
		x := s.made(k)
		if x == nil || x.Name != "" && x.Name != item.Name {
			// The log does not record this instance. It is a candidate for deletion once it has been listed for
			// sureAfter.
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
		// The listing also reveals the instance's name if the reply to the create call was lost.
		if x.Name == "" && (ready || c.bug != recordsWhenRunning) {
			learn.Named = append(learn.Named, Named{k, item.Name})
		}
		if ready {
			learn.Ready = append(learn.Ready, k)
		}
		// The delete call may be lost, so it is repeated for each listing that still has the instance.
		if x.Leaving && !(x.Left && c.bug == oldRunsOn) {
			c.remove(env, cloud, k, item.Name)
		}
	}
	// This listing says nothing about the unrecorded instances of the other clouds, so keep them.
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

// miss counts the consecutive provider listings that lack the instance of generation k. If the instance is marked for
// deletion and no create call can still arrive, miss adds k to learn.Gone. If the instance is still needed but has been
// missing for at least sureAfter ticks, miss adds k to learn.Dead.
func (c *control) miss(k Key, x *Made, there map[Key]bool, v *sight, learn *Learn) {
	l := c.look(k, x, c.ticks)
	switch {
	case there[k]:
		l.lacks = 0
		return
	case v.listed <= l.tried && x.Name == "":
		return // the listing was requested before the last create call
	}
	if l.lacks++; l.lacks == 1 {
		l.first = v.listed
	}
	switch {
	case x.Leaving && (x.Tries == 0 || v.second-x.Tried > goneAfter && v.listed >= v.settles):
		learn.Gone = append(learn.Gone, k)
		if c.bug == returnDeletesAll {
			delete(c.unsure, k.Resource)
		}
	case !x.Leaving && x.Name != "" && (v.listed-l.first >= sureAfter || c.bug == notListedIsGone):
		learn.Dead = append(learn.Dead, k)
	}
}

// sweep deletes an instance that the log does not record. It first confirms with a linearizable read that the instance
// is not needed, because the state of a node that was paused may be stale.
func (c *control) sweep(env nodes.Env, cloud string, k Key, name string) {
	c.n.Ask(env, group, Wanted{k, name}, func(env nodes.Env, answer any) {
		if _, unwanted := answer.(Unwanted); unwanted {
			env.Reached("multicloud: an instance was deleted that nobody wanted")
			c.remove(env, cloud, k, name)
		}
	})
}

// remove calls a provider to delete an instance by name. Names are never reused, so a delayed call is harmless.
func (c *control) remove(env nodes.Env, cloud string, k Key, name string) {
	if c.bug == returnDeletesAll {
		c.unsure.add(k.Resource)
	}
	c.call(env, cloud, c.adapter(cloud).remove(name), func(nodes.Env, said) {})
}

// returned holds the state that only the injected bug "return-deletes-all" uses. With that bug, a node that resumes
// after a pause repeats its unconfirmed deletions, and selects the instances by tag instead of by name.
type returned struct {
	unsure unsure // resources with a deletion that is not confirmed yet
	woke   int64  // the time of the last tick, in Unix milliseconds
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
