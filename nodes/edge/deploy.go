package edge

import (
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	againEach = 5  // ticks of 50 ms, after which a PoP that is silent is asked again
	reachMost = 12 // ticks after which it is taken to be out of reach
)

// A deployer is what the leader of core knows of the deployments under way. Whoever takes the lead begins their tests anew.
type deployer struct {
	*core
	l      *replicated.Lead
	trials map[string]*trying // by the ID of the deployment
}

type trying struct {
	heard []nodes.ID // that it answers its test request there
	ticks int
}

// Lead is asked for when this member begins to lead.
func (c *core) Lead(env nodes.Env, l *replicated.Lead) replicated.Leader {
	d := &deployer{core: c, l: l, trials: map[string]*trying{}}
	d.Applied(env)
	return d
}

// Asked begins a request.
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

// Applied begins the tests of what was deployed, and tells what was decided.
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

// ask has the PoPs prepare a release that have not yet.
func (d *deployer) ask(env nodes.Env, t Trial) {
	for _, pop := range Pops(env.Topology()) {
		if !slices.Contains(d.trials[t.ID].heard, pop) {
			env.Send(pop, Try{t.Tenant, t.Release})
		}
	}
}

// Told hears of a test.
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

// decide tells the log, where the first decision counts.
func (d *deployer) decide(env nodes.Env, id, why string) {
	d.l.Propose(env, replicated.Asker{}, Decide{id, why})
}

// Tick asks again, and goes on without those that are out of reach. They prepare a release before they serve as followers.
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

// Busy says whether a tick is needed.
func (d *deployer) Busy() bool {
	return len(d.Trials) > 0
}

// Resign has nothing to end.
func (d *deployer) Resign(nodes.Env) {}
