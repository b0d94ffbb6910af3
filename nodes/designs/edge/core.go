package edge

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// A core is the replicated state of the control nodes.
type core struct {
	World
	Versions uint64              // number of release versions assigned so far
	Trials   []Trial             // undecided deployments, in version order
	Decided  map[string]Decision // by deployment ID
	Back     map[string]uint64   // the version that each rollback created, by rollback ID
	Former   map[string]Release  // the release before the active one, by tenant

	Digests map[string]intake.Digest `cbor:",omitempty"` // hashes of deployments and rollbacks, to detect a reused ID

	bug string
}

type (
	// A Trial is a deployment whose test has no result yet.
	Trial struct {
		ID     string
		Tenant string
		Release
	}
	// A Decision is the result of a deployment.
	Decision struct {
		Version uint64
		Why     string // the reason for a refusal; "" if the release passed its test
	}
)

func newCore(bug string) *core {
	return &core{World: newWorld(), bug: bug, Decided: map[string]Decision{}, Back: map[string]uint64{}, Former: map[string]Release{}}
}

// Do applies a request from core's log, and returns the reply.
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

// release applies a deployment or a rollback. It refuses the request if a different request has already used the same
// ID.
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

// Read serves the read-only requests: [Follow] for the changes after an index, and findRelease.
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

// drain sets a PoP's drain state, unless that state was set after b.After. It records a change even if the state stays
// the same, so that an older request that is still in flight has no effect when it arrives.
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

// decide records the result of a deployment, and activates the release if it passed its test. A release is not
// activated if a later version of the same tenant is already active.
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

// rollback activates a tenant's previous release under a new version, so that versions never decrease. It takes effect
// at most once for each ID.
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
