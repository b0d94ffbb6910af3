package labstest

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A view is the test function for one kind of fault. It injects and heals a fault, and checks what a client sees
// before, during and after the fault.
type view func(w *world, k nemesis.Kind, f nemesis.Fault)

// views maps each kind of fault to its test function, except for the kinds that [Misuse] tests.
var views = map[string]view{
	"partition":   cut,
	"clog":        cut,
	"loss":        cut,
	"lost-reply":  cut,
	"corrupt":     cut,
	"slow":        late,
	"reorder":     shuffled,
	"duplicate":   shuffled,
	"kill":        silent,
	"power-loss":  silent,
	"pause":       silent,
	"wipe":        silent,
	"restart-all": restarted,
	"upgrade":     restarted,
	"clock":       skewedClock,
	"disk":        damagedDisk,
}

// Faults tests every form of every kind of fault that a runtime supports, on one cluster. It fails if a kind has no
// test function. The last parameter lists the kinds that the runtime is known not to support.
func Faults(t *testing.T, start func(nodes.Spec) (labs.Cluster, error), kinds []nemesis.Kind, cannot ...string) {
	w := newWorld(t, start)
	for _, k := range kinds {
		if _, elsewhere := misuses[k.Name]; elsewhere || k.OnlyGo {
			continue
		}
		if k.Name == nemesis.Client { // the engine implements it, and not the runtime
			continue
		}
		see := views[k.Name]
		if see == nil {
			t.Errorf("the fault %s has no entry in views or misuses", k.Name)
			continue
		}
		for i, form := range k.Forms {
			t.Run(k.Name+":"+form, func(t *testing.T) {
				w.t = t
				f := k.Draw(rand.New(rand.NewPCG(uint64(i), 1)), w.ground, form)
				if f.Kind == "" {
					t.Fatal("the five-node test topology has no target for this fault")
				}
				if why := f.Refused(w.c, w.ground); why != "" {
					if !slices.Contains(cannot, k.Name) && !f.Is(lateCopies) && !f.Is(oneMessage) {
						t.Fatal(why)
					}
					t.Skip(why)
				}
				f.For = 2 * time.Second
				if !w.answered(w.ways()) {
					t.Fatal("some requests got no reply although no fault is active")
				}
				see(w, k, f)
			})
		}
		w.t = t
		if k.Name == "power-loss" && w.losses > 0 && w.taken == 0 && !t.Failed() {
			t.Error("no power loss discarded any unsynced write")
		}
	}
}

// hit returns the nodes that f will target.
func (w *world) hit(f nemesis.Fault) []nodes.ID {
	if len(f.Nodes) == 0 {
		return w.resolve(f.Role)
	}
	return f.Nodes
}

// cut tests faults that block links. Requests must time out on exactly the routes that use those links.
func cut(w *world, k nemesis.Kind, f nemesis.Fault) {
	if f.Is(oneMessage) {
		overtaken(w, k, f)
		return
	}
	switch k.Name {
	case "loss":
		f.Quality = &nodes.Quality{LossPerMille: 1000}
	case "corrupt":
		f.Quality = &nodes.Quality{CorruptPerMille: 1000}
	case "lost-reply":
		f.Quality = &nodes.Quality{Cut: true}
	}
	if f.Every > 0 {
		f.Every = 4 * time.Second
	}
	mute, before := nodes.ID(""), 0 // the node whose replies are lost, and its number of notes
	if i := slices.IndexFunc(f.Links, func(l nodes.Link) bool { return l.To == nodes.Clients }); k.Name == "lost-reply" && i >= 0 {
		mute = f.Links[i].From
		before = w.state(mute).Notes
	}
	s, heal := w.inject(k, f)
	dead := append(slices.Clone(s.Cuts), s.Hurts...)
	open := func(y route) bool {
		return !slices.ContainsFunc(y.links(), func(l nodes.Link) bool { return slices.Contains(dead, l) })
	}
	if !slices.ContainsFunc(w.ways(), func(y route) bool { return !open(y) }) {
		w.t.Errorf("no request route uses the links %v", dead)
	}
	w.passes(open)
	if f.Every > 0 && !w.answered(w.ways()) {
		w.t.Error("a flapping link never delivered a message")
	}
	held := false
	if k.Name == "clog" {
		y := w.ways()[slices.IndexFunc(w.ways(), func(y route) bool { return !open(y) })]
		w.c.Call(client, y.to, ask{y.via}, longTimeout, func(_ any, ok bool) { held = ok })
		w.run(noReplyTimeout)
	}
	if mute != "" {
		if r := w.call(mute, note{}, noReplyTimeout); r != nil {
			w.t.Errorf("got the reply %v from %s, whose replies should be lost", r, mute)
		}
	}
	heal()
	if k.Name == "clog" && !w.until(func() bool { return held }) {
		w.t.Error("a held message was never delivered")
	}
	if mute != "" && w.state(mute).Notes != before+1 {
		w.t.Errorf("%s had %d notes and was sent one more, but now has %d", mute, before, w.state(mute).Notes)
	}
}

// oneMessage is a fault that a runtime may refuse although it can clog links.
const oneMessage = "clog:message"

// overtaken tests the fault that holds one message. One request must wait for the heal, and later requests must pass.
func overtaken(w *world, k nemesis.Kind, f nemesis.Fault) {
	s, heal := w.inject(k, f)
	ways := w.ways()
	y := ways[slices.IndexFunc(ways, func(y route) bool {
		return slices.ContainsFunc(y.links(), func(l nodes.Link) bool { return slices.Contains(s.Hurts, l) })
	})]
	answered := false
	w.c.Call(client, y.to, ask{y.via}, longTimeout, func(_ any, ok bool) { answered = ok })
	w.run(noReplyTimeout)
	if !w.answered([]route{y}) || answered {
		w.t.Errorf("a later request did not overtake the held one on the route %v", y)
	}
	heal()
	if !w.until(func() bool { return answered }) {
		w.t.Error("a held message was never delivered")
	}
}

// late tests faults that slow links down. Every request must be answered, with one delay for each slow link on its
// route.
func late(w *world, k nemesis.Kind, f nemesis.Fault) {
	const delay = 300 * time.Millisecond
	f.Quality = &nodes.Quality{Delay: delay}
	s, heal := w.inject(k, f)
	got := w.ask(w.ways(), longTimeout)
	slowest := time.Duration(0)
	for _, y := range w.ways() {
		least := time.Duration(0)
		for _, l := range y.links() {
			if slices.Contains(s.Hurts, l) {
				least += delay
			}
		}
		slowest = max(slowest, least)
		if took, ok := got[y]; !ok || took < least {
			w.t.Errorf("route %v took %s (answered: %v), want at least %s", y, took, ok, least)
		}
	}
	if slowest == 0 {
		w.t.Error("no route was slow")
	}
	heal()
	if f.Form == "link" {
		spread(w, k, f, delay)
	}
}

// A linkRefuser is a cluster that cannot inject every network fault, for example for lack of a kernel feature.
type linkRefuser interface {
	// Refuses returns why q cannot be applied to the links, or "" if it can.
	Refuses(links []nodes.Link, q nodes.Quality) string
}

// spread checks a Pareto-distributed delay: no delay is under half of the mean, and some are under the mean.
func spread(w *world, k nemesis.Kind, f nemesis.Fault, mean time.Duration) {
	f.Quality = &nodes.Quality{Delay: mean, Spread: nodes.Pareto}
	if c, refuses := w.c.(linkRefuser); refuses && c.Refuses(f.Links, *f.Quality) != "" {
		return
	}
	s, heal := w.inject(k, f)
	harmed := func(y route) (n time.Duration) {
		for _, l := range y.links() {
			if slices.Contains(s.Hurts, l) {
				n++
			}
		}
		return n
	}
	slow := slices.DeleteFunc(w.ways(), func(y route) bool { return harmed(y) == 0 })
	under := 0
	for range 10 {
		for y, took := range w.ask(slow, longTimeout) {
			if least := harmed(y) * mean / 2; took < least {
				w.t.Errorf("route %v took %s, want at least %s", y, took, least)
			}
			if took < harmed(y)*mean {
				under++
			}
		}
	}
	if under == 0 {
		w.t.Errorf("no delay was below the mean of %s", mean)
	}
	heal()
}

// shuffled tests faults that duplicate or reorder messages. Every message must still arrive.
func shuffled(w *world, k nemesis.Kind, f nemesis.Fault) {
	if f.Is(lateCopies) {
		repeated(w, k, f)
		return
	}
	f.Quality = &nodes.Quality{DuplicatePerMille: 1000}
	if k.Name == "reorder" {
		f.Quality = &nodes.Quality{ReorderPerMille: 500}
	}
	s, heal := w.inject(k, f)
	bad := s.Hurts[slices.IndexFunc(s.Hurts, func(l nodes.Link) bool { return l.From[0] != l.To[0] })] // to another region
	got := w.send(bad)
	if k.Name == "reorder" && got.Swapped <= byThemselves || k.Name == "duplicate" && got.Twice == 0 {
		w.t.Errorf("from %s to %s: %+v", bad.From, bad.To, got)
	}
	for _, y := range w.ways() {
		l := nodes.Link{From: y.to, To: y.via}
		if y.via != "" && !slices.Contains(s.Hurts, l) {
			w.orderly(l, "without a fault")
			break
		}
	}
	heal()
	w.orderly(bad, "healed")
}

// lateCopies is a fault that a runtime may refuse although it can duplicate messages.
const lateCopies = "duplicate:late"

// repeated checks that every message arrives a second time, even if the fault is healed first.
func repeated(w *world, k nemesis.Kind, f nemesis.Fault) {
	f.Quality = &nodes.Quality{LatePerMille: 1000, LateWithin: 2 * time.Second}
	s, heal := w.inject(k, f)
	bad := s.Hurts[0]
	w.send(bad)
	heal()
	w.run(f.Quality.LateWithin)
	if !w.until(func() bool { return w.state(bad.To).Twice == marks }) {
		w.t.Errorf("from %s to %s: %+v", bad.From, bad.To, w.state(bad.To))
	}
	w.c.(nemesis.LateCopies).DropLateCopies()
	w.orderly(bad, "healed")
}

// orderly checks that a link delivers each message once and in order. On real time a busy machine may occasionally reorder
// messages, so orderly allows several attempts.
func (w *world) orderly(l nodes.Link, how string) {
	w.t.Helper()
	for range 6 {
		got := w.send(l)
		if got.Twice > 0 {
			w.t.Errorf("%s, from %s to %s: %+v", how, l.From, l.To, got)
		}
		if got.Swapped <= byThemselves {
			return
		}
	}
	w.t.Errorf("%s, messages from %s to %s were reordered in every attempt", how, l.From, l.To)
}

const (
	marks        = 30
	byThemselves = 3 // marks that may be reordered without a fault
)

// send sends a batch of numbered messages over a link, and returns the receiver's state once all have arrived.
func (w *world) send(l nodes.Link) (got told) {
	w.t.Helper()
	w.batch++
	if w.call(l.From, mark{l.To, w.batch, marks}, longTimeout) == nil {
		w.t.Errorf("%s does not answer", l.From)
	}
	if !w.until(func() bool { got = w.state(l.To); return got.Batch == w.batch && got.Marks == marks }) {
		w.t.Errorf("sent %d marks from %s to %s, but %d arrived", marks, l.From, l.To, got.Marks)
	}
	w.run(100 * time.Millisecond) // wait for duplicates
	return w.state(l.To)
}

// silent tests faults that kill or pause nodes. The nodes must not reply during the fault, and must come back with the
// expected data.
func silent(w *world, k nemesis.Kind, f nemesis.Fault) {
	if k.Name != "wipe" {
		w.age()
	}
	ids := w.hit(f)
	synced, written := map[nodes.ID]told{}, map[nodes.ID]told{}
	for _, id := range ids {
		w.notes(id, 1, note{Sync: true})
		synced[id] = w.state(id)
		w.notes(id, 5, note{})
		written[id] = w.state(id)
	}
	s, heal := w.inject(k, f)
	if !slices.Equal(s.Nodes, ids) {
		w.t.Errorf("the fault hit %v, want %v", s.Nodes, ids)
	}
	w.passes(func(y route) bool { return !slices.Contains(ids, y.to) && !slices.Contains(ids, y.via) })
	heard := false
	w.c.Call(client, ids[0], ask{}, longTimeout, func(_ any, ok bool) { heard = ok })
	w.run(10 * time.Millisecond)
	heal()
	for _, id := range ids {
		now := w.state(id)
		right := false
		switch k.Name {
		case "kill":
			right = now.Boot == "restart" && now.Notes == written[id].Notes
		case "power-loss":
			right = now.Boot == "restart" && now.Notes >= synced[id].Notes && now.Notes <= written[id].Notes
			w.losses++
			w.taken += written[id].Notes - now.Notes
		case "wipe":
			right = now.Notes == 0 && (now.Boot == "replaced" || now.Boot == "new" && !w.told())
			w.renewed = w.c.Now()
		case "pause":
			right = now.Born == written[id].Born && now.Notes == written[id].Notes
			if !w.until(func() bool { return heard }) {
				w.t.Error("a request to a paused node was never answered")
			}
		}
		if !right || now.Damaged || (now.Born == written[id].Born) != (k.Name == "pause") {
			w.t.Errorf("%s had %d notes, %d of them synced; its state is now %+v", id, written[id].Notes, synced[id].Notes, now)
		}
	}
}

// restarted tests faults that restart nodes. The nodes must be back, with all their data, before the fault is healed.
func restarted(w *world, k nemesis.Kind, f nemesis.Fault) {
	w.age()
	before := map[nodes.ID]told{}
	for _, id := range f.Nodes {
		w.notes(id, 2, note{})
		before[id] = w.state(id)
	}
	_, heal := w.inject(k, f)
	for _, id := range f.Nodes {
		var now told
		if !w.until(func() bool { now = w.state(id); return now.Born != before[id].Born }) || now.Boot != "restart" || now.Notes != before[id].Notes {
			w.t.Errorf("%s had %d notes; its state is now %+v", id, before[id].Notes, now)
		}
	}
	heal()
}

// A reading is the value of a node's clock at some cluster time in the interval [from, to].
type reading struct{ clock, from, to time.Duration }

func (w *world) look(at nodes.ID) (r reading) {
	w.t.Helper()
	if !w.until(func() bool {
		r.from = w.c.Now()
		state, ok := w.call(at, read{}, noReplyTimeout).(told)
		r.clock, r.to = time.Duration(state.Clock), w.c.Now()
		return ok
	}) {
		w.t.Fatalf("%s did not report its clock", at)
	}
	return r
}

// gained returns the lower and upper bound of how far a clock ran ahead of cluster time between two readings.
func gained(a, b reading) (least, most time.Duration) {
	return b.clock - a.clock - (b.to - a.from), b.clock - a.clock - (b.from - a.to)
}

// skewedClock tests clock faults.
func skewedClock(w *world, k nemesis.Kind, f nemesis.Fault) {
	const far, exact = time.Hour, 50 * time.Millisecond
	switch f.Form {
	case "jump":
		f.Offset = -far
	case "drift":
		f.DriftPPM = 1_000_000
	case "strobe":
		f.Offset, f.Every = far, 2*time.Second
	default:
		w.t.Fatalf("clock:%s has no check", f.Form)
	}
	ids := w.hit(f)
	before := map[nodes.ID]reading{}
	for _, id := range ids {
		before[id] = w.look(id)
	}
	_, heal := w.inject(k, f)
	for _, id := range ids {
		off, on := false, false
		if !w.until(func() bool {
			least, most := gained(before[id], w.look(id))
			switch f.Form {
			case "jump":
				off, on = true, least <= -far+exact && most >= -far-exact
			case "drift":
				off, on = true, least > time.Second
			default:
				off, on = off || most < far/2, on || least > far/2
			}
			return off && on
		}) {
			w.t.Errorf("the clock of %s does not show the effect of %v (off: %v, on: %v)", id, f, off, on)
		}
	}
	heal()
	for _, id := range ids {
		if least, most := gained(before[id], w.look(id)); least > exact || most < -exact {
			w.t.Errorf("the clock of %s is still %s to %s ahead after the heal", id, least, most)
		}
	}
}

// damagedDisk tests disk faults.
func damagedDisk(w *world, k nemesis.Kind, f nemesis.Fault) {
	w.age()
	ids := w.hit(f)
	before := map[nodes.ID]told{}
	for _, id := range ids {
		w.notes(id, 2, note{Sync: true})
	}
	if f.Damage.Form == nodes.Rollback {
		w.run(6 * time.Second) // so that there is an older state to roll back to
	}
	for _, id := range ids {
		w.notes(id, 2, note{Sync: true})
		before[id] = w.state(id)
	}
	gone := func(y route) bool { return !slices.Contains(ids, y.to) && !slices.Contains(ids, y.via) }
	switch form := f.Damage.Form; form {
	case nodes.BitFlip, nodes.Torn, nodes.Truncate, nodes.Misdirect, nodes.Rollback:
		_, heal := w.inject(k, f)
		w.passes(gone)
		heal()
		for _, id := range ids {
			if now := w.state(id); !now.Damaged || now.Notes >= before[id].Notes || form == nodes.Torn && now.Notes != before[id].Notes-1 {
				w.t.Errorf("%s had %d synced notes; its state is now %+v", id, before[id].Notes, now)
			}
		}
		w.renew(ids)
	case nodes.Full, nodes.FailedFsync:
		_, heal := w.inject(k, f)
		for _, id := range ids {
			if r := w.call(id, note{Sync: true}, noReplyTimeout); r != nil {
				w.t.Errorf("got the reply %v from %s, whose disk failed", r, id)
			}
		}
		w.passes(gone)
		heal()
		for _, id := range ids {
			if now := w.state(id); now.Damaged || now.Notes < before[id].Notes || now.Boot != "restart" {
				w.t.Errorf("%s had %d synced notes; its state is now %+v", id, before[id].Notes, now)
			}
		}
	case nodes.SlowFsync:
		f.Damage.Delay = 300 * time.Millisecond
		_, heal := w.inject(k, f)
		for _, id := range ids {
			began := w.c.Now()
			if w.notes(id, 1, note{Sync: true}); w.c.Now()-began < f.Damage.Delay {
				w.t.Errorf("a write on %s took only %s, although each fsync is delayed by %s", id, w.c.Now()-began, f.Damage.Delay)
			}
		}
		w.passes(func(route) bool { return true })
		heal()
	default:
		w.t.Fatalf("disk:%s has no check", form)
	}
}

// Upgrade does a rolling upgrade of all nodes to the binary at the path bin, and checks that they then report the given
// edition (the name of the build).
func Upgrade(t *testing.T, start func(nodes.Spec) (labs.Cluster, error), bin, edition string) {
	w := newWorld(t, start)
	k, form, err := nemesis.Parse("upgrade:rolling:bin=" + bin)
	if err != nil {
		t.Fatal(err)
	}
	f := k.Draw(rand.New(rand.NewPCG(1, 1)), w.ground, form)
	if why := f.Refused(w.c, w.ground); why != "" {
		t.Fatal(why)
	}
	f.For = 2 * time.Second
	editions := func() (all []string) {
		for _, id := range f.Nodes {
			all = append(all, w.state(id).Edition)
		}
		return slices.Compact(all)
	}
	if got := editions(); slices.Contains(got, edition) {
		t.Fatalf("the nodes have the editions %v before the upgrade", got)
	}
	_, heal := w.inject(k, f)
	if !w.until(func() bool { return slices.Equal(editions(), []string{edition}) }) {
		t.Errorf("some nodes never reported the edition %s", edition)
	}
	heal()
	if got := editions(); !slices.Equal(got, []string{edition}) {
		t.Errorf("the nodes have the editions %v after the upgrade", got)
	}
}
