package edge

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// A core is what the control nodes replicate.
type core struct {
	World
	Versions uint64              // that were given to releases
	Trials   []Trial             // deployments that are not decided, in their order
	Decided  map[string]Decision // by the ID of a deployment
	Back     map[string]uint64   // the versions that rollbacks made, by their ID
	Former   map[string]Release  // the release before the one in force, by tenant

	Digests map[string]intake.Digest `cbor:",omitempty"` // see releaseEntry.identify

	bug string
}

type (
	// A Trial is a deployment that is not decided.
	Trial struct {
		ID     string
		Tenant string
		Release
	}
	// A Decision is what came of one.
	Decision struct {
		Version uint64
		Why     string // it was refused
	}
)

func newCore(bug string) *core {
	return &core{World: newWorld(), bug: bug, Decided: map[string]Decision{}, Back: map[string]uint64{}, Former: map[string]Release{}}
}

// Do does a request of the log.
func (c *core) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case releaseEntry:
		return c.release(env, b)
	case Deploy:
		if _, known := c.Decided[b.ID]; !known && c.trial(b.ID) < 0 {
			c.Versions++
			c.Trials = append(c.Trials, Trial{b.ID, b.Tenant, Release{Version: c.Versions, Wasm: b.Wasm, Test: b.Test}})
		}
	case Decide:
		c.decide(b)
	case Rollback:
		return c.rollback(b)
	case KVPut:
		return c.put(b)
	case Write:
		for _, p := range b.Puts {
			c.put(p)
		}
		if b.Digest != 0 {
			return wrote{b.Digest}
		}
		return Put{c.Index}
	case Settle:
		if b.Epoch > c.Places[b.Object].Epoch {
			b.At = c.next()
			c.Places[b.Object] = b.Place
			env.Emit(Moved(b))
		}
	case Drain:
		return c.drain(b)
	}
	return Entered{}
}

// release applies a deployment or a rollback, unless its id belongs to another request.
func (c *core) release(env nodes.Env, e releaseEntry) (answer any) {
	name, digest := e.identify()
	before := c.Versions
	switch {
	case c.Digests[name].Conflicts(digest):
		return replicated.Refused{Why: reusedID}
	case e.Deploy != nil:
		answer = c.Do(env, *e.Deploy)
	default:
		answer = c.rollback(*e.Rollback)
	}
	if c.Versions > before {
		if c.Digests == nil {
			c.Digests = map[string]intake.Digest{}
		}
		c.Digests[name] = digest
	}
	return answer
}

// Read shows what has changed, and whether a tenant has a release.
func (c *core) Read(request any) (answer any, reads bool) {
	switch b := request.(type) {
	case Follow:
		return c.since(c.bug, b.After), true
	case findRelease:
		if _, released := c.Releases[b.Tenant]; !released {
			return replicated.Refused{Why: "this tenant has no release"}, true
		}
		return Entered{}, true
	}
	return nil, false
}

func (c *core) next() uint64 {
	c.Index++
	return c.Index
}

func (c *core) put(b KVPut) Put {
	at := c.next()
	c.Values[b.Tenant+"/"+b.Key] = Value{b.Value, at}
	return Put{at}
}

// drain tells a PoP what to be. An order counts as one though nothing changes: what was asked for earlier, and is still on its way,
// comes too late then.
func (c *core) drain(b Drain) any {
	last := c.Drained[string(b.Pop)]
	if b.After > 0 && b.After < last.At {
		return replicated.NotYet{Why: "it had another order since", Changed: last.At}
	}
	c.Drained[string(b.Pop)] = Withdraw{!b.Off, c.next()}
	return replicated.Done{}
}

func (c *core) trial(id string) int {
	return slices.IndexFunc(c.Trials, func(t Trial) bool { return t.ID == id })
}

// decide puts a release in force, or refuses it. One that took longer than its successor comes too late to be in force.
func (c *core) decide(b Decide) {
	i := c.trial(b.ID)
	if i < 0 {
		return
	}
	t := c.Trials[i]
	c.Trials = append(c.Trials[:i:i], c.Trials[i+1:]...)
	c.Decided[b.ID] = Decision{t.Version, b.Why}
	if b.Why == "" && t.Version > c.Releases[t.Tenant].Version {
		c.enforce(t.Tenant, t.Release)
	}
}

func (c *core) enforce(tenant string, r Release) {
	was := c.Releases[tenant]
	if was.Version > 0 {
		c.Former[tenant] = was
	}
	r.At = c.next()
	c.Releases[tenant] = r
}

// rollback gives the former release a new version, so that versions never go back.
func (c *core) rollback(b Rollback) any {
	if c.Back[b.ID] > 0 {
		return replicated.Done{}
	}
	r, known := c.Former[b.Tenant]
	if !known {
		return replicated.NotYet{Why: "this tenant has no former release"}
	}
	c.Versions++
	r.Version = c.Versions
	c.enforce(b.Tenant, r)
	c.Back[b.ID] = r.Version
	return replicated.Done{}
}
