package nemesis

import (
	"errors"

	"faultlab/internal/retune"
	"faultlab/nodes"
)

// This file lets nodes restart with other values of their knobs; see [Fault.Set].

// A retuner is a cluster whose nodes can get their own knob values. Package sim documents the method.
type retuner interface {
	Retune(id nodes.ID, values map[string]int64) error
}

const noRetuning = `this runtime cannot change knobs: use the simulator, or remove "set"`

// checkSet returns an error if f.Set is invalid.
func (g Ground) checkSet(f Fault) error {
	switch {
	case len(f.Set) == 0:
		return nil
	case f.Kind != kill.Name:
		return errors.New(`only kill takes "set"`)
	case len(g.Knobs) == 0:
		return errors.New(`these nodes have no knobs that can change during a run: remove "set"`)
	}
	_, err := retune.Parse(g.Knobs, f.Set)
	return err
}

// retune gives nodes the knob values of f from their next boot on.
func (t Target) retune(f Fault, ids []nodes.ID) error {
	if len(f.Set) == 0 {
		return nil
	}
	c, able := t.Cluster.(retuner)
	if !able {
		return errors.New(noRetuning)
	}
	values, err := retune.Parse(t.Ground.Knobs, f.Set)
	for i := 0; i < len(ids) && err == nil; i++ {
		err = c.Retune(ids[i], values)
	}
	return err
}
