package nemesis

import (
	"cmp"
	"time"
)

// This file has the rounds against the connections between services.

func (a *adversary) hasHTTP() bool { return len(a.http) > 0 }

// misbehave injects each form of HTTP fault in turn, so that a short set tries all of them. One of the faults is long
// enough to outlast a caller's retries. The missing answer comes last, because it blocks the caller until its timeout.
func (a *adversary) misbehave() {
	sources := func(form string) []*source {
		return only(a.http, func(x *source) bool {
			implied, _ := httpFault.implies(x.kind.set)
			return cmp.Or(x.form, implied, form) == form
		})
	}
	forms := only(httpForms, func(form string) bool { return len(sources(form)) > 0 })
	long := oneOf(a.r, forms)
	for _, form := range forms {
		x := oneOf(a.r, sources(form))
		f, _ := a.pick(a.r, x.kind, form)
		f.from = x
		lasts := a.duration(250*time.Millisecond, time.Second)
		if form == long {
			lasts *= 8
		}
		a.stopAfter(a.start(f), lasts)
		a.wait(upTo(a.count(8), cueAck, time.Second))
	}
	a.recover(16)
}

// isSilence reports whether the faults of x leave a connection silent, and a round may choose their duration.
func isSilence(x *source) bool {
	return x.kind.Name == halfOpen.Name && x.kind.set.apply(Fault{}).Outlast && !x.kind.set.has(nameFor)
}

func (a *adversary) hasSilences() bool { return len(a.silences) > 0 }

// silence leaves connections silent. It waits for some messages first, so that it also hits the later calls of a
// transaction. Its row has no crash, because a restart would cure a caller that hangs.
func (a *adversary) silence() {
	a.wait(upTo(a.count(8), a.messageCue(), time.Second))
	a.stopAfter(a.start(a.slot(oneOf(a.r, a.silences)).fault), a.duration(250*time.Millisecond, 2*time.Second))
	a.recover(16)
}

// prolongRequests slows the links in half of the rounds, so that stop signals also interrupt the requests of a fast service.
func (a *adversary) prolongRequests() {
	if a.chance(50) {
		f := a.on(slow.Name, a.group...)
		f.harden(10)
		a.start(f)
	}
}

// redeploy restarts the group in random order.
func (a *adversary) redeploy() {
	a.prolongRequests()
	f := a.on(a.row.kind, a.group...)
	f.Nodes = a.group
	f = a.g.withoutExempt(f)
	a.stopAfter(a.start(f), a.g.usualDuration(a.r, f))
	a.recover(16)
}

func (a *adversary) hasRollouts() bool { return len(a.rollouts) > 0 }

// redeployNamed restarts the services that a spec names, such as those that must drain.
func (a *adversary) redeployNamed() {
	a.prolongRequests()
	next := a.slot(oneOf(a.r, a.rollouts))
	a.stopAfter(a.start(next.fault), next.lasts)
	a.recover(16)
}
