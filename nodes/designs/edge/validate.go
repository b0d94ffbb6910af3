package edge

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const valueBytesMax = 256 << 10 // a page of pageMost values must fit in one message

var limits = intake.Limits{"value": valueBytesMax, "test": valueBytesMax}

const reusedID = "another request had this id"

// validate implements [replicated.Design.Validate]. The limits on the names of tenants, keys and objects apply only to
// writes. Stored keys and objects with longer names therefore remain accessible.
func validate(_ *replicated.Node, t nodes.Topology, request any) (refusal any) {
	switch b := request.(type) {
	case Deploy:
		return validateWrite(b, b.Tenant)
	case KVPut:
		return validateWrite(b, b.Tenant)
	case Move:
		return validateWrite(b, b.Tenant)
	case Rollback:
		return limits.Check(b)
	case Invoke:
		return limits.Check(Invoke{ID: b.ID})
	case Call:
		if n, ok := nameOf(b.ID); ok && n.which != "" {
			return intake.Malformed("the field id must be CALLER:NUMBER; a suffix is reserved for nested calls")
		}
		return limits.Check(Call{ID: b.ID, Method: b.Method})
	case Drain:
		if !slices.Contains(Pops(t), b.Pop) {
			return intake.Malformed("the field pop is %.40q, which is not an edge server", b.Pop)
		}
	}
	return nil
}

func validateWrite(request any, tenant string) (refusal any) {
	if strings.Contains(tenant, "/") {
		return intake.Malformed("the field tenant must not contain a slash")
	}
	return limits.Check(request)
}

// refuseUnreleased wraps a reply function. It replaces NotNow with a definite error if the control nodes confirm that
// the tenant has no release. The PoP's own replica may be stale, so it cannot justify that error.
func (p *pop) refuseUnreleased(tenant string, reply func(nodes.Env, any)) func(nodes.Env, any) {
	return func(env nodes.Env, answer any) {
		_, temporary := answer.(replicated.NotNow)
		_, released := p.world.Releases[tenant]
		if !temporary || released || !p.known && !p.coreEmpty {
			reply(env, answer)
			return
		}
		p.n.Ask(env, coreGroup, findRelease{tenant}, func(env nodes.Env, found any) {
			if no, refused := found.(replicated.Refused); refused {
				answer = wire.Error{Code: wire.KeyNotFound, Text: no.Why}
			}
			reply(env, answer)
		})
	}
}

// identify returns the entry's key in core.Digests, and the digest of the entry's deployment or rollback request.
func (e releaseEntry) identify() (name string, digest intake.Digest) {
	if b := e.Deploy; b != nil {
		return "deploy " + b.ID, intake.DigestOf(b.Tenant, string(b.Wasm), b.Test)
	}
	return "rollback " + e.Rollback.ID, intake.DigestOf(e.Rollback.Tenant)
}
