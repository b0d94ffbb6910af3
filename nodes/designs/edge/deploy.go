package edge

import (
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	againEach = 5  // ticks of 50 ms after which Try is resent to a PoP that has not replied
	reachMost = 12 // ticks after which such a PoP is considered unreachable
)

// A deployer is the logic of the control nodes' leader. It has the PoPs test each pending deployment, and collects the
// results. A new leader restarts those tests.
type deployer struct {
	*core
	l      *replicated.Lead
	trials map[string]*trying // by deployment ID
}

type trying struct {
	heard []nodes.ID // the PoPs that have reported the result of the test
	ticks int
}

// Lead returns core's leader-only logic, and starts the tests of all pending deployments.
func (c *core) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &deployer{core: c, l: l, trials: map[string]*trying{}}
	d.Applied(env)
	return d
}

// Asked proposes a request. A [Deploy] gets its reply only once the result of its test is committed, but is refused at
// once if its module exceeds wasmMost.
func (d *deployer) Asked(env nodes.Env, a replicated.Asker, request any) {
	if b, back := request.(Rollback); back {
		request = releaseEntry{Rollback: &b}
	}
	b, deploys := request.(Deploy)
	if !deploys {
		d.l.Propose(env, a, request)
		return
	}
	if len(b.Wasm) > wasmMost {
		d.l.Answer(env, a, replicated.Refused{Why: "invalid"})
		return
	}
	d.l.Wait(b.ID, a, b)
	if _, known := d.Decided[b.ID]; known {
		d.tell(env, b.ID)
	} else if d.trial(b.ID) < 0 {
		d.l.Propose(env, replicated.Asker{}, releaseEntry{Deploy: &b})
	}
}

func (d *deployer) tell(env nodes.Env, id string) {
	d.l.Reply(env, id, func(w *replicated.Waiter) any {
		b := w.Request.(Deploy)
		if name, digest := (releaseEntry{Deploy: &b}).identify(); d.Digests[name].Conflicts(digest) {
			return replicated.Refused{Why: reusedID}
		}
		if s := d.Decided[id]; s.Why != "" {
			return replicated.Refused{Why: s.Why}
		} else {
			return Deployed{s.Version}
		}
	})
}

// Applied replies to the deployments that have been decided, and starts the tests of new deployments.
func (d *deployer) Applied(env nodes.Env) {
	for _, id := range slices.Sorted(maps.Keys(d.trials)) {
		if d.trial(id) < 0 {
			delete(d.trials, id)
			d.tell(env, id)
		}
	}
	for _, t := range d.Trials {
		if d.trials[t.ID] == nil {
			d.trials[t.ID] = &trying{}
			d.ask(env, t)
		}
	}
	d.checkTrials()
}

// ask sends [Try] to each PoP that has not yet reported its result for t.
func (d *deployer) ask(env nodes.Env, t Trial) {
	for _, pop := range Pops(env.Topology()) {
		if !slices.Contains(d.trials[t.ID].heard, pop) {
			env.Send(pop, Try{t.Tenant, t.Release})
		}
	}
}

// Told handles a PoP's test result. One failure refuses the deployment. The deployment succeeds once all PoPs have
// passed the test.
func (d *deployer) Told(env nodes.Env, message any) {
	b := message.(Tried)
	for _, t := range d.Trials {
		x := d.trials[t.ID]
		if t.Version != b.Version || slices.Contains(x.heard, b.Pop) {
			continue
		}
		if x.heard = append(x.heard, b.Pop); b.Why != "" && d.bug != deployUntested {
			d.decide(env, t.ID, b.Why)
		} else if len(x.heard) == len(Pops(env.Topology())) {
			d.decide(env, t.ID, "")
		}
	}
}

// decide proposes the result of a deployment. Only the first result in the log takes effect.
func (d *deployer) decide(env nodes.Env, id, why string) {
	d.l.Propose(env, replicated.Asker{}, Decide{id, why})
}

// Tick resends [Try] to the PoPs that have not replied. After reachMost ticks, Tick stops waiting and accepts the
// release, provided that at least one PoP has passed the test. Each remaining PoP tests the release later, before
// serving it.
func (d *deployer) Tick(env nodes.Env) {
	for _, t := range d.Trials {
		x := d.trials[t.ID]
		if x.ticks++; x.ticks >= reachMost && len(x.heard) > 0 {
			env.Reached("edge: a release was put in force without a PoP that is out of reach")
			d.decide(env, t.ID, "")
		} else if x.ticks%againEach == 0 {
			d.ask(env, t)
		}
	}
}

// Busy reports whether a deployment is pending, in which case the leader needs ticks.
func (d *deployer) Busy() bool {
	return len(d.Trials) > 0
}

// Resign does nothing, because the next leader restarts the tests.
func (d *deployer) Resign(nodes.Env) {}
