package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

// disk is the kind of disk faults. It corrupts stored data only after killing the node, because a running node would
// not notice. The node finds the damage when it boots. A disk that is full or fails its syncs stops the node at its
// next sync.
var disk = Kind{
	Name:  "disk",
	Code:  "D1-D6",
	About: "a node's disk loses or corrupts synced data, fills up, slows down, or fails an fsync",
	Works: func(cluster any) bool { return has[Disks](cluster) && has[Processes](cluster) },
	Check: func(f Fault) error {
		switch {
		case f.Damage == nil:
			return errors.New(`the fault damages nothing: set "form" in "damage"`)
		case !f.Damage.Form.Stored() && f.Damage.Form != nodes.Full && f.Damage.Form != nodes.FailedFsync && f.Damage.Form != nodes.SlowFsync:
			return fmt.Errorf("unknown damage form %q: use bit-flip, torn, truncate, misdirect, rollback, full, failed-fsync or slow",
				f.Damage.Form)
		case f.Damage.Form == nodes.SlowFsync && f.Damage.Delay <= 0:
			return errors.New(`the fault slows nothing: set "delay" in "damage"`)
		case f.Damage.Delay < 0:
			return errors.New("a delay may not be negative")
		}
		return needNodes(f)
	},
	Refuses: func(cluster any, f Fault) string {
		if c, some := cluster.(damageRefuser); some && f.Damage != nil {
			return c.Spoils(f.Damage.Form)
		}
		return ""
	},
	Takes: func(f Fault) Loss {
		switch {
		case f.Damage != nil && f.Damage.Form.Stored():
			return Promises
		case f.Damage != nil && f.Damage.Form == nodes.SlowFsync:
			return Nothing
		}
		return Presence
	},
	Options: []Option{{"delay", takesDuration, func(f *Fault, text string) bool {
		d, err := time.ParseDuration(text)
		if f.Damage != nil && f.Damage.Form == nodes.SlowFsync {
			f.Damage = &nodes.Damage{Form: nodes.SlowFsync, Delay: d}
		}
		return err == nil && d > 0
	}}},
	implies: func(set settings) (string, bool) {
		if set.has("delay") {
			return "slow", true
		}
		return "", false
	},
	Inject: func(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		if f.Damage.Form.Stored() {
			return takeDown(ctx, t, f, func(ids []nodes.ID) error { return corruptDisks(ctx, t, *f.Damage, ids) })
		}
		return failDisks(ctx, t, f)
	},
}.with(
	form{"bit-flip", damaged(nodes.BitFlip)},
	form{"torn", damaged(nodes.Torn)},
	form{"truncate", damaged(nodes.Truncate)},
	form{"misdirect", damaged(nodes.Misdirect)},
	form{"rollback", damaged(nodes.Rollback)},
	form{"full", damaged(nodes.Full)},
	form{"failed-fsync", damaged(nodes.FailedFsync)},
	form{"slow", damaged(nodes.SlowFsync)},
)

// damaged returns a generator of faults that damage the disk of one group member, or the disks of a minority.
func damaged(how nodes.DamageForm) func(*rand.Rand, Ground) Fault {
	return func(r *rand.Rand, g Ground) Fault {
		if how == nodes.SlowFsync && g.policy().DeclaredQuorums { // a node outside them may be slow too
			g.Groups = nil
		}
		f := storageNode(r, g)
		single := how.Stored() && len(g.quorums()) == 0 && !g.Beyond // two services may have the only replicas
		if few := minority(r, g); len(few.Nodes) > 0 && r.IntN(4) == 0 && !single {
			f = few
		}
		f.Damage = &nodes.Damage{Form: how, Seed: r.Uint64() >> 16}
		f.Damage.ByFile = g.policy().Servers && how.Stored() && how != nodes.Rollback
		if how == nodes.SlowFsync {
			f.Damage = &nodes.Damage{Form: how, Delay: uniform(r, 2*time.Millisecond, 100*time.Millisecond)}
		}
		return f
	}
}

// corruptDisks kills the nodes and corrupts their stored data, with a different seed for each.
func corruptDisks(ctx context.Context, t Target, d nodes.Damage, ids []nodes.ID) error {
	if err := t.kill(ctx, ids); err != nil {
		return err
	}
	for i, id := range ids {
		d.Seed += uint64(i)
		if _, err := t.Cluster.(Disks).Damage(ctx, id, d); err != nil {
			return err
		}
	}
	return nil
}

// failDisks makes the disks of the targets of f fail or slow down. Healing also boots the nodes that the failure stopped.
func failDisks(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	t = t.holding()
	ids, why := t.aim(f)
	if why != "" {
		return noHeal, Strike{Why: why}, nil
	}
	stops := f.Damage.Form != nodes.SlowFsync
	var mends []func(context.Context) error
	var errs []error
	for _, id := range ids {
		mend, err := t.Cluster.(Disks).Damage(ctx, id, *f.Damage)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		mends = append(mends, mend)
	}
	heal := func(ctx context.Context) error {
		var errs []error
		for _, mend := range mends {
			errs = append(errs, mend(ctx))
		}
		for _, id := range ids {
			if stops && t.held.down[id] == 0 {
				errs = append(errs, t.Cluster.(Processes).Boot(ctx, id))
				t.refreeze(ctx, id)
			}
		}
		return errors.Join(errs...)
	}
	w := Strike{Nodes: ids, Took: len(ids) > 0}
	if stops {
		w.Down = ids
	}
	return heal, w, errors.Join(errs...)
}
