package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"runtime/debug"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/mutants/mutant"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/wire"
)

// trialWord is the first argument of a child process that runs a trial.
const trialWord = "trial"

// do runs the seeds of a trial as lab run --seeds would, without saving the runs.
func do(all []labs.Lab, t mutant.Trial, say func(mutant.Result)) error {
	debug.SetGCPercent(200)
	i := slices.IndexFunc(all, func(l labs.Lab) bool { return l.Name == t.Lab })
	lab := all[i]
	codec, err := wire.New(append(slices.Clip(lab.System.Bodies), wire.Error{})...)
	if err != nil {
		return err
	}
	o := labs.Options{
		Seed: t.Seed, Time: t.Time, Nemesis: t.Nemesis, On: "sim",
		Record: labs.RecordOptions{Brief: true},
		Start: func(s nodes.Spec) (labs.Cluster, error) {
			c, err := sim.Start(s)
			if t.Mutant == 0 {
				return c, err
			}
			return failFast{c, func(b *nodes.Broken) { say(mutant.Result{Seed: s.Seed, Node: true, Reason: b.Error()}) }}, err
		},
		Hooks: labs.Hooks{Tick: func(time.Duration, time.Duration, int) { mutant.Tick() }},
	}
	_, err = labs.DoSet(context.Background(), lab, o, t.Seeds, func(run *labs.Run) (string, error) {
		r, err := sum(run, codec)
		if err == nil {
			say(r)
		}
		return "", err
	}, nil)
	if crash, ok := errors.AsType[*labs.Crash](err); ok {
		return fmt.Errorf("%w, at %s", err, where(crash.Stack))
	}
	return err
}

// A failFast cluster reports a broken node immediately. The run fails in any case, so there is no need to wait for its end.
type failFast struct {
	*sim.Cluster
	broke func(*nodes.Broken)
}

func (c failFast) Run(until time.Duration) error {
	err := c.Cluster.Run(until)
	if broken, ok := errors.AsType[*nodes.Broken](err); ok {
		c.broke(broken)
	}
	return err
}

var frame = regexp.MustCompile(`(?m)^\tfaultlab/(\S+:\d+)`)

// where returns the source position in this module that a panic came from.
func where(stack []byte) string {
	if _, since, ok := bytes.Cut(stack, []byte("\npanic(")); ok {
		stack = since
	}
	if m := frame.FindSubmatch(stack); m != nil {
		return string(m[1])
	}
	return "a location outside this module"
}

// sum returns the result of one run.
func sum(run *labs.Run, codec history.Codec) (r mutant.Result, err error) {
	r.Seed = run.Options.Seed
	for _, j := range run.Judged {
		if j.Tier == labs.TierAdvisory {
			continue
		}
		switch j.Verdict {
		case history.Fail:
			r.Failed = append(r.Failed, j.ID)
			r.Guarantee = r.Guarantee || j.Tier == labs.TierGuarantee
			if r.Reason == "" {
				r.Reason = j.Reason
			}
		case history.Undetermined:
			r.Unknown = append(r.Unknown, j.ID)
		}
	}
	if run.Whole == history.Fail {
		r.Node = true
		if r.Reason == "" {
			r.Reason = run.Reason
		}
	}
	if r.Caught() {
		return r, nil
	}
	recorded := sha256.New()
	if err := history.WriteOps(recorded, run.History.Ops, codec); err != nil {
		return r, err
	}
	if err := history.WriteEvents(recorded, run.History.Events, codec); err != nil {
		return r, err
	}
	r.History = fmt.Sprintf("%x", recorded.Sum(nil))
	return r, nil
}
