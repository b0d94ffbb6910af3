package queue

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/internal/requestfuzz"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

func FuzzRequests(f *testing.F) {
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Model: newModel, Damages: damages, Waits: undecided})
}

func damages(request any) bool {
	switch request.(type) {
	case q.Flip, q.PromoteNow, q.RemoveRegion:
		return true
	}
	return false
}

// undecided selects the replies that no retry changes. A read, poll or commit may name a shard that only a later split,
// promotion or commit makes readable. The outcome of a send beyond the deduplication window stays unknown.
func undecided(request, reply any) bool {
	no, is := reply.(q.NotNow)
	return is && (no.Why == q.TooOld || outcome(request, reply) == history.Failed && namesShard(request))
}

func namesShard(request any) bool {
	switch request.(type) {
	case q.Read, q.Poll, q.Commit:
		return true
	}
	return false
}

// A model holds the effects of all acknowledged requests. They commute, because replies name the offsets.
type model struct {
	topology  nodes.Topology
	records   map[q.Shard]map[uint64]q.Record
	committed map[progress]uint64
	delivered map[string][]string // by keyspace
	probes    uint64              // the model's own sends
}

func newModel(t nodes.Topology) requestfuzz.Model {
	return &model{
		topology: t, records: map[q.Shard]map[uint64]q.Record{}, committed: map[progress]uint64{},
		delivered: map[string][]string{},
	}
}

func (m *model) Step(round []requestfuzz.Exchange, _ requestfuzz.Send) error {
	for _, x := range round {
		switch out := x.Reply.(type) {
		case q.SendOK:
			if err := m.append(x.Request.(q.Send), out); err != nil {
				return err
			}
		case q.Committed:
			in := x.Request.(q.Commit)
			at := progress{in.Group, in.Shard}
			m.committed[at] = max(m.committed[at], in.Seq)
		case q.Delivered:
			in := x.Request.(q.Deliver)
			m.delivered[in.Home] = append(m.delivered[in.Home], in.Names...)
		case q.Gone:
			if _, after, _ := reading(x.Request); after >= out.First-1 {
				return fmt.Errorf("the records after offset %d are gone, but the shard starts at %d", after, out.First)
			}
		}
	}
	return nil
}

func (m *model) append(in q.Send, at q.SendOK) error {
	if m.records[at.Shard] == nil {
		m.records[at.Shard] = map[uint64]q.Record{}
	}
	for i, value := range in.Values {
		r := q.Record{Seq: at.Seq + uint64(i), Producer: in.Producer, Number: in.Number + uint64(i), Key: in.Key, Value: value}
		if old, taken := m.records[at.Shard][r.Seq]; taken && old != r {
			return fmt.Errorf("two records were acknowledged at offset %d of %v", r.Seq, at.Shard)
		}
		m.records[at.Shard][r.Seq] = r
	}
	return nil
}

func (m *model) Verify(send requestfuzz.Send) error {
	unlisted := maps.Clone(m.records)
	for _, home := range m.topology.Regions() {
		gateway := m.topology.In(home)[0]
		ask := func(request any) any { return send(gateway, request).Reply }
		gateway = m.topology.In(ask(q.Describe{Home: home}).(q.Described).Served)[0]
		m.probes++
		probe := q.Send{Home: home, Producer: "the model", Number: m.probes, Values: []string{"probe"}}
		if err := m.append(probe, ask(probe).(q.SendOK)); err != nil {
			return err
		}
		d := ask(q.Describe{Home: home}).(q.Described)
		for _, s := range d.Shards {
			delete(unlisted, s.Shard)
			if err := cmp.Or(m.verifyRecords(s, ask), m.verifyGroups(s, d.Generation, ask)); err != nil {
				return fmt.Errorf("shard %v: %w", s.Shard, err)
			}
		}
		if err := m.verifySink(home, ask); err != nil {
			return err
		}
	}
	if len(unlisted) > 0 {
		return fmt.Errorf("%d shards with acknowledged records are lost", len(unlisted))
	}
	return nil
}

// verifyRecords checks that a shard has exactly the acknowledged records, except those that a group has committed.
func (m *model) verifyRecords(s q.State, ask func(any) any) error {
	want := m.records[s.Shard]
	if s.End != uint64(len(want)) {
		return fmt.Errorf("it has %d records, but %d were acknowledged", s.End, len(want))
	}
	for after := uint64(0); after < s.End; {
		reply := ask(q.Read{Shard: s.Shard, After: after})
		if gone, is := reply.(q.Gone); is {
			after = gone.First - 1
			committed := slices.ContainsFunc(s.Cursors, func(c q.Reading) bool { return c.Seq >= after })
			if !committed {
				return fmt.Errorf("offset %d is gone, but no group has committed it", after)
			}
			continue
		}
		for _, r := range reply.(q.Records).Records {
			after++
			if r != want[after] {
				return fmt.Errorf("offset %d does not hold the acknowledged record", after)
			}
		}
	}
	return nil
}

// verifyGroups checks the cursors of a shard, and that a new member of each group is not refused.
func (m *model) verifyGroups(s q.State, promotions uint64, ask func(any) any) error {
	home := s.Shard.Home()
	for _, c := range s.Cursors {
		want := m.committed[progress{c.Group, s.Shard}]
		if c.Seq > want || c.Seq < want && generationOf(s.Shard) == promotions { // a promotion may lose a commit
			return fmt.Errorf("group %.40q is at offset %d, but committed %d", c.Group, c.Seq, want)
		}
		join := q.Join{Home: home, Group: c.Group, Member: "the model"}
		commit := q.Commit{Home: home, Group: c.Group, Member: join.Member, Shard: s.Shard}
		commit.Generation = ask(join).(q.Assigned).Generation
		if no, refused := ask(commit).(q.Refused); refused {
			return fmt.Errorf("a member of group %.40q is locked out: %s", c.Group, no.Why)
		}
	}
	return nil
}

// verifySink checks that exactly the delivered names have taken effect.
func (m *model) verifySink(home string, ask func(any) any) error {
	page := ask(q.Effects{Home: home}).(q.Effected)
	names := slices.Clone(page.Names)
	for page.More {
		page = ask(q.Effects{Home: home, After: names[len(names)-1]}).(q.Effected)
		names = append(names, page.Names...)
	}
	if want := slices.Compact(slices.Sorted(slices.Values(m.delivered[home]))); !slices.Equal(names, want) {
		return fmt.Errorf("the sink of %s lists %d names, which are not the %d delivered ones", home, len(names), len(want))
	}
	return nil
}

func TestLeadWithoutNodeIsInvalid(t *testing.T) {
	if !isInvalid(q.Lead{}) {
		t.Error("the request counts as valid")
	}
}
