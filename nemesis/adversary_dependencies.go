package nemesis

import (
	"cmp"
	"time"
)

// This file has the rounds against the connections between services.

// httpSources returns the sources of HTTP faults that allow a form, or any form if that is "".
func (a *adversary) httpSources(form string) []*source {
	return only(a.http, func(x *source) bool {
		implied, _ := httpFault.implies(x.kind.set)
		return form == "" || cmp.Or(x.form, implied, form) == form
	})
}

// misbehaving completes a row whose rounds inject a form of HTTP fault. Some rounds outlast a caller's retries.
func misbehaving(form string, row situation) situation {
	row.when = func(a *adversary) bool { return len(a.httpSources(form)) > 0 }
	row.round = func(a *adversary) {
		x := oneOf(a.r, a.httpSources(form))
		f, _ := a.pick(a.r, x.kind, cmp.Or(form, x.form))
		f.from = x
		a.stopAfter(a.start(f), a.duration(250*time.Millisecond, 8*time.Second))
		a.recover(16)
	}
	return row
}

// redeploy restarts the group in random order. Slow links make requests last, so that the stop signals interrupt some.
func (a *adversary) redeploy() {
	if a.chance(50) {
		f := a.on(slow.Name, a.group...)
		f.harden(10)
		a.start(f)
	}
	f := a.on(a.row.kind, a.group...)
	f.Nodes = a.group
	f = a.g.withoutExempt(f)
	a.stopAfter(a.start(f), a.g.usualDuration(a.r, f))
	a.recover(16)
}

func (a *adversary) hasRollouts() bool { return len(a.rollouts) > 0 }

// redeployNamed restarts the services that a spec names, such as those that must drain.
func (a *adversary) redeployNamed() {
	next := a.slot(oneOf(a.r, a.rollouts))
	a.stopAfter(a.start(next.fault), next.lasts)
	a.recover(16)
}
