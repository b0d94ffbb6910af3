package controlplane

import (
	"cmp"
	"slices"

	"faultlab/nodes"
)

// replan assigns the replicas of all services to machines. It makes a new plan for each service whose placement or
// settings have changed. High-priority (gold) services are placed first, so they can displace low-priority (bronze)
// services. Within a priority class, replan uses first-fit decreasing bin packing. So an idle machine stays idle as
// long as other machines have free capacity.
func (s *state) replan(env nodes.Env, cause, remedy string) {
	room := map[nodes.ID]int{}
	for _, m := range s.Machines {
		if m.Out == "" {
			room[m.ID] = Room
		}
	}
	order := make([]*Service, len(s.Services))
	for i := range s.Services {
		order[i] = &s.Services[i]
	}
	slices.SortStableFunc(order, func(a, b *Service) int {
		return cmp.Or(cmp.Compare(b.Want.Class, a.Want.Class), cmp.Compare(b.Want.Size, a.Want.Size))
	})
	for _, x := range order {
		before := x.plan()
		p := Plan{
			Service: x.Want.Service, Min: x.Want.Min, Target: x.Target, Replicas: s.place(x, before.Replicas, room),
			Volumes: s.volumes(x.Want.Volumes, before.Volumes), Elsewhere: x.Elsewhere, Cause: cause, Remedy: remedy, Decision: x.Decision,
		}
		if len(x.Plans) > 0 && p.Min == before.Min && p.Target == before.Target && p.Elsewhere == before.Elsewhere && slices.Equal(p.Replicas, before.Replicas) && slices.EqualFunc(p.Volumes, before.Volumes, sameVolume) {
			continue
		}
		staying := slices.Clone(x.Staying)
		for _, id := range before.Replicas {
			if !slices.Contains(staying, id) {
				staying = append(staying, id)
			}
		}
		x.Staying = slices.DeleteFunc(staying, func(id nodes.ID) bool { return slices.Contains(p.Replicas, id) })
		s.Generation++
		p.Generation, p.Leaving = s.Generation, x.Staying
		x.Plans = append(slices.Clone(x.Plans), p)
		if env != nil {
			env.Emit(Planned{s.region, p})
		}
	}
}

func sameVolume(a, b Volume) bool {
	return a.Name == b.Name && a.Epoch == b.Epoch && a.From == b.From && slices.Equal(a.Pair, b.Pair)
}

// place chooses the machines for a service's replicas, and subtracts the replicas from room. Replicas stay on their
// machines if they still fit. A new replica goes to a rack without a replica of the service, if such a rack has room. If
// the chosen machines span racks, the first two are in different racks.
func (s *state) place(x *Service, before []nodes.ID, room map[nodes.ID]int) (chosen []nodes.ID) {
	fits := func(id nodes.ID) bool { return room[id] >= x.Want.Size && !slices.Contains(chosen, id) }
	for _, id := range before {
		if fits(id) {
			chosen = append(chosen, id)
		}
	}
	number := x.number()
	for len(chosen) < number {
		id := s.first(fits, chosen)
		if id == "" {
			break
		}
		chosen = append(chosen, id)
	}
	if i := slices.IndexFunc(chosen, func(id nodes.ID) bool { return s.layout.Racks[id] != s.layout.Racks[chosen[0]] }); i != -1 {
		chosen = slices.Insert(slices.Delete(slices.Clone(chosen), i, i+1), 1, chosen[i])
	}
	chosen = chosen[:min(len(chosen), number)]
	for _, id := range chosen {
		room[id] -= x.Want.Size
	}
	return chosen
}

// room returns a machine's free capacity under the current plans.
func (s *state) room(id nodes.ID) int {
	left := Room
	for i := range s.Services {
		if slices.Contains(s.Services[i].plan().Replicas, id) {
			left -= s.Services[i].Want.Size
		}
	}
	return left
}

// first returns the first machine that the predicate accepts, or "" if the predicate accepts none. It prefers a machine
// that shares no rack with the machines in the second argument.
func (s *state) first(will func(nodes.ID) bool, others []nodes.ID) (found nodes.ID) {
	for _, m := range s.Machines {
		if !will(m.ID) {
			continue
		}
		if !slices.ContainsFunc(others, func(id nodes.ID) bool { return s.layout.Racks[id] == s.layout.Racks[m.ID] }) {
			return m.ID
		}
		if found == "" {
			found = m.ID
		}
	}
	return found
}

// volumes returns the volumes for a service's next plan: the existing ones, moved if necessary, and the newly wanted
// ones.
func (s *state) volumes(wanted []string, before []Volume) (all []Volume) {
	for _, v := range before {
		if slices.ContainsFunc(v.Pair, s.out) || v.From != "" && s.dead(v.From) {
			v = s.move(v)
		}
		all = append(all, v)
	}
	for _, name := range wanted {
		if slices.ContainsFunc(before, func(v Volume) bool { return v.Name == name }) {
			continue
		}
		in := func(id nodes.ID) bool { return !s.out(id) }
		first := s.first(in, nil)
		second := s.first(func(id nodes.ID) bool {
			return in(id) && id != first && slices.Contains(s.layout.cellOf(s.region, first), id)
		}, []nodes.ID{first})
		if second != "" { // otherwise a later plan creates the volume
			pair := []nodes.ID{first, second}
			all = append(all, Volume{Name: name, Epoch: 1, Base: 1, Pair: pair, Holders: pair})
		}
	}
	return all
}

func (s *state) out(id nodes.ID) bool  { return s.machine(id).Out != "" }
func (s *state) dead(id nodes.ID) bool { return s.machine(id).Out == silent }

// move assigns a volume to a new pair, which copies it from a machine that has a full copy. It returns v unchanged if no
// such source or no pair is available.
func (s *state) move(v Volume) Volume {
	from := slices.IndexFunc(v.Holders, func(id nodes.ID) bool { return !s.out(id) })
	if from < 0 {
		from = slices.IndexFunc(v.Holders, func(id nodes.ID) bool { return !s.dead(id) })
	}
	if from < 0 {
		return v
	}
	pair := slices.DeleteFunc(slices.Clone(v.Pair), s.out)
	for len(pair) < 2 {
		id := s.first(func(id nodes.ID) bool {
			return !s.out(id) && !slices.Contains(pair, id) && slices.Contains(s.layout.cellOf(s.region, v.Holders[0]), id)
		}, pair)
		if id == "" {
			return v
		}
		pair = append(pair, id)
	}
	return Volume{Name: v.Name, Epoch: v.Epoch + 1, Pair: pair, From: v.Holders[from], Base: v.Base, Holders: v.Holders}
}

// settle ends the move of a volume. Both machines of the pair have a full copy, so they may serve it.
func (s *state) settle(env nodes.Env, b Settle) {
	s.change(env, b.Service, "copied", func(v *Volume) bool {
		is := v.Name == b.Volume && v.Epoch == b.Epoch && v.From != ""
		if is {
			v.From, v.Base, v.Holders = "", v.Epoch, v.Pair
		}
		return is
	})
}

// admit records the ID of a machine's empty disk, and returns the current plans. It first marks the machine's volume
// copies as lost if the disk was replaced. A disk counts as replaced if the machine had another disk ID before, or if
// the request has no disk ID.
func (s *state) admit(env nodes.Env, b Lost) any {
	m := s.machine(b.Machine)
	if m == nil {
		return refused("there is no machine %s", b.Machine)
	}
	replaced := b.Disk == 0 || m.Disk != 0 && m.Disk != b.Disk
	m.Disk = b.Disk
	if replaced {
		env.Reached("controlplane: a machine had lost its disk")
		s.lost(env, b.Machine)
	}
	all := Plans{}
	for i := range s.Services {
		all.Plans = append(all.Plans, s.Services[i].plan())
	}
	return all
}

// lost handles the loss of a machine's disk. It updates the plans so that the machine fetches each of its volumes again
// from another machine.
func (s *state) lost(env nodes.Env, id nodes.ID) {
	for _, x := range s.Services {
		s.change(env, x.Want.Service, string(id), func(v *Volume) bool {
			if !slices.Contains(slices.Concat(v.Pair, v.Holders), id) {
				return false
			}
			others := slices.DeleteFunc(slices.Clone(v.Holders), func(other nodes.ID) bool { return other == id })
			if len(others) == 0 { // the last full copy is lost, so the volume is never served again
				v.Epoch, v.From = v.Epoch+1, id
				return true
			}
			v.Holders = others
			if slices.Contains(v.Pair, id) || v.From == id {
				v.Epoch, v.From = v.Epoch+1, others[0]
			}
			return true
		})
	}
}

// change passes each volume of a service to a callback, which may modify the volume. If the callback returns true for
// any volume, the service gets a new plan with the modified volumes.
func (s *state) change(env nodes.Env, service, cause string, change func(*Volume) bool) {
	x := s.service(service)
	if s.bug == cleanerByAge && len(x.Plans) == 0 {
		return
	}
	p := x.plan()
	p.Volumes = slices.Clone(p.Volumes)
	changed := false
	for i := range p.Volumes {
		changed = change(&p.Volumes[i]) || changed
	}
	if !changed {
		return
	}
	s.Generation++
	p.Generation, p.Leaving, p.Cause, p.Remedy = s.Generation, x.Staying, cause, "copy"
	x.Plans = append(slices.Clone(x.Plans), p)
	env.Emit(Planned{s.region, p})
}
