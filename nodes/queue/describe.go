package queue

import (
	"cmp"
	"fmt"
	"slices"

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
		d = describe.Text("%s to key %s of keyspace %s", namesText(v.Producer, v.Number, len(v.Values)), v.Key, v.Home)
		d.Text += describe.If(slices.ContainsFunc(v.Values, func(s string) bool { return s != "" }),
			": "+describe.Join(v.Values, " ", describe.Short))
	case SendOK:
		d = onShard(v.Shard, "stored at offset %d of %s", v.Seq, v.Shard)
	case Taken:
		d = description(v.At)
	case Poll:
		d = onShard(v.Shard, "%s after offset %d (%s)", v.Shard, v.After, consumerText(v.Member, v.Group, v.Generation))
	case Read:
		d = onShard(v.Shard, "%s after offset %d", v.Shard, v.After)
	case Records:
		d = onShard(v.Shard, "%s of %s, which ends at %d", offsetsText(v.Records), v.Shard, v.End)
		d.Text += describe.If(v.Sealed, ", sealed") + describe.If(v.Copy, ", from a mirror") + recordsText(v.Records)
		d.Keys = recordKeys(d.Keys, v.Records)
	case Gone:
		d = onShard(v.Shard, "retention has dropped the records of %s before offset %d", v.Shard, v.First)
	case Commit:
		d = onShard(v.Shard, "offset %d of %s (%s)", v.Seq, v.Shard, consumerText(v.Member, v.Group, v.Generation))
	case Committed:
		d = describe.Text("the consumer group is at offset %d", v.Seq)
	case Join:
		d = describe.Text("%s joins consumer group %s of keyspace %s", v.Member, v.Group, v.Home)
	case Leave:
		d = describe.Text("%s leaves consumer group %s of keyspace %s", v.Member, v.Group, v.Home)
	case Assigned:
		d = describe.Text("generation %d: %s", v.Generation, cursorsText(v.Shards))
	case Described:
		d = describe.Text("region %s serves the keyspace in generation %d; region %s has %s", v.Served, v.Generation, v.Region,
			describe.Join(v.Shards, ", ", func(s State) string { return Cursor{s.Shard, s.End}.text() }))
	case Delivered:
		d = describe.Text("%s delivered for the first time", describe.Count(v.Fresh, "record"))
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
			describe.Count(len(c.Producers)+len(c.Archive.entries), "producer"))
		d.Body = c.birth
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
		d.Text = "that " + c.Keyspace.text()
	case *enlist:
		d = describe.Text("consumers %v of group %s, for the shards %s", c.Members, c.Group, describe.List(c.Shards))
	case *deliver:
		d.Body = Deliver{c.Home, c.Names}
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
			parts = append(parts, offsetsText(records)+" of "+u.Shard.String()+describe.If(u.Sealed, ", sealed")+
				recordsText(records))
		}
		if len(k.Names) > 0 {
			parts = append(parts, "delivered names "+describe.List(k.Names))
		}
	}
	d.Routine = len(parts) == 0
	d.Text = "from " + from + ": " + cmp.Or(describe.Join(parts, nodes.BatchSeparator, func(s string) string { return s }), "nothing new")
	return d
}

// namesText returns the names of n consecutive records of a producer.
func namesText(producer string, first uint64, n int) string {
	return fmt.Sprintf("%s/%d", producer, first) + describe.If(n > 1, fmt.Sprintf("..%d", first+uint64(n)-1))
}

func offsetsText(records []Record) string {
	switch len(records) {
	case 0:
		return "no records"
	case 1:
		return fmt.Sprintf("offset %d", records[0].Seq)
	}
	return fmt.Sprintf("offsets %d..%d", records[0].Seq, records[len(records)-1].Seq)
}

func recordsText(records []Record) string {
	return describe.If(len(records) > 0, ": ") + describe.Join(records, " ", func(r Record) string {
		return fmt.Sprintf("%d=%s", r.Seq, namesText(r.Producer, r.Number, 1))
	})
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
	return cmp.Or(describe.Join(cursors, ", ", Cursor.text), "no shards")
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
		describe.Count(len(m.list), "shard"), describe.Count(records, "record"), describe.Count(producers, "producer"))
}
