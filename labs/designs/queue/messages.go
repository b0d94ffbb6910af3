package queue

import (
	"fmt"

	"faultlab/labs"
	"faultlab/labs/internal/standard"
	q "faultlab/nodes/designs/queue"
)

const protocolIntro = "## The cluster\n\n" +
	"The nodes are `a1` to `c3`. The first letter of a name gives the node's region: A, B or C. A client sends its requests to\n" +
	"any node of its own region. Each region has a keyspace of its name, which starts with four shards of epoch 1:\n" +
	"`A/0000-3fff`, `A/4000-7fff`, `A/8000-bfff` and `A/c000-ffff`. The consensus groups A1 to A4 hold them.\n\n" +
	"A shard that gets more than 40 records per second for 4 s should split by itself (the knobs `split-rate` and `split-after`).\n" +
	"The guarantees about splits are unknown in a run in which no shard is split or merged.\n\n" +
	"The requests from `lead` on are sent only under the fault that their description names."

// protocol declares the requests that external nodes get.
func protocol() []labs.Endpoint {
	shard := q.Shard{Range: "A/0000-3fff", Epoch: 1}
	records := []q.Record{{Seq: 18, Producer: "p1", Number: 7, Key: "k3", Value: "v"}}
	gone := q.Gone{Shard: shard, First: 25}
	refused, notNow := q.Refused{Why: "the request is invalid"}, q.NotNow{Why: "there is no leader"}
	return []labs.Endpoint{
		{
			About: "Appends values to the shard that holds a key, all or none, at consecutive offsets.\n\n" +
				"A producer's numbers rise from 1, and may have gaps. A retry has the same numbers, and gets the original offset. A send\n" +
				"is refused if it was never appended and its producer has since used a higher number in that shard.",
			Request: q.Send{Home: "A", Key: "k3", Producer: "p1", Number: 7, Values: []string{"v", "w"}},
			Replies: []any{q.SendOK{Shard: shard, Seq: 18}, refused, notNow},
		}, {
			About: "Adds a consumer to a group, or renews its membership, and returns its shards.\n\n" +
				"A consumer that does not join again within 3 s (the knob `session-timeout`) is removed. From a group's\n" +
				"first join on, the shards keep each record until that group has committed it.",
			Request: q.Join{Home: "A", Group: "plain", Member: "c4"},
			Replies: []any{q.Assigned{Generation: 2, Shards: []q.Cursor{{Shard: shard, Seq: 12}}}, refused, notNow},
		}, {
			About:   "Removes a consumer from its group.",
			Request: q.Leave{Home: "A", Group: "plain", Member: "c4"},
			Replies: []any{q.Assigned{Generation: 3}, refused, notNow},
		}, {
			About: "Reads a shard for a consumer group.\n\n" +
				"A poll is refused if the group has a newer generation. The reply is `gone` if retention has dropped the first requested\n" +
				"record. A group may read a shard only after it has committed all records of the shard's parents.\n\n" +
				"A shard does not check `member`. It trusts each consumer to poll and commit only its assigned shards.",
			Request: q.Poll{Home: "A", Group: "plain", Member: "c4", Generation: 2, Shard: shard, After: 17, Max: 50, WaitMs: 200},
			Replies: []any{q.Records{Shard: shard, Records: records, End: 18}, gone, refused, notNow},
		}, {
			About: "Advances a group's committed offset (its cursor) in a shard.\n\n" +
				"A committed offset never decreases. A commit is refused if the group has a newer generation.\n" +
				"As in a poll, `member` is not checked.",
			Request: q.Commit{Home: "A", Group: "plain", Member: "c4", Generation: 2, Shard: shard, Seq: 18},
			Replies: []any{q.Committed{Seq: 18}, refused, notNow},
		}, {
			About:   "Reads a shard, or its mirror in the node's region, without a consumer group.",
			Request: q.Read{Shard: shard, After: 17, Max: 200},
			Replies: []any{q.Records{Shard: shard, Records: records, End: 18, Copy: true, LagMs: 60}, gone, refused, notNow},
		},
		standard.Endpoint("Returns the shards of a keyspace as the node's region has them.", q.Describe{Home: "A"},
			q.Described{Region: "B", Served: "A", Shards: []q.State{
				{Shard: shard, Group: "A1", End: 18, First: 1, Sum: 4711, Cursors: []q.Reading{{Group: "plain", Seq: 18}}},
			}}),
		{
			About:   "Delivers records to the keyspace's sink. Each name takes effect once, however often it is delivered.",
			Request: q.Deliver{Home: "A", Names: []string{"p1/7", "p1/8"}},
			Replies: []any{q.Delivered{Fresh: 2}, refused, notNow},
		}, {
			About: "Returns one page of the names that took effect at the sink.\n\n" +
				"The client requests the next page, after the last name, until it gets an empty page.",
			Request: q.Effects{Home: "A", After: "p1/6", Max: 2},
			Replies: []any{q.Effected{Names: []string{"p1/7", "p1/8"}, Counts: []uint64{1, 1}, More: true}, refused, notNow},
			Check:   checkEffects,
		},
		standard.Endpoint("Returns the region's tail: the records that it acknowledged and that a failover left out.\n\n"+
			"Without a failover the tail is empty. A report changes nothing, and counts every failover that preceded it.", q.Report{Home: "A"},
			q.Reported{Generation: 1, Tail: []q.Tail{{Shard: shard, Records: records}}}),
		standard.Operation("Sends the region's tail again, with the original producers and numbers.", q.Resend{Home: "A"}),
		standard.Endpoint("Compares the region's mirrors of a keyspace with the serving region, and repairs them.",
			q.Reconcile{Home: "A"}, q.Reconciled{Compared: 4}),
		standard.Operation("Transfers the leadership of a group (`--nemesis ops:transfer`).", q.Lead{Group: "A1", Node: "a2"}),
		standard.Operation("Splits the open shard that spans the middle of a range, if there is one (`--nemesis ops:split`, `ops:merge`).",
			q.Split{Range: "A/0000-3fff"}),
		standard.Operation("Merges the open shards that meet between two ranges, if there are two (`--nemesis ops:merge`, `ops:split`).",
			q.Merge{Left: "A/0000-1fff", Right: "A/2000-3fff"}),
		promoteEndpoint(),
		standard.Operation("Permanently stops keeping records for a lost region. Runs send it only to built-in nodes.\n\n"+
			"It is refused while the region serves a keyspace. A removed region is never promoted.", q.RemoveRegion{Region: "A"}),
		standard.Operation("Makes all members of a group take a snapshot (`--nemesis ops:snapshot`).", q.SnapshotNow{Group: "A1"}),
		standard.Operation("Makes the node rebuild its state of a group from a snapshot (`--nemesis ops:reload`).", q.Reload{Group: "A1"}),
	}
}

// checkEffects rejects a page in which a name has no count.
func checkEffects(_, reply any) error {
	if out, _ := reply.(q.Effected); len(out.Counts) < len(out.Names) {
		return fmt.Errorf(`the field "counts" of effected must have one element for each name: %d, not %d`, len(out.Names), len(out.Counts))
	}
	return nil
}

func promoteEndpoint() labs.Endpoint {
	e := standard.Operation("Makes a region serve a keyspace (`--nemesis ops:promote`).\n\n"+
		"While a node of the serving region answers, the reply is `not_yet` until all records are copied. Sends stop only for the last\n"+
		"of them. If the serving region is unreachable, the reply is `refused`. With `force`, the shards then end where the new\n"+
		"region's mirrors end. Despite a refusal, a later request may succeed. `ops:promote` sets `force`, and so does a request\n"+
		"of a plan or the playground that omits the field.\n\n"+
		"In `not_yet`, the optional integer `behind` counts the records that remain to be copied. In `done`, `\"lossy\":true`\n"+
		"means that acknowledged records may have been left out.", q.Promote{Home: "A", To: "B"})
	e.Planned = q.Promote{Force: true} // a plan injects faults
	return e
}
