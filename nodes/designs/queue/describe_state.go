package queue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/internal/plural"
	"faultlab/nodes/internal/describe"
)

// A topic holds the parts of the state that some requests, replies and names refer to.
type topic struct {
	spans     []span // the shards that overlap one of these
	records   []Name // only Producer and Number are set
	consumers []string
	homes     []string // the keyspaces that a request names as a whole
	flipped   []Flip
	retention bool // a reply says that records were dropped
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
		case SendOK:
			shard(v.Shard.Range)
		case Gone:
			t.retention = true
		case Flip:
			shard(v.Shard.Range)
			t.flipped = append(t.flipped, v)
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
			t.homes = append(t.homes, v.Home)
		case PromoteNow:
			t.homes = append(t.homes, v.Home)
		case Report:
			t.homes = append(t.homes, v.Home)
		case Resend:
			t.homes = append(t.homes, v.Home)
		case Reconcile:
			t.homes = append(t.homes, v.Home)
		case Describe:
			t.homes = append(t.homes, v.Home)
		}
	}
	return t
}

// covers reports whether the topic includes a shard. Records whose shard is unknown may be in any shard.
func (t topic) covers(s Shard) bool {
	if t.spans == nil {
		return t.records != nil || slices.Contains(t.homes, s.Home())
	}
	at, _ := spanOf(s.Range)
	return slices.ContainsFunc(t.spans, func(o span) bool {
		return o.home == at.home && max(o.from, at.from) <= min(o.to, at.to)
	})
}

// names reports whether the topic includes a keyspace, or one of its shards.
func (t topic) names(home string) bool {
	return slices.Contains(t.homes, home) || slices.ContainsFunc(t.spans, func(o span) bool { return o.home == home })
}

// DescribeState words the records, shards and consumer groups that about refers to; see [replicated.State].
func (m *machine) DescribeState(about []any, say func(subject, value string)) {
	t := topicOf(about)
	for _, tail := range m.tails {
		if n := tail.Lines.len; n > 0 && t.covers(tail.Shard) {
			where := "records set aside from " + tail.Shard.String()
			say(where, fmt.Sprintf("%s from offset %d", plural.Count(n, "record"), tail.Lines.at(0).Seq))
			describeRecords(&tail.Lines, t.records, "the "+where, say)
		}
	}
	var homes []string // of the shards that are described
	for _, s := range m.list {
		if t.covers(s.Shard) {
			s.describe(t, say)
			homes = describe.AddKeys(homes, s.home)
		}
	}
	for _, h := range m.handovers {
		if t.covers(h.Child.Shard) {
			say("handover of "+h.Child.Shard.String()+" from "+h.From.String(), "pending")
		}
	}
	for _, r := range m.regimes {
		m.describeConsumers(r.Home, t, say)
		if t.names(r.Home) && slices.Contains(homes, r.Home) {
			_, frozen := m.frozen[r.Home]
			say("keyspace "+r.Home, "served by region "+r.Region+describe.If(frozen, ", frozen"))
		}
	}
	if t.retention && homes != nil {
		say("retention clock of group "+m.Name, fmt.Sprintf("%d ms, keeps records for %d ms", m.clock, m.settings.RetentionMs))
	}
	if m.directory != nil {
		m.directory.describe(t, say)
	}
}

// describeConsumers words the sink and the consumer groups of a keyspace.
func (m *machine) describeConsumers(home string, t topic, say func(subject, value string)) {
	sink := m.sinks[home]
	for _, record := range t.records {
		if name := namesText(record.Producer, record.Number, 1); sink != nil && !sink.names.lacks(name) {
			say(name+" in the sink of keyspace "+home, plural.Count(1+int(sink.again[name]), "effect"))
		}
	}
	for _, group := range t.consumers {
		if g := m.memberships[coordinated(home, group)]; g != nil {
			say("consumer group "+group+" of keyspace "+home,
				fmt.Sprintf("generation %d, members %v, %s", g.Number, g.Members, plural.Count(len(g.Shards), "shard")))
		}
	}
}

func (r *Regimes) describe(t topic, say func(subject, value string)) {
	for _, k := range r.Keyspaces {
		if !t.names(k.Home) {
			continue
		}
		say("keyspace "+k.Home, "served by region "+k.Region+describe.If(slices.Contains(r.Lossless, k.Home), ", promoted without loss"))
		for _, s := range k.Lineage {
			if t.covers(s.At.Shard) {
				say("declared end of "+s.At.Shard.String(), fmt.Sprint("offset ", s.End))
			}
		}
	}
	if len(r.Removed) > 0 {
		say("removed regions", strings.Join(r.Removed, " and "))
	}
}

func (s *shard) describe(t topic, say func(subject, value string)) {
	name := s.Shard.String()
	describeRecords(&s.Lines, t.records, name, say)
	for _, f := range t.flipped {
		if f.Shard == s.Shard && s.First <= f.Seq && f.Seq <= s.end() {
			l := s.line(f.Seq)
			say(fmt.Sprintf("offset %d of %s", f.Seq, name), namesText(l.Producer, l.Number, 1)+", key "+l.Key)
		}
	}
	say("shard "+name, s.status(t))
	for _, r := range t.records {
		if p := s.lookUp(&s.producers, r.Producer); p != nil {
			say("dedup state of "+r.Producer+" in "+name, p.text(t.records, s.window))
		}
	}
	for _, c := range s.groups { // the cursor of any group holds back retention
		if slices.Contains(t.consumers, c.Group) || t.retention || t.consumers == nil && t.records == nil {
			say("cursor of group "+c.Group+" in "+name, c.text())
		}
	}
	if t.retention && s.Copied > 0 {
		say("all mirrors of "+name, fmt.Sprint("up to offset ", s.Copied))
	}
}

func (s *shard) status(t topic) string {
	text := describe.If(s.Own, "the original") + describe.If(!s.Own, "a mirror")
	if len(s.Parents) > 0 {
		text += ", child of " + shardsText(s.Parents)
	} else if s.Epoch > 1 {
		text += ", without parents"
	}
	text += describe.If(s.Merging != nil, ", merging") + describe.If(s.Sealed, ", sealed") +
		describe.If(len(s.Children) > 0, ", continues in "+shardsText(s.Children)) +
		describe.If(s.First > 1, fmt.Sprintf(", dropped before offset %d", s.First))
	if !s.Own || s.Sealed || t.records == nil { // otherwise each send would be a change
		text += fmt.Sprintf(", ends at %d", s.end())
	}
	return text
}

func (c *cursor) text() string {
	return fmt.Sprint("offset ", c.Seq) + describe.If(c.Generation > 0, fmt.Sprint(", generation ", c.Generation)) +
		describe.If(!c.Open, ", waiting for the parents") + describe.If(c.Reserved, ", only reserved")
}

// text returns the last number of a producer, and the numbers of those records whose offsets it does not have.
func (p *producer) text(records []Name, window int) string {
	text := fmt.Sprintf("last number %d", p.Last)
	for _, r := range records {
		covers := func(u run) bool { return u.Number <= r.Number && r.Number < u.Number+u.Count }
		switch {
		case r.Producer != p.Name || r.Number > p.Last || slices.ContainsFunc(p.Runs, covers):
		case r.Number <= p.Floor:
			text += fmt.Sprintf(", has forgotten number %d (the window is %s)", r.Number, plural.Count(window, "send"))
		default:
			text += fmt.Sprintf(", no offset for number %d", r.Number)
		}
	}
	return text
}

// describeRecords words the offsets at which lines has each of the records. It reads the lines once. The deduplication
// state cannot replace that pass, because it lists only one copy of a record, and may be wrong.
func describeRecords(lines *lineLog, records []Name, where string, say func(subject, value string)) {
	if len(records) == 0 {
		return
	}
	var numbers uint64 // a filter, with one bit for each remainder of a number
	for _, r := range records {
		numbers |= 1 << (r.Number % 64)
	}
	offsets := make([][]string, len(records))
	for l := range lines.all {
		if numbers&(1<<(l.Number%64)) == 0 {
			continue
		}
		if i := slices.Index(records, Name{Producer: l.Producer, Number: l.Number}); i >= 0 {
			offsets[i] = append(offsets[i], strconv.FormatUint(l.Seq, 10))
		}
	}
	for i, r := range records {
		if offsets[i] != nil {
			say(namesText(r.Producer, r.Number, 1)+" in "+where, "at offset "+strings.Join(offsets[i], " and at "))
		}
	}
}
