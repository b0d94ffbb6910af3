package multicloud

import (
	"slices"

	"faultlab/nodes"
)

// work applies a Work request, which also serves as a heartbeat: the cloud no longer counts as failed. Each listed
// machine gets work, with two exceptions. A machine gets no work if its resource is deleted. A machine of a singleton
// resource gets no work once a newer generation has fenced that machine.
func (s *state) work(env nodes.Env, b Work) {
	c := s.cloud(b.Cloud)
	c.Heard++
	c.Lost = false
	var singles []Key
	given := 0
	for _, k := range b.Machines {
		r := s.resource(k.Resource)
		if r == nil || r.Deleted {
			continue
		}
		if r.Single {
			if k.Generation < r.Fence && s.bug != unfenced {
				env.Reached("multicloud: an old instance of a single resource was refused work")
				continue
			}
			r.Fence = max(r.Fence, k.Generation)
			singles = append(singles, k)
		}
		given++
		s.ready(env, k) // a machine that requests work is running
	}
	if given > 0 {
		s.tell(env, Logged{What: LogGiven, Cloud: b.Cloud, Singles: singles})
	}
}

// learn applies the changes that a provider's listing or reply has revealed.
func (s *state) learn(env nodes.Env, b Learn) {
	for _, n := range b.Named {
		if x := s.made(n.Key); x != nil && x.Name == "" {
			x.Name = n.Name
		}
	}
	for _, k := range b.Ready {
		s.ready(env, k)
	}
	for _, k := range b.Dead {
		if x := s.made(k); x != nil && !x.Leaving {
			x.Leaving = true
			if r := s.resource(k.Resource); k.Generation == r.Generation { // an older generation already has a replacement
				r.Need = "dead"
			}
		}
	}
	for _, k := range b.Gone {
		if x := s.made(k); x != nil && x.Leaving {
			s.tell(env, Logged{What: LogGone, Key: k, Cloud: x.Cloud})
			r := s.resource(k.Resource)
			r.Made = slices.DeleteFunc(r.Made, func(x Made) bool { return x.Generation == k.Generation })
		}
	}
}

// ready marks generation k as ready, and marks the older generations of the same resource for deletion. It does nothing
// if k is itself marked for deletion, or if the name of k's instance is not known yet.
func (s *state) ready(env nodes.Env, k Key) {
	r, x := s.resource(k.Resource), s.made(k)
	if x == nil || x.Ready || x.Leaving || x.Name == "" {
		return
	}
	x.Ready = true
	s.tell(env, Logged{What: LogReady, Key: k, Cloud: x.Cloud, Name: x.Name})
	for i := range r.Made {
		if x := &r.Made[i]; x.Generation < k.Generation {
			x.Leaving = true
			if s.bug == oldRunsOn && s.cloud(x.Cloud).Lost {
				x.Left = true
			}
		}
	}
}

// clear removes the deleted resources that have no generation left.
func (s *state) clear() {
	s.Resources = slices.DeleteFunc(s.Resources, func(r Resource) bool { return r.Deleted && len(r.Made) == 0 })
}
