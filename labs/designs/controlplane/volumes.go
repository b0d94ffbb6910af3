package controlplane

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

// volumeName returns the name of a volume as it appears in the reason of a verdict.
func volumeName(region, volume string) string { return "volume " + volume + " of region " + region }

// servedBy returns the epoch in which a volume served an operation.
func servedBy(op *history.Op) (e checker.Epoch, ok bool) {
	switch out := op.Out.(type) {
	case p.Stored:
		return checker.Epoch{Of: volumeName(op.Region, op.In.(p.Store).Volume), Number: int64(out.Epoch)}, true
	case p.Values:
		return checker.Epoch{Of: volumeName(op.Region, op.In.(p.Read).Volume), Number: int64(out.Epoch)}, true
	}
	return e, false
}

// durable returns the checker of H5. It treats each volume as a set in which every acknowledged value must appear
// exactly once, and checks that no volume's epoch decreases.
func durable(t nodes.Topology) checker.Checker {
	all := checker.All{checker.Epochs{View: servedBy, AtLeast: 1}}
	for _, region := range t.Regions() {
		for _, volume := range volumes {
			view := func(op *history.Op) (s checker.SetOp[string], ok bool) {
				switch in := op.In.(type) {
				case p.Store:
					s.Element, ok = in.Value, in.Volume == volume
				case p.Read:
					out, _ := op.Out.(p.Values)
					s.Read, s.All, ok = true, out.Values, in.Volume == volume
				}
				return s, ok && op.Region == region
			}
			set := checker.SetFull[string]{Strict: true, AtLeast: 8, View: view}
			all = append(all, checker.Func(func(h *history.History) history.Result {
				r := set.Check(h)
				if wrong := positions(h, region, volume); wrong.Verdict == history.Fail && r.Verdict != history.Fail {
					r = wrong
				}
				r.Reason = volumeName(region, volume) + ": " + r.Reason
				return r
			}))
		}
	}
	return checker.Func(func(h *history.History) history.Result {
		r := all.Check(h)
		if r.Verdict == history.Pass {
			r.Reason = fmt.Sprintf("none of the %d volumes lost or repeated a value", len(all)-1)
		}
		return r
	})
}

// positions checks that every read of a volume has each value at the position that its write returned.
func positions(h *history.History, region, volume string) history.Result {
	if len(h.Events) == 0 { // the protocol does not say at which position other nodes start
		return history.Passed("the positions were not checked")
	}
	writes := map[string][]*history.Op{} // the acknowledged ones, by value
	for i := range h.Ops {
		op := &h.Ops[i]
		in, _ := op.In.(p.Store)
		if _, ok := op.Out.(p.Stored); ok && op.Region == region && in.Volume == volume {
			writes[in.Value] = append(writes[in.Value], op)
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		in, _ := op.In.(p.Read)
		out, ok := op.Out.(p.Values)
		if !ok || op.Region != region || in.Volume != volume {
			continue
		}
		for n, value := range out.Values {
			for _, write := range writes[value] {
				if at := write.Out.(p.Stored).At; at < 1 || at > len(out.Values) || out.Values[at-1] != value {
					return history.Refuted([]int{write.Index, i},
						"the value %q was stored at position %d, but client %s read it at position %d at %s",
						value, at, op.Client, n+1, seconds(op.Call))
				}
			}
		}
	}
	return history.Passed("all values kept their positions")
}

func volumesMoveWhole(f *facts) history.Result {
	whole := map[checker.Epoch]time.Duration{} // when a plan first said that an epoch's pair has the whole volume
	for _, all := range f.plans {
		for _, x := range all {
			for _, v := range x.Volumes {
				e := checker.Epoch{Of: volumeName(x.region, v.Name), Number: int64(v.Epoch)}
				if at, known := whole[e]; v.From == "" && (!known || x.at < at) {
					whole[e] = x.at
				}
			}
		}
	}
	served := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		e, ok := servedBy(op)
		if !ok {
			continue
		}
		served++
		if at, known := whole[e]; !known || op.Return < at && !soften.Disturbed(f.h, op.Return, at) {
			return history.Refuted([]int{i}, "%s served client %s at %s in epoch %d, before that epoch's copies were complete",
				e.Of, op.Client, seconds(op.Return), e.Number)
		}
	}
	if r := f.keptUntilCopied(); r.Verdict == history.Fail {
		return r
	}
	r := history.Passed("%s to storage volumes were served, all by machines with a full copy",
		plural.Count(served, "request"))
	return judging.Enough(r, served, 1, "requests were served by volumes")
}

// keptUntilCopied checks that a machine deletes its copy of a volume only after two other machines have a full copy.
// Those two machines must be a pair to which a plan has assigned the volume.
func (f *facts) keptUntilCopied() history.Result {
	for _, region := range f.layout.Regions {
		for _, id := range f.layout.Machines[region] {
			all := f.runs[string(id)]
			for i := 1; i < len(all); i++ {
				for _, c := range all[i-1].Copies {
					name, epoch, _ := strings.Cut(c, "@")
					since, _ := strconv.ParseUint(epoch, 10, 64)
					deleted := !holds(all[i].Runs, name) && !f.mayLose(string(id), all[i-1].from, all[i].from)
					if deleted && !f.copied(region, name, since, id, all[i].from) && !f.stalled(all[i].from, p.ReportEvery) {
						return history.Refuted(nil,
							"machine %s deleted its copy of volume %s at %s, before two other machines had a full copy",
							id, name, seconds(all[i].from))
					}
				}
			}
		}
	}
	return history.Passed("no copy was deleted early")
}

// mayLose reports whether a machine may have lost its disk between from and to. Any fault on that machine counts, except
// an admin operation.
func (f *facts) mayLose(machine string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		hit := slices.Contains(slices.Concat(w.Nodes, w.Down), machine)
		return hit && !judging.Administers.Has(w.Kind) && w.Start <= to && w.End >= from
	})
}

// copied reports whether both machines of a pair had a copy of a volume by the given time. A plan must have assigned
// the volume to that pair. The third argument is the lowest epoch that counts. The fourth argument is a machine to
// exclude: a pair that contains this machine does not count.
func (f *facts) copied(region, volume string, since uint64, without nodes.ID, at time.Duration) bool {
	complete := func(v p.Volume) bool {
		lacks := func(id nodes.ID) bool {
			return id == without || !slices.ContainsFunc(f.runs[string(id)], func(r runs) bool {
				return r.from <= at && slices.Contains(r.Copies, fmt.Sprint(volume, "@", v.Epoch))
			})
		}
		return v.Name == volume && v.Epoch >= since && !slices.ContainsFunc(v.Pair, lacks)
	}
	for _, all := range f.plans {
		if all[0].region == region && slices.ContainsFunc(all, func(x planned) bool { return slices.ContainsFunc(x.Volumes, complete) }) {
			return true
		}
	}
	return false
}
