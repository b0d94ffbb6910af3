package edge

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const triesMost = 5 // maximum number of reruns of a call whose object changed in the meantime

// A keeper is the leader-only logic of a region. It runs the methods of the region's objects, and hands over the
// objects that move to another region.
type keeper struct {
	*region
	l       *replicated.Lead
	pop     *pop
	moving  map[string]bool   // objects for which an Adopt or a Settle is in flight
	sealing map[string]string // by object: the destination of a Seal that is proposed but not yet applied
}

// Lead returns the leader-only logic of a region's group.
func (s *region) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	s.lead = &keeper{region: s, l: l, pop: popOf(l.Node), moving: map[string]bool{}, sealing: map[string]string{}}
	s.lead.pop.led = true
	return s.lead
}

// Asked handles a request at the leader. It runs a [Call], unless the same call is already running. For a [Move], it
// proposes a [Seal] and replies NotYet. A retry of the Move is redirected to the target region, which replies Done.
func (k *keeper) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Call:
		if name := fmt.Sprintf("%q %q %q %q", b.ID, b.asked(), b.Tenant, b.Object); k.l.Wait(name, a, b) {
			k.call(env, name, b, triesMost, map[Call]had{})
		}
	case Move:
		switch object := b.Tenant + "/" + b.Object; {
		case k.lives(object) != nil:
			k.l.Answer(env, a, k.lives(object))
		case b.To == k.name:
			k.l.Answer(env, a, replicated.Done{})
		case k.sealing[object] != "" && k.sealing[object] != b.To: // a second Seal would have no effect
			k.l.Answer(env, a, Lives{})
		default:
			k.sealing[object] = b.To
			k.l.Propose(env, replicated.Asker{}, Seal{object, b.To})
			k.l.Answer(env, a, replicated.NotYet{Why: "it is leaving"})
		}
	default:
		k.l.Propose(env, a, request)
	}
}

// call runs a method on the object's current state, and commits the effects as an [Act]. If the object has changed in
// the meantime, call runs the method again. The parameter tries limits the number of such reruns.
//
// Duplicate requests for the same call wait in the wait list with the given name. If each duplicate ran the method
// itself, the duplicates would multiply at each level of nested calls.
func (k *keeper) call(env nodes.Env, name string, b Call, tries int, told map[Call]had) {
	object := b.Tenant + "/" + b.Object
	o := k.Objects[object]
	if elsewhere := k.lives(object); elsewhere != nil {
		k.answer(env, name, elsewhere)
		return
	}
	if said := o.said(b.ID, b.asked()); said != nil {
		env.Reached("edge: a call was asked for again")
		k.tell(env, name, b.ID, o.record(b.ID), said)
		return
	}
	k.pop.work(env, &task{tenant: b.Tenant, id: b.ID, depth: b.Depth, method: b.Method, arg: b.Arg, object: &o, told: told}, func(env nodes.Env, t *task) {
		if t.late != "" {
			k.answer(env, name, replicated.NotNow{Why: t.late})
			return
		}
		act := Act{Object: object, Epoch: o.Epoch, Seen: o.Changes, ID: b.ID, Asked: b.asked(), Sets: t.sets, Puts: t.puts, Result: t.result, Why: t.why}
		if len(t.puts) > 0 {
			act.Scope = ":" + object
		}
		if k.bug == replyUnconfirmed && t.why == "" {
			k.answer(env, name, Answered{t.result})
		}
		k.l.Node.Ask(env, k.name, act, func(env nodes.Env, answer any) {
			switch _, void := answer.(Void); {
			case void && tries == 0:
				k.answer(env, name, replicated.NotNow{Why: "this object changes too often"})
			case void:
				k.call(env, name, b, tries-1, told)
			default:
				k.tell(env, name, b.ID, Said{Puts: act.Puts, Scope: act.Scope}, answer)
			}
		})
	})
}

// tell replies to a call. If the call succeeded and wrote to the key-value store, tell first commits those writes on
// the control nodes, and replies NotNow if that fails.
func (k *keeper) tell(env nodes.Env, name, id string, call Said, answer any) {
	if _, done := answer.(Answered); !done || len(call.Puts) == 0 {
		k.answer(env, name, answer)
		return
	}
	write := written(id, call.Puts)
	write.Session += call.Scope
	k.l.Node.Ask(env, coreGroup, write, func(env nodes.Env, said any) {
		if _, done := said.(Put); !done {
			answer = replicated.NotNow{Why: "core does not take what it has written"}
		}
		k.answer(env, name, answer)
	})
}

// answer sends a reply to all requests in the wait list with the given name. A nil reply means that the outcome is
// unknown. In that case, the requests are removed from the list without a reply, and their senders retry.
func (k *keeper) answer(env nodes.Env, name string, answer any) {
	k.l.Release(name, func(w *replicated.Waiter) bool {
		if answer != nil {
			k.l.Answer(env, w.Asker, answer)
		}
		return true
	})
}

// Told does nothing, because no messages are addressed to a region's leader.
func (k *keeper) Told(nodes.Env, any) {}

// Tick advances each unfinished move of an object. The first step sends the object's state to the new region. The
// second step records the new location on the control nodes. After each step, Tick proposes a [Leave].
func (k *keeper) Tick(env nodes.Env) {
	for _, object := range slices.Sorted(maps.Keys(k.Objects)) {
		o := k.Objects[object]
		if o.To == "" || o.Known || k.moving[object] {
			continue
		}
		k.moving[object] = true
		place := Place{Region: o.To, Epoch: o.Epoch + 1}
		group, tell := o.To, any(Adopt{object, Object{Values: o.Values, Changes: o.Changes, Epoch: place.Epoch, Callers: o.Callers}})
		if o.Left {
			group, tell = coreGroup, Settle{object, place}
		}
		k.l.Node.Ask(env, group, tell, func(env nodes.Env, answer any) {
			delete(k.moving, object)
			if _, done := answer.(Entered); done && k.region.lead == k {
				k.l.Propose(env, replicated.Asker{}, Leave{object, o.Epoch, o.Left})
			}
		})
	}
}

// Busy reports whether a move of an object is unfinished.
func (k *keeper) Busy() (busy bool) {
	for _, o := range k.Objects {
		busy = busy || o.To != "" && !o.Known
	}
	return busy
}

// Resign clears the region's reference to this leader, so that the callbacks of its pending moves propose nothing.
func (k *keeper) Resign(nodes.Env) { k.lead = nil }
