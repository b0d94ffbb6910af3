package multicloud

import (
	"fmt"
	"slices"
)

// This file holds the invariants of the nodes. A violation is a bug in this package, so it panics. The control nodes
// skip these checks when a known bug is enabled, because the lab must find that bug.

// Holds checks the invariants of the state, and panics if one is violated.
func (s *state) Holds() {
	for i, c := range s.Clouds {
		if c.Lost && !c.Bad {
			panic(Clouds[i] + " counts as lost, although its interface answers")
		}
	}
	type instance struct{ cloud, name string }
	taken := map[instance]bool{}
	for i := range s.Resources {
		r := &s.Resources[i]
		if r.Number > s.Last || i > 0 && r.Number <= s.Resources[i-1].Number {
			panic(fmt.Sprintf("r%d is out of order", r.Number))
		}
		r.check()
		for j, x := range r.Made {
			r.checkGeneration(j)
			if x.Name != "" && taken[instance{x.Cloud, x.Name}] {
				panic(fmt.Sprintf("two generations have the instance %s in %s", x.Name, x.Cloud))
			}
			taken[instance{x.Cloud, x.Name}] = true
		}
	}
	if spent := s.spent(""); spent > Limit {
		panic(fmt.Sprintf("the instances that may be alive cost %d, over the limit", spent))
	}
}

// check panics if a resource contradicts its newest generation.
func (r *Resource) check() {
	newest := r.made(r.Generation)
	switch gone := newest == nil || newest.Leaving; {
	case r.Deleted && len(r.Made) == 0:
		panic(fmt.Sprintf("r%d is deleted and has no instance, but is still stored", r.Number))
	case r.Fence > r.Generation:
		panic(fmt.Sprintf("r%d is fenced at generation %d, but its newest is %d", r.Number, r.Fence, r.Generation))
	case r.Deleted:
	case newest != nil && newest.Size != r.Size:
		panic(fmt.Sprintf("r%d has size %d, but its newest generation has size %d", r.Number, r.Size, newest.Size))
	case gone != (r.Need != ""):
		panic(fmt.Sprintf("r%d needs a new generation for %q, but its newest is gone: %t", r.Number, r.Need, gone))
	}
}

// checkGeneration panics if r.Made[i] contradicts its resource or a newer generation.
func (r *Resource) checkGeneration(i int) {
	x, last := r.Made[i], len(r.Made)-1
	k := Key{r.Number, x.Generation}
	replaced := i < last && (!x.Ready || r.Made[last].Ready)
	switch {
	case x.Generation > r.Generation, i > 0 && x.Generation <= r.Made[i-1].Generation:
		panic(fmt.Sprintf("%v is out of order", k))
	case (replaced || r.Deleted) && !x.Leaving:
		panic(fmt.Sprintf("%v is replaced or deleted, but not marked for removal", k))
	case r.Where != "any" && x.Cloud != r.Where:
		panic(fmt.Sprintf("%v is in %s, but bound to %s", k, x.Cloud, r.Where))
	case x.Ready && x.Name == "":
		panic(fmt.Sprintf("%v is ready without an instance", k))
	case x.Name != "" && x.Tries == 0:
		panic(fmt.Sprintf("%v has an instance, but the log has no call that created it", k))
	}
}

// checkCreate panics if a provider is about to get a create call that is not in the log.
func (c *control) checkCreate(k Key, x Made) {
	if c.bug != "" || !c.n.Leads(group) {
		return
	}
	if now := c.state().made(k); now == nil || now.Tries <= x.Tries {
		panic(fmt.Sprintf("%v is about to be created, but the log lacks the call", k))
	}
}

// checkDisk replays a newly written record on a copy of the provider's durable state. It panics if that copy differs
// from the provider's instances in memory, or lacks one of the provider's idempotency tokens.
func (c *cloud) checkDisk(record []byte) {
	if c.found == nil {
		c.found = newCloud(c.name, c.n)
	}
	c.found.redo(record)
	lacks := func(t token) bool { return !slices.Contains(c.found.tokens, t) }
	same := slices.Equal(c.instances, c.found.instances) && slices.Equal(c.strays, c.found.strays)
	if !same || slices.ContainsFunc(c.tokens, lacks) {
		panic(fmt.Sprintf("the memory of %s differs from its disk", c.name))
	}
}
