package queue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes/internal/describe"
)

// A topic holds the parts of the state that some requests, replies and names refer to.
type topic struct {
	spans     []span // the shards that overlap one of these
	records   []Name // only Producer and Number are set
	consumers []string
}

func topicOf(about []any) (t topic) {
	shard := func(name string) {
		if at, ok := spanOf(name); ok {
			t.spans = append(t.spans, at)
		}
	}
	record := func(producer string, number uint64) {
		if name := (Name{Producer: producer, Number: number}); !slices.Contains(t.records, name) {
			t.records = append(t.records, name)
		}
	}
	for _, v := range about {
		switch v := v.(type) {
		case string:
			if name, _, isShard := strings.Cut(v, "@"); isShard {
				shard(name)
			} else if i := strings.LastIndexByte(v, '/'); i > 0 {
				if number, err := strconv.ParseUint(v[i+1:], 10, 64); err == nil {
					record(v[:i], number)
				}
			}
		case Send:
			t.spans = append(t.spans, span{home: v.Home, from: HashOf(v.Key), to: HashOf(v.Key)})
			record(v.Producer, v.Number)
		case Read:
			shard(v.Shard.Range)
		case Poll:
			shard(v.Shard.Range)
			t.consumers = append(t.consumers, v.Group)
		case Commit:
			shard(v.Shard.Range)
			t.consumers = append(t.consumers, v.Group)
		case Join:
			t.consumers = append(t.consumers, v.Group)
		case Leave:
			t.consumers = append(t.consumers, v.Group)
		case Split:
			shard(v.Range)
		case Merge:
			shard(v.Left)
			shard(v.Right)
		case Promote:
			t.spans = append(t.spans, span{home: v.Home, from: 1}) // it overlaps no shard
		case PromoteNow:
			t.spans = append(t.spans, span{home: v.Home, from: 1})
		}
	}
	return t
}

// DescribeState words the records, shards and consumer groups that about refers to; see [replicated.State].
func (m *machine) DescribeState(about []any, say func(subject, value string)) {
	t := topicOf(about)
	var regimes []Keyspace
	for _, s := range m.list {
		overlaps := func(o span) bool { return o.home == s.home && max(o.from, s.from) <= min(o.to, s.to) }
		if slices.ContainsFunc(t.spans, overlaps) || t.spans == nil && t.records != nil {
			s.describe(t, say)
			regimes = append(regimes, m.regime(s.home).Keyspace)
		}
	}
	for _, tail := range m.tails {
		describeRecords(&tail.Lines, t.records, "the records set aside from "+tail.Shard.String(), say)
	}
	for _, r := range m.regimes {
		sink := m.sinks[r.Home]
		for _, record := range t.records {
			if name := namesText(record.Producer, record.Number, 1); sink != nil && !sink.names.lacks(name) {
				say(name+" in the sink of keyspace "+r.Home, describe.Count(1+int(sink.again[name]), "effect"))
			}
		}
		for _, group := range t.consumers {
			if g := m.memberships[coordinated(r.Home, group)]; g != nil {
				say("consumer group "+group+" of keyspace "+r.Home, fmt.Sprintf("generation %d, members %v", g.Number, g.Members))
			}
		}
	}
	if m.directory != nil {
		regimes = m.directory.Keyspaces
	}
	for _, k := range regimes {
		if slices.ContainsFunc(t.spans, func(o span) bool { return o.home == k.Home }) {
			_, frozen := m.frozen[k.Home]
			say("keyspace "+k.Home, "served by region "+k.Region+describe.If(frozen, ", frozen"))
		}
	}
}

func (s *shard) describe(t topic, say func(subject, value string)) {
	name := s.Shard.String()
	stored := describeRecords(&s.Lines, t.records, name, say)
	for _, r := range t.records {
		if p := s.lookUp(&s.producers, r.Producer); p != nil {
			say("dedup state of "+r.Producer+" in "+name, p.text(stored))
		}
	}
	for _, c := range s.groups {
		if slices.Contains(t.consumers, c.Group) || t.consumers == nil && t.records == nil {
			say("cursor of group "+c.Group+" in "+name, fmt.Sprintf("offset %d, generation %d", c.Seq, c.Generation)+
				describe.If(!c.Open, ", waiting for the parents")+describe.If(c.Tentative, ", only reserved"))
		}
	}
	status := describe.If(s.Own, "the original") + describe.If(!s.Own, "a mirror") + describe.If(s.Sealed, ", sealed") +
		describe.If(s.First > 1, fmt.Sprintf(", dropped before offset %d", s.First))
	if !s.Own || s.Sealed || t.records == nil { // otherwise each send would be a change
		status += fmt.Sprintf(", ends at %d", s.end())
	}
	say("shard "+name, status)
}

// text returns the last number of a producer, and the numbers of those records whose offsets it no longer has.
func (p *producer) text(records []Name) string {
	text := fmt.Sprintf("last number %d", p.Last)
	for _, r := range records {
		covers := func(u run) bool { return u.Number <= r.Number && r.Number < u.Number+u.Count }
		if r.Producer == p.Name && r.Number <= p.Last && !slices.ContainsFunc(p.Runs, covers) {
			text += fmt.Sprintf(", no offset for number %d", r.Number)
		}
	}
	return text
}

// describeRecords words the offsets at which lines has each of the records, and returns the records that it has.
func describeRecords(lines *lineLog, records []Name, where string, say func(subject, value string)) (has []Name) {
	for _, r := range records {
		var offsets []string
		for _, c := range lines.chunks {
			for i := range c.lines {
				if l := &c.lines[i]; l.Number == r.Number && l.Producer == r.Producer {
					offsets = append(offsets, strconv.FormatUint(l.Seq, 10))
				}
			}
		}
		if offsets != nil {
			say(namesText(r.Producer, r.Number, 1)+" in "+where, "at offset "+strings.Join(offsets, " and at "))
			has = append(has, r)
		}
	}
	return has
}
