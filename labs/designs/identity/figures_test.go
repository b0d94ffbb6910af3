package identity

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/figures"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/designs/identity"
)

func TestFigures(t *testing.T) {
	figures.Measure(t)
	trial := labstest.Trial{Lab: Lab(), Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }}
	f := factsOf(trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"none"}}).History)
	took, size := map[string][]time.Duration{}, map[string]int{}
	held := time.Duration(0) // the longest time after a revocation at which a token was still accepted
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		where := ", from abroad"
		if askedOf(op) == op.Region {
			where = ", at home"
		}
		what := ""
		switch in := op.In.(type) {
		case identity.Authorize:
			what = "authorize" + where
		case identity.Saml:
			what = "saml" + where
			size["SAML response"] = len(op.Out.(identity.SamlOk).Response)
		case identity.Token:
			what = "token" + where
			size["access token"] = len(op.Out.(identity.Tokens).AccessToken)
		case identity.Exchange:
			what = "exchange"
			size["exchanged token"] = len(op.Out.(identity.Tokens).AccessToken)
		case identity.Access:
			what = "access" + where
			if s := f.sessions[f.tokens[in.Token].session]; s != nil {
				for _, x := range s.ends {
					if x.done < op.Call {
						held = max(held, op.Call-x.done)
					}
				}
			}
		}
		took[what] = append(took[what], op.Return-op.Call)
	}
	for what, all := range took {
		figures.Log(t, what, all)
	}
	t.Logf("bytes: %v; a token was taken for %s after its session was ended", size, held)
	t.Log(silentRotation(f).Reason)
}
