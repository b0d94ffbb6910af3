package queue

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// description is [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case command:
		return commandDescription(v)
	case Send:
		d = describe.Text("%s to key %s", namesText(v.Producer, v.Number, len(v.Values)), v.Key)
		d.Text += describe.If(!strings.HasPrefix(v.Key, v.Home+"/"), " of keyspace "+v.Home)
		const maxValues = 4
		if len(v.Values) <= maxValues && cmp.Or(v.Values...) != "" {
			d.Text += ": " + describe.Join(v.Values, " and ", valueText)
		}
	case SendOK:
		d = onShard(v.Shard, "stored at offset %d of %s", v.Seq, v.Shard)
	case Taken:
		d = description(v.At)
	case Poll:
		d = onShard(v.Shard, "%s after offset %d (%s)", v.Shard, v.After, consumerText(v.Member, v.Group, v.Generation))
		d.Text += maxText(v.Max) + describe.If(v.WaitMs > 0, fmt.Sprintf(", waits up to %d ms", v.WaitMs))
	case Read:
		d = onShard(v.Shard, "%s after offset %d%s", v.Shard, v.After, maxText(v.Max))
	case Records:
		d = onShard(v.Shard, "%s%s ends at %d", describe.If(v.Copy, "the mirror of "), v.Shard, v.End)
		d.Text += describe.If(v.Sealed, " and is sealed") + describe.If(v.LagMs > 0, fmt.Sprintf(" (lag %d ms)", v.LagMs))
		d.Text += recordsText(v.Records)
		d.Keys = recordKeys(d.Keys, v.Records)
	case Gone:
		d = onShard(v.Shard, "retention has dropped the records of %s before offset %d", v.Shard, v.First)
	case Commit:
		d = onShard(v.Shard, "offset %d of %s (%s)", v.Seq, v.Shard, consumerText(v.Member, v.Group, v.Generation))
	case Committed:
		d = describe.Text("the consumer group is at offset %d", v.Seq)
	case Join:
		d = describe.Text("%s as a member of consumer group %s of keyspace %s", v.Member, v.Group, v.Home)
	case Leave:
		d = describe.Text("%s as a member of consumer group %s of keyspace %s", v.Member, v.Group, v.Home)
	case Assigned:
		d = describe.Text("generation %d: %s", v.Generation, cursorsText(v.Shards))
	case Described:
		d = describe.Text("region %s serves the keyspace in generation %d; region %s has %s", v.Served, v.Generation, v.Region,
			describe.Clauses(v.Shards, State.text))
	case Delivered:
		d = describe.Text("%s delivered for the first time", plural.Count(v.Fresh, "record"))
	case Effected:
		d.Text = plural.Count(len(v.Names), "record") + " took effect"
		for i, n := range v.Counts[:min(len(v.Counts), len(v.Names))] {
			d.Text += describe.If(n != 1, fmt.Sprintf(", %s %d times", v.Names[i], n))
		}
	case Flip:
		d = onShard(v.Shard, "corrupt the record at offset %d of %s", v.Seq, v.Shard)
	case Freeze:
		d = describe.Text("the sends to keyspace %s, in generation %d", v.Home, v.Generation)
	case Survey:
		d.Text = "the shards of keyspace " + v.Home + ", for a promotion"
	case Deliver:
		d = describe.Text("the records %s to the sink of keyspace %s", describe.List(v.Names), v.Home)
	case Promote:
		d = describe.Text("region %s for keyspace %s", v.To, v.Home)
		d.Text += describe.If(v.Force, ", even with a loss")
	case PromoteNow:
		d = describe.Text("region %s for keyspace %s, by force", v.To, v.Home)
	case Takeover:
		d = describe.Text("keyspace %s by region %s, from generation %d: ", v.Home, v.Region, v.Generation)
		d.Text += describe.Clauses(v.Lineage, Stretch.text)
	case Frozen:
		d.Text = "takes no more sends, and has " + cursorsText(v.Shards)
	case Surveyed:
		d.Text = cmp.Or(describe.Clauses(v.Held, func(h Held) string {
			return Cursor{h.At.Shard, h.End}.text() + describe.If(h.Sealed, " (sealed)")
		}), "no shards")
	case Elsewhere:
		d.Text = "this group does not serve the request"
		if v.Frozen {
			d.Text = "this group takes no sends until a promotion is decided"
		}
		d.Text += describe.If(len(v.Known) > 0, "; it knows "+locationsText(v.Known))
	case Finish:
		d = onShard(v.Shard, "has consumer group %s finished %s?", v.Consumer, v.Shard)
	case SealRight:
		d = onShard(v.Right, "%s, to merge it with %s into %s", v.Right, v.Left.Shard, v.Child.Shard)
	case Reported:
		d.Text = tailsText(v.Tail)
	case TailHeld:
		d.Text = tailsText(v.Tail)
	case Stand:
		d.Text = "are these records on the lineage? " + describe.Clauses(v.Names, func(n Name) string {
			return namesText(n.Producer, n.Number, 1)
		})
	case PutBack:
		d = describe.Text("records that were set aside in keyspace %s%s", v.Home, recordsText(v.Records))
	case tentativeRefusal:
		d.Text = v.Refusal.Why + " (not confirmed yet)"
	case Report:
		d.Text = "the records set aside in keyspace " + v.Home + afterText(v.After)
	case TailOf:
		d.Text = "the records set aside in keyspace " + v.Home + afterText(v.After)
	case SumsAt:
		d.Text = "the checksums of " + cursorsText(v.Places)
	case Sums:
		d.Text = plural.Count(len(v.Sums), "checksum")
	case Reconciled:
		d.Text = comparedText(v.Compared, v.Repaired)
	case Compared:
		d.Text = comparedText(v.Compared, v.Repaired)
	case Adopt:
		d = onShard(v.Child, "shard %s", v.Child)
		describe.Try(func() { d = commandDescription(decode(v.Entry)) })
	case adoptPart:
		d = commandDescription(&v)
	case Pull:
		d = describe.Text("mirror %s asks for new records", v.By)
		for _, k := range v.Keyspaces {
			d.Text += describe.If(len(k.Shards) > 0, "; it has "+cursorsText(k.Shards))
		}
		d.Routine = true
	case Pulled:
		d = broughtDescription(v.From, v.Keyspaces)
		if v.Entry != nil {
			describe.Try(func() { d = commandDescription(decode(v.Entry)) })
		}
	case Regimes:
		d.Text = fmt.Sprintf("directory version %d: %s", v.Version, describe.Join(v.Keyspaces, ", ", Keyspace.text))
		d.Text += describe.If(len(v.Removed) > 0, fmt.Sprint("; removed regions ", v.Removed))
		d.Routine = true
	case Progress, Progressed, Locate, Located, Prefix, gauge, gauged, promotionPing, promotionPong, readDirectory:
		d.Routine = true
	case Sealed:
		d = onShard(v.Shard, "%s ends at offset %d, and continues in %v", v.Shard, v.Seq, v.Children)
		d.Group = v.Group
	case Serves:
		d = onShard(v.Shard, "takes sends to %s", v.Shard)
		d.Group = v.Group
	case Promoted:
		d.Text = Keyspace{Home: v.Home, Generation: v.Generation, Region: v.Region}.text() + ", with " + cursorsText(v.Declared)
	case nodes.LogRecord:
		if v.Log == regimesLog {
			var r Regimes
			pack.Read(v.Data, r.packStored)
			d = nodes.Description{Type: "regimes", Text: description(r).Text, Body: r}
		}
	case replicated.SavedState:
		d.Text = snapshotText(v.Data)
	}
	return d
}

func commandDescription(c command) (d nodes.Description) {
	switch c := c.(type) {
	case *put:
		d = description(c.Send)
		d.Type, d.Body = "send", c.Send
	case *claim:
		d = onShard(c.Shard, "%s for consumer group %s, generation %d", c.Shard, c.Group, c.Generation)
		if c.Generation == 0 { // it only creates the cursor
			d = onShard(c.Shard, "a cursor in %s for consumer group %s", c.Shard, c.Group)
		}
	case *open:
		d = onShard(c.Shard, "%s to consumer group %s, which has finished its parents", c.Shard, c.Group)
	case *commit:
		d = onShard(c.Shard, "offset %d of %s (group %s, generation %d)", c.Seq, c.Shard, c.Group, c.Generation)
		d.Body = Commit{Home: c.Shard.Home(), Group: c.Group, Generation: c.Generation, Shard: c.Shard, Seq: c.Seq}
	case *seal:
		d = onShard(c.Shard, "%s, which continues in %s", c.Shard,
			describe.Join(c.Births, " and ", func(b birth) string { return b.Child.Shard.String() }))
	case *adopt:
		d = onShard(c.Child.Shard, "%s from its parent %s, with the deduplication state of %s", c.Child.Shard, c.From,
			plural.Count(len(c.Producers)+len(c.Archive.entries), "producer"))
		d.Text += " and " + plural.Count(len(c.Cursors), "cursor") +
			describe.If(len(c.Parents) != 1, "; it has "+plural.Count(len(c.Parents), "parent"))
		d.Body = c.birth
	case *handed:
		d = onShard(c.Child, "%s over from its parent %s", c.Child, c.From)
	case *cancelMerge:
		d = onShard(c.Shard, "of %s into %s", c.Shard, c.Child)
	case *freeze:
		d = description(c.Freeze)
	case *survey:
		d = description(c.Survey)
	case *flip:
		d = description(c.Flip)
	case *adoptPart:
		child := c.Birth.Child.Shard
		d = onShard(child, "bytes %d to %d of %d for %s", c.Offset, c.Offset+uint64(len(c.Data)), c.Size, child)
		d.Body = c.Birth
	case *age:
		d = describe.Text("the retention clock by %d ms", c.Ms)
		d.Routine = true
	case *reserve:
		d = describe.Text("the records of keyspace %s for consumer group %s", c.Home, c.Group)
	case *release:
		d = describe.Text("the records of keyspace %s that were reserved for consumer group %s", c.Home, c.Group)
	case *settings:
		d = describe.Text("retention %d ms, producer-expiry %d ms, dedup-window %d, shard-records %d",
			c.RetentionMs, c.ProducerExpiryMs, c.DedupWindow, c.ShardRecords)
		d.Routine = true
	case *trimSink:
		d = describe.Text("all regions have the first %d names in the sink of keyspace %s", c.Copied, c.Home)
		d.Routine = true
	case *copied:
		d = broughtDescription(c.From, c.Keyspaces)
	case *learnt:
		d.Text = "that " + c.Keyspace.text() +
			describe.If(len(c.Keyspace.Lineage) > 0, ", with "+describe.Clauses(c.Keyspace.Lineage, Stretch.text))
	case *enlist:
		d = describe.Text("consumers %v of group %s, for the shards %s", c.Members, c.Group, describe.List(c.Shards))
	case *deliver:
		d = description(Deliver{c.Home, c.Names})
		d.Body = Deliver{c.Home, c.Names}
	case *takeover:
		d = description(c.Takeover)
	case *putBack:
		d = description(c.PutBack)
	case *startMerge:
		d = onShard(c.Shard, "of %s and %s into %s", c.Shard, c.Right.Shard, c.Child)
	case *expire:
		d.Text = "old records" + describe.If(len(c.Copied) > 0, "; all mirrors have "+cursorsText(c.Copied))
	case *rewrite:
		d = broughtDescription("the serving region", []Brought{{Shards: c.Shards}})
	case *repair:
		d.Text = comparedText(c.Compared, c.Firsts)
	}
	return d
}

// onShard returns a description that has the shard as its key.
func onShard(s Shard, format string, args ...any) nodes.Description {
	return nodes.Description{Text: fmt.Sprintf(format, args...), Keys: []string{s.String()}}
}

// broughtDescription describes what a mirror has pulled from a group. It is routine if no shard has changed.
func broughtDescription(from string, keyspaces []Brought) nodes.Description {
	d := nodes.Description{Keys: []string{}}
	var parts []string
	for _, k := range keyspaces {
		for _, u := range k.Shards {
			d.Keys = recordKeys(describe.AddKeys(d.Keys, u.Shard.String()), u.Records)
			records := slices.Clone(u.Records)
			for i := range records {
				records[i].Seq = u.After + 1 + uint64(i) // the log does not store it
			}
			dropped := describe.If(u.First > 1, fmt.Sprintf(" (dropped before offset %d)", u.First))
			parts = append(parts, u.Shard.String()+describe.If(u.Sealed, " (sealed)")+dropped+recordsText(records))
		}
		if len(k.Names) > 0 {
			parts = append(parts, "delivered names "+describe.List(k.Names))
		}
	}
	d.Routine = len(parts) == 0
	brought := describe.Join(parts, nodes.BatchSeparator, func(s string) string { return s })
	d.Text = "from " + from + ": " + cmp.Or(brought, "nothing new")
	return d
}

// namesText returns the names of n consecutive records of a producer.
func namesText(producer string, first uint64, n int) string {
	return fmt.Sprintf("%s/%d", producer, first) + describe.If(n > 1, fmt.Sprintf("..%d", first+uint64(n)-1))
}

// valueText returns a short value, or the size of a long one.
func valueText(value string) string {
	const most = 24
	if len(value) > most {
		return plural.Count(len(value), "byte")
	}
	return describe.Short(value)
}

// recordsText returns the offsets and names of records as a suffix, with one clause for each series of a producer:
// ": offset 1=c3/2, 2..10=c1/2..10".
func recordsText(records []Record) string {
	if len(records) == 0 {
		return ": no further records"
	}
	var series [][]Record
	for start, i := 0, 1; i <= len(records); i++ {
		last := records[i-1]
		if i == len(records) || !records[i].follows(last) {
			series, start = append(series, records[start:i]), i
		}
	}
	return ": offset " + describe.Clauses(series, func(s []Record) string {
		offsets := fmt.Sprint(s[0].Seq) + describe.If(len(s) > 1, fmt.Sprint("..", s[len(s)-1].Seq))
		return offsets + "=" + namesText(s[0].Producer, s[0].Number, len(s))
	})
}

// follows reports whether r has the offset and the name after those of last.
func (r Record) follows(last Record) bool {
	return r.Producer == last.Producer && r.Number == last.Number+1 && r.Seq == last.Seq+1
}

func tailsText(tails []Tail) string {
	return cmp.Or(describe.Join(tails, nodes.BatchSeparator, func(t Tail) string {
		return "set aside from " + t.Shard.String() + recordsText(t.Records) +
			describe.If(len(t.Resent) > 0, fmt.Sprintf(" (%d marked as resent)", len(t.Resent)))
	}), "no records are set aside")
}

func afterText(c Cursor) string {
	return describe.If(c.Seq > 0, fmt.Sprintf(", after offset %d of %s", c.Seq, c.Shard))
}

func comparedText(compared int, repaired []Cursor) string {
	return plural.Count(compared, "mirror") + " compared" + describe.If(len(repaired) > 0, "; differences in ") +
		describe.Clauses(repaired, func(c Cursor) string { return fmt.Sprintf("%s from offset %d", c.Shard, c.Seq) })
}

func locationsText(all []Location) string {
	return describe.Clauses(all, func(l Location) string { return l.Shard.String() })
}

// shardsText returns the parents or the children of a shard as one clause.
func shardsText(all []Location) string {
	return describe.Join(all, " and ", func(l Location) string { return l.Shard.String() })
}

func maxText(records int) string {
	return describe.If(records > 0, ", at most "+plural.Count(records, "record"))
}

func (s Stretch) text() string { return Cursor{s.At.Shard, s.End}.text() }

func (s State) text() string {
	text := s.Shard.String() + describe.If(s.First > 1, fmt.Sprint(" from offset ", s.First))
	return fmt.Sprintf("%s up to offset %d%s", text, s.End, describe.If(s.Sealed, " (sealed)"))
}

func recordKeys(keys []string, records []Record) []string {
	for _, r := range records {
		keys = describe.AddKeys(keys, r.Key)
	}
	return keys
}

func consumerText(member, group string, generation uint64) string {
	return fmt.Sprintf("%s in group %s, generation %d", member, group, generation)
}

func (c Cursor) text() string { return fmt.Sprintf("%s up to offset %d", c.Shard, c.Seq) }

func cursorsText(cursors []Cursor) string {
	return cmp.Or(describe.Clauses(cursors, Cursor.text), "no shards")
}

func (k Keyspace) text() string {
	return fmt.Sprintf("region %s serves keyspace %s", k.Region, k.Home) +
		describe.If(k.Generation > 0, fmt.Sprintf(" (promotion %d)", k.Generation))
}

// snapshotText counts the shards, records and producers of a snapshot.
func snapshotText(data []byte) string {
	m := &machine{tuning: new(Tuning), frozen: map[string]int64{}, memberships: map[string]*membership{}, sinks: map[string]*sink{}}
	m.revoked = map[string]uint64{}
	pack.Share(data, m.pack)
	records, producers := 0, 0
	for _, s := range m.list {
		records, producers = records+s.Lines.len, producers+s.remembered()
	}
	return fmt.Sprintf("%s, %s, the deduplication state of %s",
		plural.Count(len(m.list), "shard"), plural.Count(records, "record"), plural.Count(producers, "producer"))
}
