package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/internal/restored"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/designs/multimaster"
	"faultlab/nodes/designs/queue"
	"faultlab/nodes/designs/rollout"
	"faultlab/nodes/designs/settlement"
)

// This file starts the nodes of this build in the simulator, on disks that a release wrote, and reads the data back.
// The folders in node-disks belong to real nodes, which were killed. They have snapshots and later log entries, and
// one node of each cluster had lost its folder and rejoined.

// openDataFolders reads the data that clients had stored in the cluster of a folder.
func openDataFolders(t *testing.T, dir string) {
	switch filepath.Base(dir) {
	case "store":
		readStore(startOnDataFolders(t, "multi-master", dir))
	case "queue":
		readQueue(startOnDataFolders(t, "queue", dir))
	case "ledger":
		readLedger(startOnDataFolders(t, "settlement", dir))
	default:
		t.Error("no test reads this cluster")
	}
}

// A restoredCluster is a simulated cluster on released disks.
type restoredCluster struct {
	*sim.Cluster
	t        *testing.T
	topology nodes.Topology
}

type diskReader func(nodes.ID) ([]nodes.StoredLog, error)

// startRestored starts the nodes of a design on the logs that readDisk returns. Missing knobs have their defaults.
func startRestored(t *testing.T, design string, knobs map[string]int64, readDisk diskReader) restoredCluster {
	all := designs.Labs()
	lab := all[slices.IndexFunc(all, func(l labs.Lab) bool { return l.Name == design })]
	system := restored.System(lab.System, func(id nodes.ID) []nodes.StoredLog {
		logs, err := readDisk(id)
		for _, log := range logs {
			err = cmp.Or(err, log.Damage)
		}
		if err != nil {
			t.Errorf("read the disk of %s: %v", id, err)
		}
		return logs
	})
	c := restoredCluster{t: t}
	var err error
	c.topology, err = lab.Topology(0)
	c.must(err)
	c.topology.Knobs = knobs
	c.Cluster, err = sim.Start(nodes.Spec{System: system, Topology: c.topology, Seed: 1})
	c.must(err)
	t.Cleanup(func() { c.Close() })
	return c
}

// startOnDataFolders starts the nodes that have a data folder in dir, an hour after they wrote it.
func startOnDataFolders(t *testing.T, design, dir string) restoredCluster {
	knobs := map[string]int64{"transfer-bytes": 4096} // as when the folders were written
	c := startRestored(t, design, knobs, func(id nodes.ID) ([]nodes.StoredLog, error) {
		return host.ReadDisk(filepath.Join(dir, string(id)))
	})
	var written time.Time
	for _, id := range c.topology.IDs() {
		if member, err := os.Stat(filepath.Join(dir, string(id), "member")); err == nil {
			written = member.ModTime()
		} else {
			c.must(c.Kill(t.Context(), id))
		}
	}
	for _, id := range c.topology.IDs() {
		c.must(c.Skew(t.Context(), id, written.Add(time.Hour).Sub(time.Unix(sim.Epoch, 0)), 0))
	}
	return c
}

func (c restoredCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c restoredCluster) equal(subject string, got, want any) {
	c.t.Helper()
	if !reflect.DeepEqual(got, want) {
		c.t.Fatalf("%s: got %.300s, want %.300s", subject, fmt.Sprint(got), fmt.Sprint(want))
	}
}

// awaitReply repeats a request for up to a minute, until the reply has the type T and meets the conditions.
func awaitReply[T any](c restoredCluster, node nodes.ID, request any, conditions ...func(T) bool) (reply T) {
	c.t.Helper()
	var last any
	for end := c.Now() + time.Minute; c.Now() < end; {
		returned := false
		c.Call(nodes.Member{ID: "client"}, node, request, 2*time.Second, func(r any, _ bool) { last, returned = r, true })
		for !returned {
			c.must(c.Run(c.Now() + 20*time.Millisecond))
		}
		reply, ok := last.(T)
		if ok && !slices.ContainsFunc(conditions, func(holds func(T) bool) bool { return !holds(reply) }) {
			return reply
		}
	}
	c.t.Fatalf("%s replies to %T with %T%.300s", node, request, last, fmt.Sprintf("%+v", last))
	return reply
}

// oneTo returns the integers 1 to n.
func oneTo(n int64) (all []int64) {
	for i := range n {
		all = append(all, i+1)
	}
	return all
}

// readStore reads 3,000 keys after two splits and two moves, three lists, and the accounts of two transfers.
func readStore(c restoredCluster) {
	appendOnce := func(number uint64, value int64) multimaster.Txn {
		op := multimaster.Op{F: multimaster.Append, Key: "A2/l", Value: value}
		return multimaster.Txn{Session: "ann", Number: number, Ops: []multimaster.Op{op}}
	}
	awaitReply[multimaster.TxnOK](c, "a1", appendOnce(40, 40)) // a retry, which must not append again
	reused := awaitReply[multimaster.TxnAborted](c, "a1", appendOnce(40, 0))
	c.equal("a reused number", reused.Cause, multimaster.CauseReused)

	read := func(keys ...string) []multimaster.Result {
		var txn multimaster.Txn
		for _, key := range keys {
			txn.Ops = append(txn.Ops, multimaster.Op{F: multimaster.Read, Key: key})
		}
		return awaitReply[multimaster.TxnOK](c, "b2", txn).Results
	}
	var keys []string
	for i := range 3000 {
		keys = append(keys, fmt.Sprintf("A1/k%04d", i))
	}
	var values []int64
	for part := range slices.Chunk(keys, 1000) {
		for _, r := range read(part...) {
			values = append(values, r.Int)
		}
	}
	c.equal("the keys", values, oneTo(3000))
	c.equal("the accounts", []int64{read("A1/ann")[0].Int, read("A2/bob")[0].Int, read("B2/eve")[0].Int}, []int64{50, 30, 20})
	c.equal("A1/long", read("A1/long")[0].List, append([]int64{0}, oneTo(1999)...))
	c.equal("A2/l", read("A2/l")[0].List, oneTo(40))
	c.equal("W1/l", read("W1/l")[0].List, []int64{7})

	aggregate := multimaster.Aggregate{Spans: []multimaster.Span{{From: "A1/k", To: "A1/l"}}}
	total := awaitReply(c, "a3", aggregate, func(a multimaster.Aggregated) bool { return a.Count == 3000 })
	c.equal("the sum of the keys", total.Sum, int64(3000*3001/2))
}

// readQueue reads the 40 records of each of 60 producers in every region, after two splits, a merge and a promotion.
// It also reads a consumer group's cursor and the sink's names.
func readQueue(c restoredCluster) {
	value := func(producer int, number uint64) string {
		return fmt.Sprintf("%d.%d.%d", producer, (number-1)/10, (number-1)%10)
	}
	places := map[string]queue.SendOK{} // of each producer's last send
	for p := range 60 {
		retry := queue.Send{Home: "A", Key: fmt.Sprint("key-", p), Producer: fmt.Sprint("p", p), Number: 31}
		for n := range uint64(10) {
			retry.Values = append(retry.Values, value(p, 31+n))
		}
		places[retry.Values[0]] = awaitReply[queue.SendOK](c, "a1", retry)
	}
	effects := awaitReply[queue.Effected](c, "a1", queue.Effects{Home: "A"})
	c.equal("the sink's names", effects.Names, []string{"p1/1", "p1/2", "p7/9"})

	consumed := queue.Shard{Range: "A/0000-3fff", Epoch: 1}
	for _, node := range []nodes.ID{"a2", "b2", "c2"} {
		described := awaitReply[queue.Described](c, node, queue.Describe{Home: "A"})
		c.equal("the serving region", described.Served, "B")
		stored := map[string]queue.SendOK{} // the place of each value
		count := 0
		for _, s := range described.Shards {
			after := uint64(0)
			if s.Shard == consumed {
				c.equal("the cursors", s.Cursors, []queue.Reading{{Group: "g", Seq: 5}})
				after = 5 // retention may drop the committed records
			}
			for after < s.End {
				read := queue.Read{Shard: s.Shard, After: after}
				for _, r := range awaitReply(c, node, read, func(r queue.Records) bool { return r.Records != nil }).Records {
					var p int
					fmt.Sscanf(r.Producer, "p%d", &p)
					c.equal("a record of "+r.Producer, r.Value, value(p, r.Number))
					stored[r.Value] = queue.SendOK{Shard: s.Shard, Seq: r.Seq}
					after = r.Seq
					count++
				}
			}
		}
		c.equal("the records and the distinct records", []int{count, len(stored)}, []int{2400 - 5, 2400 - 5})
		for v, place := range places {
			c.equal("the place of "+v, stored[v], place)
		}
	}
}

// readLedger reads the balances after 300 payments within and between shards, a region's rules, and a compacted log.
func readLedger(c restoredCluster) {
	const issuer = "EU1/@issue/EUR"
	payee := func(i int) string {
		if i%25 < 2 {
			return []string{"US1/eve/EUR", "EU2/ann/EUR"}[i%2]
		}
		return fmt.Sprintf("EU1/u%d/EUR", i%25)
	}
	pay := func(key, to string, amount int64) settlement.Pay {
		return settlement.Pay{Client: "EU1/shop", Key: key, From: issuer, To: to, Amount: amount, Within: 120000}
	}
	decide := func(p settlement.Pay) settlement.State {
		return awaitReply(c, "l1", p, func(r settlement.Paid) bool { return r.State != settlement.Accepted }).State
	}
	for _, i := range []int{0, 150, 299} {
		c.equal("a retry", decide(pay(fmt.Sprint("k", i), payee(i), 7)), settlement.Posted)
	}
	awaitReply[settlement.Conflict](c, "l1", pay("k0", payee(0), 8))
	c.equal("a payment above the limit of the US", decide(pay("new", "US1/eve/EUR", 501)), settlement.Voided)

	balances := map[string]int64{issuer: -7*300 - 100} // one payment of 100 was an exchange
	for i := range 300 {
		balances[payee(i)] += 7
	}
	for _, account := range slices.Sorted(maps.Keys(balances)) {
		b := awaitReply[settlement.Balance](c, "l2", settlement.GetBalance{Account: account})
		c.equal(account, []int64{b.Posted, b.Pending}, []int64{balances[account], 0})
	}
	entries := awaitReply[settlement.Entries](c, "l3", settlement.GetEntries{Shard: "EU1", Count: 1})
	c.equal("the log is compacted", entries.Base > 0, true)
	receipt := awaitReply[settlement.Receipt](c, "l3", settlement.GetReceipt{Client: "EU1/shop", Key: "k299"})
	c.equal("the receipt's state", receipt.Entry.State, settlement.Posted)
	for _, node := range []nodes.ID{"l1", "l2", "l3", "l4", "l5", "l6"} {
		head := awaitReply[settlement.Head](c, node, settlement.GetHead{Shard: "EU1", Size: receipt.Head.Size})
		c.equal("the root of "+string(node), head.Root, receipt.Head.Root)
		scrubbed := awaitReply[settlement.Scrubbed](c, node, settlement.Scrub{})
		c.equal("the damaged segments of "+string(node), scrubbed.Damaged, uint64(0))
	}
}

// The controllers replay their log, which runs the stored Starlark programs. The expected state is the run's final read.
func TestRolloutRecoversFromReleasedDisks(t *testing.T) {
	run := filepath.Join(unpackArchive(t, "testdata/released/e3f03a53.tar.gz"), "runs/rollout/20270108T181035Z-1")
	c := startRestored(t, "rollout", nil, func(id nodes.ID) ([]nodes.StoredLog, error) {
		return sim.ReadDisk(filepath.Join(run, "nodes", string(id), "disk"))
	})
	c.equal("the state", awaitReply[rollout.At](c, "ka", rollout.State{}), rollout.At{Entry: 33, Step: "A 5 %", Score: 100})
	awaitReply[rollout.Answer](c, "a1", rollout.Ask{User: 1, Input: "k0", Seen: 33})
}
