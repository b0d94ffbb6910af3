package edge

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A route finds the region in which an object lives. The location in a PoP's replica of the global state may be
// outdated. The PoP therefore checks its own region's objects first, and follows redirects, because each region records
// where its objects have moved.
type route struct {
	p      *pop
	object string
	region string // the target of the last redirect; "" if there was none
}

// Group implements [replicated.Route]. It returns the region that most likely holds the object.
func (r *route) Group() string {
	if r.region != "" {
		return r.region
	}
	if s, here := r.p.n.State(r.p.region).(*region); here && s.lives(r.object) == nil {
		return s.name
	}
	if place, moved := r.p.world.Places[r.object]; moved {
		return place.Region
	}
	return Home(r.p.regions, r.object)
}

// Heard implements [replicated.Route]. It follows a [Lives] redirect, and retries while the object is moving.
func (r *route) Heard(_ nodes.Env, answer any, _ bool) (any, replicated.Next) {
	b, elsewhere := answer.(Lives)
	switch {
	case !elsewhere:
		return answer, replicated.End
	case b.Region == "":
		return nil, replicated.Again
	}
	r.region = b.Region
	return nil, replicated.Elsewhere
}

// call sends a call to the region that holds the object, and passes the reply to then.
func (p *pop) call(env nodes.Env, b Call, then func(nodes.Env, any)) {
	if _, ok := nameOf(b.ID); !ok || b.Method == "" {
		then(env, replicated.Refused{Why: "invalid"})
		return
	}
	r := &route{p: p, object: b.Tenant + "/" + b.Object}
	if p.bug == ownerUnfenced && p.led {
		if s, here := p.n.State(r.Group()).(*region); here && s.lives(r.object) == nil {
			o := s.Objects[r.object]
			p.work(env, &task{tenant: b.Tenant, id: b.ID, depth: b.Depth, method: b.Method, arg: b.Arg, object: &o}, func(env nodes.Env, t *task) {
				if t.why == "" && t.late == "" && len(t.sets) == 0 {
					then(env, Answered{t.result})
					return
				}
				p.n.Seek(env, r, b, then)
			})
			return
		}
	}
	p.n.Seek(env, r, b, then)
}
