package controlplane

import (
	"slices"

	"faultlab/nodes"
)

// copyTicks is the number of ticks before a machine requests a copy of a volume, and between its retries. The delay is
// synthetic, and stands for the time to allocate space.
const copyTicks = 20

// A fetch is this machine's pending request for a copy of a volume.
type fetch struct {
	Fetch
	from  nodes.ID
	ticks int
}

// A held is this machine's copy of a volume. Each volume is stored on a pair of machines, and the first machine orders
// all writes. The first machine replies to a client only after the second machine has the same items on disk, in the
// same epoch. So both machines store every value that a client has seen, and so does any later copy.
type held struct {
	Copy
	at     map[string]int // by ID: the item's position, counted from 1
	known  int            // the number of items that the second machine has confirmed
	asked  bool           // the second machine has replied to a Mirror in this epoch
	number uint64         // the Number of the last Mirror
	waits  []wait
}

// A wait is a request that waits for confirmation from the second machine of the pair.
type wait struct {
	*job
	items  int    // the number of items that the second machine must have
	number uint64 // the second machine must answer the Mirror with this Number, or a later one
}

func hold(c Copy) *held {
	h := &held{Copy: c, at: map[string]int{}}
	h.Items = nil
	for _, x := range c.Items {
		h.add(x)
	}
	return h
}

func (h *held) add(x Item) {
	h.Items = append(h.Items, x)
	h.at[x.ID] = len(h.Items)
}

// volume returns a volume and its service from the current plans, or zero values if no plan contains the volume.
func (m *machine) volume(name string) (v Volume, service string) {
	for _, service := range sorted(m.plans) {
		for _, v := range m.plans[service].Volumes {
			if v.Name == name {
				return v, service
			}
		}
	}
	return Volume{}, ""
}

// serves returns this machine's copy of volume v if the machine may serve the volume, and nil otherwise. Three
// conditions must hold. The machine must be v.Pair[place]. Its copy must have the current epoch. The volume must not be
// moving to another pair of machines.
func (m *machine) serves(v Volume, place int, me nodes.ID) *held {
	h := m.held[v.Name]
	if h == nil || v.From != "" || v.Epoch != h.Epoch || v.Pair[place] != me {
		return nil
	}
	return h
}

// hold applies a new plan to this machine's volumes. It creates each new volume that is assigned to this machine, and
// starts to fetch each volume that is moving here. If this machine is the source of a move, hold advances the local
// copy to the new epoch. That prevents the volume's old pair of machines from serving further requests.
func (m *machine) hold(env nodes.Env, p *Plan) {
	me := env.ID()
	for _, v := range p.Volumes {
		h, mine := m.held[v.Name], slices.Contains(v.Pair, me)
		if f := m.fetching[v.Name]; f != nil && f.Epoch != v.Epoch {
			delete(m.fetching, v.Name)
		}
		switch {
		case mine && h == nil && v.From == "" && v.Epoch == 1:
			m.put(env, Copy{Volume: v.Name, Epoch: 1, Base: 1})
		case v.From == me && h != nil && h.Epoch != v.Epoch:
			m.checkSource(h, v)
			m.put(env, Copy{v.Name, v.Epoch, v.Base, h.Items})
		case v.From != "" && v.From != me && mine && (h == nil || h.Epoch != v.Epoch) && m.fetching[v.Name] == nil:
			m.fetching[v.Name] = &fetch{Fetch: Fetch{v.Name, v.Epoch}, from: v.From}
		}
	}
	m.reportVolumes(env)
}

func (m *machine) put(env nodes.Env, c Copy) {
	m.held[c.Volume] = hold(c)
	m.keep(env, record{Copies: []Copy{c}})
	env.Emit(m.runs())
}

// clean deletes this machine's copies of the volumes that have finished moving to other machines, according to a plan.
func (m *machine) clean(env nodes.Env, p *Plan) {
	for _, v := range p.Volumes {
		h := m.held[v.Name]
		if h == nil || v.From != "" || slices.Contains(v.Pair, env.ID()) {
			continue
		}
		env.Reached("controlplane: a copy that was moved was deleted")
		if m.bug == oldViewDeletes && h.Epoch > v.Epoch { // the bug erases the items, but the machine keeps serving the volume
			m.put(env, Copy{Volume: v.Name, Epoch: h.Epoch, Base: h.Base})
			continue
		}
		delete(m.held, v.Name)
		m.keep(env, record{Drop: v.Name})
		env.Emit(m.runs())
	}
}

// reportVolumes sends the controllers the epoch of this machine's copy of each moving volume.
func (m *machine) reportVolumes(env nodes.Env) {
	for _, service := range sorted(m.plans) {
		for _, v := range m.plans[service].Volumes {
			h := m.held[v.Name]
			if v.From == "" || h == nil {
				continue
			}
			for _, id := range m.layout.Controllers[m.region] {
				env.Send(id, Have{service, v.Name, h.Epoch})
			}
		}
	}
}

// give replies to a Fetch with this machine's copy, if the copy is of the requested epoch.
func (m *machine) give(env nodes.Env, to nodes.ID, b Fetch) {
	if h := m.held[b.Volume]; h != nil && h.Epoch == b.Epoch {
		env.Send(to, h.Copy)
	}
}

// take stores a copy that this machine has fetched, and reports it to the controllers.
func (m *machine) take(env nodes.Env, c Copy) {
	if f := m.fetching[c.Volume]; f == nil || f.Epoch != c.Epoch {
		return
	}
	delete(m.fetching, c.Volume)
	m.put(env, c)
	m.reportVolumes(env)
}

// atVolume handles a Store or a Read on the first machine of a pair. It appends the value of a new Store. The reply waits
// until the second machine has answered a Mirror: see mirrored.
func (m *machine) atVolume(env nodes.Env, j *job, h *held, other nodes.ID) {
	items := 0
	if j.Store != nil {
		if items = h.at[j.Store.ID]; items == 0 {
			x := Item{j.Store.ID, j.Store.Value}
			h.add(x)
			items = len(h.Items)
			m.keep(env, record{Volume: h.Volume, Items: []Item{x}})
		}
	}
	h.waits = append(h.waits, wait{j, items, h.number + 1})
	m.jobs = append(m.jobs, j)
	m.sendMirror(env, h, other)
}

// sendMirror sends the second machine the items that it has not confirmed. Until that machine has reported its item
// count, the message carries no items.
func (m *machine) sendMirror(env nodes.Env, h *held, other nodes.ID) {
	h.number++
	b := Mirror{Volume: h.Volume, Epoch: h.Epoch, Number: h.number, After: len(h.Items)}
	if h.asked {
		b.After, b.More = h.known, slices.Clip(h.Items[h.known:])
	}
	env.Send(other, b)
}

// mirror handles a Mirror on the second machine of a pair. It appends the items that the copy lacks, and replies with the
// item count.
func (m *machine) mirror(env nodes.Env, from nodes.ID, b Mirror) {
	v, _ := m.volume(b.Volume)
	if v.Epoch != b.Epoch { // also true if this machine does not know the volume
		return
	}
	h := m.serves(v, 1, env.ID())
	if h == nil {
		return
	}
	h.checkMirror(v, from, b)
	if known := max(0, len(h.Items)-b.After); known < len(b.More) { // known counts the items of More that the copy has
		for _, x := range b.More[known:] {
			h.add(x)
		}
		m.keep(env, record{Volume: h.Volume, Items: b.More[known:]})
	}
	env.Send(from, Mirrored{b.Volume, b.Epoch, b.Number, len(h.Items)})
}

// mirrored handles the second machine's confirmation, and replies to the requests that were waiting for it.
func (m *machine) mirrored(env nodes.Env, b Mirrored) {
	v, _ := m.volume(b.Volume)
	if v.Epoch != b.Epoch {
		return
	}
	h := m.serves(v, 0, env.ID())
	if h == nil {
		return
	}
	before := h.asked
	h.asked, h.known = true, max(h.known, b.Has)
	h.waits = slices.DeleteFunc(h.waits, func(w wait) bool {
		if w.items > h.known || w.number > b.Number {
			return false
		}
		switch {
		case w.Store != nil && w.Store.Value != h.Items[w.items-1].Value:
			m.answer(env, w.job, Passed{Why: "its id was already used for another value", Final: true})
		case w.Store != nil:
			m.answer(env, w.job, Passed{Stored: &Stored{w.items, h.Epoch}})
		default:
			all := &Values{make([]string, h.known), h.Epoch}
			for i := range all.Values {
				all.Values[i] = h.Items[i].Value
			}
			m.answer(env, w.job, Passed{Values: all})
		}
		return true
	})
	if !before && h.known < len(h.Items) {
		m.sendMirror(env, h, v.Pair[1])
	}
}

// tickVolumes sends the fetches that are due, and sends Mirror again for each volume that has waiting requests.
func (m *machine) tickVolumes(env nodes.Env) {
	for _, name := range sorted(m.fetching) {
		f := m.fetching[name]
		if f.ticks++; f.ticks%copyTicks == 0 {
			env.Send(f.from, f.Fetch)
		}
	}
	for _, name := range sorted(m.held) {
		h := m.held[name]
		h.waits = slices.DeleteFunc(h.waits, func(w wait) bool { return !slices.Contains(m.jobs, w.job) })
		if v, _ := m.volume(name); len(h.waits) > 0 && m.serves(v, 0, env.ID()) != nil {
			m.sendMirror(env, h, v.Pair[1])
		}
	}
}
