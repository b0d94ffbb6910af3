package multicloud

import (
	"faultlab/nodes"
)

// Limit is the spending limit for all instances that may be alive. Reserve is the part of it that clients' requests
// cannot use. It is kept for replacement instances, such as those needed after the loss of a cloud.
const (
	Limit   = 300
	Reserve = 90
)

const fullFor = 4 // seconds for which a cloud gets no new instance after its quota was full

// Price returns the cost of an instance of the given kind and size in a cloud.
func Price(cloud, kind string, size int) int {
	switch {
	case kind != "machine":
		return 1
	case cloud == "aws":
		return 3 * size
	case cloud == "azure":
		return 4 * size
	}
	return 2 * size
}

// spent returns the cost of all instances that may be alive in a cloud, or in all clouds if cloud is "".
func (s *state) spent(cloud string) (sum int) {
	for i := range s.Resources {
		r := &s.Resources[i]
		for _, x := range r.Made {
			if (cloud == "" || x.Cloud == cloud) && (!x.Leaving || s.bug != leavingIsFree) {
				sum += Price(x.Cloud, r.Kind, x.Size)
			}
		}
	}
	return sum
}

// arrange starts a new generation of each resource that needs one. If the spending limit or the quotas leave no room
// for the new generation, arrange sets the resource's Short field.
func (s *state) arrange(env nodes.Env) {
	for i := range s.Resources {
		r := &s.Resources[i]
		cause := s.needs(r)
		if cause == "" {
			r.Short = false
		} else if s.place(env, r, cause, Limit) != "" && !r.Short {
			r.Short = true
			s.tell(env, Logged{What: LogShort, Key: Key{Resource: r.Number}})
		}
	}
}

// needs returns the reason why a resource needs a new generation, or "" if it needs none. A ready bucket or address
// stays in its cloud even if that cloud fails or is evacuated. Another cloud cannot recreate the bucket's contents or
// provide the same address.
func (s *state) needs(r *Resource) string {
	if r.Deleted {
		return ""
	}
	last := len(r.Made) - 1
	if last < 0 || r.Made[last].Leaving || r.Made[last].Generation < r.Generation {
		return r.Need
	}
	x := &r.Made[last]
	c := s.cloud(x.Cloud)
	switch {
	case r.Where != "any":
	case !x.Ready && c.Bad:
		return "unmade"
	case r.Kind != "machine":
	case c.Lost:
		return "lost"
	case c.Closed:
		return "evacuate"
	}
	return ""
}

// place starts a new generation of a resource in the cheapest cloud that is permitted and has quota left. The total
// cost of all instances must not exceed the given limit. place returns "" on success, and WhyQuota or WhyLimit
// otherwise.
func (s *state) place(env nodes.Env, r *Resource, cause string, limit int) (why string) {
	spent, best, least := s.spent(""), "", 0
	why = WhyQuota
	for i, name := range Clouds {
		c := &s.Clouds[i]
		if r.Where != name && (r.Where != "any" || c.Bad || c.Lost || c.Closed) || s.Seconds < c.FullTo {
			continue
		}
		price := Price(name, r.Kind, r.Size)
		if spent+price > limit {
			if best == "" {
				why = WhyLimit
			}
			continue
		}
		if best == "" || price < least {
			best, least, why = name, price, ""
		}
	}
	if why != "" {
		return why
	}
	l := Logged{What: LogPlaced, Cause: cause, Cloud: best, Kind: r.Kind, Size: r.Size, Where: r.Where, Single: r.Single}
	for i := range r.Made { // an instance that never became ready serves no client, so it can be deleted now
		r.Made[i].Leaving = r.Made[i].Leaving || !r.Made[i].Ready
	}
	r.Generation++
	r.Short, r.Need = false, ""
	if cause == "lost" {
		r.Fence = r.Generation
	}
	r.Made = append(r.Made, Made{Generation: r.Generation, Cloud: best, Size: r.Size})
	l.Key = Key{r.Number, r.Generation}
	s.tell(env, l)
	return ""
}
