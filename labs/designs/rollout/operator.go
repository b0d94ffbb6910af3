package rollout

import (
	"math/rand/v2"

	"faultlab/checker/history"
	"faultlab/labs"
	r "faultlab/nodes/designs/rollout"
)

const (
	releaseEvery = 300 // requests of the releaser's client between releases, about 10 s
	lookEvery    = 15  // requests between reads of the state, about 0.5 s
	patience     = 450
)

// A releaser is an operator that releases a version about every 10 s at the default request rate, and monitors its
// rollout. Every third version is bad. The releaser rolls a version back if its shadow test shows unintended
// differences, or if the rollout takes too long.
type releaser struct {
	rand    *rand.Rand
	n       int
	since   int // requests since the last release
	entry   uint64
	program string
	version int // the version being released; 0 if there is none
	last    int // the number of the last version that this releaser published
	started bool
	tried   int  // the value of since when the shadow step was first seen to be over; 0 until then
	looked  bool // the results of the shadow test were requested
	amiss   bool // the shadow test showed an unintended difference
}

// next returns the releaser's next request, or nil if none is due.
func (o *releaser) next(c *labs.Client) any {
	o.since++
	switch {
	case o.version == 0 && o.since >= releaseEvery:
		f := good
		if o.n++; o.n%3 == 2 {
			f = bad[o.rand.IntN(len(bad))]
		}
		program, config := version(o.rand, f)
		o.program, o.since = program, 0
		return r.Publish{ID: name(c), Program: program, Config: config}
	case o.version == 0:
		return nil
	case !o.started:
		return r.Start{ID: name(c), Version: o.version, If: o.entry}
	case o.amiss || o.since > patience:
		return r.Rollback{ID: name(c), Version: o.version}
	case o.tried > 0 && o.since > o.tried+3*lookEvery && !o.looked:
		return r.Compare{Version: o.version}
	case o.since%lookEvery == 0:
		return r.State{}
	}
	return nil
}

// done updates the releaser's state with the result of an operation.
func (o *releaser) done(op *history.Op) {
	switch out := op.Out.(type) {
	case r.Published:
		o.last, o.version, o.entry, o.started, o.tried, o.looked, o.amiss = out.Version, out.Version, out.Entry, false, 0, false, false
	case r.Started:
		o.started = true
	case r.Compared:
		o.looked = true
		for _, d := range out.Differ {
			o.amiss = o.amiss || !meant(o.program, d[0])
		}
	case r.RolledBack:
		o.version = 0
	case r.At:
		switch {
		case o.started && out.Step == "":
			o.version = 0
		case o.tried == 0 && out.Step != r.StepName(0, nil):
			o.tried = o.since
		}
		o.entry = out.Entry
	default:
		switch op.In.(type) {
		case r.Publish: // probably a short freeze, so publish again soon
			o.since = releaseEvery - lookEvery
		case r.Start, r.Rollback: // probably another rollout is in progress, or this one has ended
			o.version = 0
		case r.Compare: // the controller has lost the results, and a retry would not help
			o.looked = true
		}
	}
}

// freezes returns the next request of the operator that freezes deployments, or nil if no request is due. The operator
// works in cycles of 400 requests. Request 200 starts a freeze. Requests 215 and 225 each end the freeze.
func freezes(c *labs.Client) any {
	switch c.Number % 400 {
	case 200:
		return r.Freeze{ID: name(c), On: true}
	case 215, 225:
		return r.Freeze{ID: name(c)}
	}
	return nil
}

// meddles returns the next request of an operator whose requests should usually be refused, or nil if no request is
// due. The operator alternates between a Rollback and a Start of version 1, the oldest of a cluster's initial versions.
func meddles(c *labs.Client) any {
	switch c.Number % 300 {
	case 100:
		return r.Rollback{ID: name(c), Version: 1}
	case 200:
		return r.Start{ID: name(c), Version: 1}
	}
	return nil
}
