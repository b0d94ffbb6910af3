//go:build linux

package queue_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/cmd"
	"faultlab/labs/designs/queue"
	"faultlab/labs/internal/sizetest"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

func TestMain(m *testing.M) { sizetest.Main(m, func() int { return cmd.Main(queue.Lab()) }) }

// BenchmarkRealSize builds a backlog of 250 MB in one shard, on real processes in two regions with no latency.
func BenchmarkRealSize(b *testing.B) {
	b.Run("small", func(b *testing.B) { newBacklog(b, 100, 100).run(math.Inf(1)) })
	b.Run("large", func(b *testing.B) { newBacklog(b, 200_000, 1).run(4) })
	b.Run("failover", func(b *testing.B) { newBacklog(b, 100, 100).failOver() })
}

const (
	backlogBytes     = 250e6
	backlogProducers = 8
	backlogKey       = "cat" // in group A1
)

// A backlog is a cluster, and the sends that it has acknowledged.
type backlog struct {
	*sizetest.Cluster
	b                 *testing.B
	origin, mirror    []nodes.ID
	shard             q.Shard
	valueBytes, batch int
	offsets           []uint64 // of each send
}

func newBacklog(b *testing.B, valueBytes, batch int) *backlog {
	t, err := queue.Lab().Topology(9)
	if err != nil {
		b.Fatal(err)
	}
	t.Members, t.RoundTrips = t.Members[:6], nil
	t.Knobs = map[string]int64{"split-rate": math.MaxInt32, "retention": int64(10 * time.Second)}
	return &backlog{
		Cluster: sizetest.New(b, q.System(), t), b: b, origin: t.In("A"), mirror: t.In("B"), shard: q.First("A")[0],
		valueBytes: valueBytes, batch: batch,
	}
}

func (c *backlog) run(maxRSSPerByte float64) {
	c.Start(c.origin...)
	c.commit(0) // the shard retains its records for this group
	size := sizetest.Size(backlogBytes)
	c.fillTo(size / 100)
	baseline := c.fillTo(size / 50)
	c.b.ReportMetric(baseline, "CPU-µs/send-at-1%")
	c.fillTo(size / 2)
	c.reportAtMost(c.fillTo(size), 2*baseline, "CPU-µs/send") // the data doubles, so this includes one snapshot
	_, peak := c.RSS()
	c.b.ReportMetric(float64(peak)/float64(c.end()), "RSS-B/record")
	c.catchUpMirror()
	changes := c.LeaderChanges()
	_, peak = c.RSS()
	c.reportAtMost(float64(peak)/float64(size), maxRSSPerByte, "RSS/data")

	c.catchUpFollower()
	_, peak = c.RSS()
	c.restartAndReadBack()
	_, restarted := c.RSS()
	c.reportAtMost(float64(max(peak, restarted))/float64(size), maxRSSPerByte, "recovery-RSS/data")

	changes -= c.LeaderChanges()
	c.expire()
	c.reportAtMost(float64(changes+c.LeaderChanges()), 0, "leader-changes")
}

// reportAtMost reports a metric. At the full size, it fails the benchmark if the metric exceeds the limit.
func (c *backlog) reportAtMost(value, limit float64, unit string) {
	c.b.ReportMetric(value, unit)
	c.b.Logf("%.1f %s", value, unit) // a failed benchmark prints no metrics
	if value > limit && !testing.Short() {
		c.b.Errorf("%s is %.1f, want at most %.1f", unit, value, limit)
	}
}

func (c *backlog) end() uint64 { return uint64(len(c.offsets) * c.batch) }

func (c *backlog) commit(seq uint64) {
	sizetest.Must[q.Committed](c.Cluster, c.origin[0], q.Commit{Home: "A", Group: "g", Shard: c.shard, Seq: seq})
}

// send returns the send with index i. Each of its values starts with the record's number.
func (c *backlog) send(producer, i int) q.Send {
	s := q.Send{Home: "A", Key: backlogKey, Producer: fmt.Sprint("p", producer), Number: uint64(i*c.batch + 1)}
	for k := range uint64(c.batch) {
		s.Values = append(s.Values, fmt.Sprintf("%010d", s.Number+k)+strings.Repeat("x", c.valueBytes-10))
	}
	return s
}

// fillTo sends records until their values have the given bytes. It returns the CPU time of all nodes per send, in µs.
func (c *backlog) fillTo(bytes int) float64 {
	sent, leader, cpu := len(c.offsets), c.Leader("A1"), c.CPUSeconds()
	sends := max(1, bytes/(c.valueBytes*c.batch)-sent)
	c.offsets = append(c.offsets, make([]uint64, sends)...)
	sizetest.Parallel(c.b, backlogProducers, sends, func(producer, i int) error {
		ok, err := sizetest.Call[q.SendOK](c.Cluster, leader, c.send(producer, sent+i))
		c.offsets[sent+i] = ok.Seq
		return err
	})
	return 1e6 * (c.CPUSeconds() - cpu) / float64(sends)
}

// state returns the shard as a node's region has it.
func (c *backlog) state(id nodes.ID) q.State {
	return sizetest.Must[q.Described](c.Cluster, id, q.Describe{Home: "A"}).Shards[0]
}

// catchUpMirror starts region B. Until its mirror has the backlog, each local send must succeed at its first attempt.
func (c *backlog) catchUpMirror() {
	began, end := time.Now(), c.end()
	var slowest time.Duration
	c.Start(c.mirror...)
	for ; c.state(c.mirror[0]).End < end; time.Sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(c.b.Context(), time.Second)
		sent := time.Now()
		ok, err := sizetest.Once[q.SendOK](ctx, c.Cluster, c.origin[0], c.send(0, len(c.offsets)))
		cancel()
		if err != nil {
			c.b.Fatalf("send while the mirror catches up: %v", err)
		}
		slowest = max(slowest, time.Since(sent))
		c.offsets = append(c.offsets, ok.Seq)
		if time.Since(began) > 2*time.Minute {
			c.b.Fatal("the mirror does not catch up")
		}
	}
	c.b.ReportMetric(time.Since(began).Seconds(), "mirror-s")
	c.b.ReportMetric(float64(slowest.Milliseconds()), "slowest-send-ms")
}

// catchUpFollower makes a follower miss sends, and catch up with a snapshot.
func (c *backlog) catchUpFollower() {
	follower := c.origin[(slices.Index(c.origin, c.Leader("A1"))+1)%len(c.origin)]
	c.Kill(follower)
	c.fillTo(int(c.end())*c.valueBytes + 6<<20) // more than a snapshot leaves in the log
	c.snapshotWithout(follower)
	want := c.state(c.Leader("A1"))
	c.b.ReportMetric(c.CatchUp("A1", follower).Seconds(), "follower-s")
	sizetest.Must[q.Done](c.Cluster, follower, q.Lead{Group: "A1", Node: follower})
	if got := c.state(follower); got.End != want.End || got.Sum != want.Sum {
		c.b.Fatalf("the follower has %+v, want %+v", got, want)
	}
}

// snapshotWithout waits until the other members of A1 have a snapshot with all sends. That takes two snapshots, because
// one may be in progress.
func (c *backlog) snapshotWithout(follower nodes.ID) {
	const taken = "raft: snapshot taken"
	for range 2 {
		before := map[nodes.ID]int{}
		for _, id := range c.origin {
			before[id] = c.Reached(id, taken)
		}
		delete(before, follower)
		sizetest.Must[q.Done](c.Cluster, c.Leader("A1"), q.SnapshotNow{Group: "A1"})
		for id, times := range before {
			c.Await(id, taken, times+1)
		}
	}
}

// restartAndReadBack kills all nodes. It then reads every acknowledged record, and compares the mirror's checksum.
func (c *backlog) restartAndReadBack() {
	c.fillTo(0) // one more send, just before the kill
	began := time.Now()
	c.Restart()
	want := c.state(c.origin[0])
	c.b.ReportMetric(time.Since(began).Seconds(), "restart-s")
	leader := c.Leader("A1")
	sizetest.Parallel(c.b, backlogProducers, len(c.offsets), func(_, i int) error {
		got, err := sizetest.Call[q.Records](c.Cluster, leader, q.Read{Shard: c.shard, After: c.offsets[i] - 1, Max: c.batch})
		same := func(r q.Record, value string) bool { return r.Value == value }
		if err == nil && !slices.EqualFunc(got.Records, c.send(0, i).Values, same) {
			return fmt.Errorf("send %d is not at offset %d", i, c.offsets[i])
		}
		return err
	})
	sizetest.Retry(c.b, func() error {
		if got := c.state(c.mirror[0]); got.End != c.end() || got.Sum != want.Sum {
			return fmt.Errorf("after %d records the mirror has %+v, and its origin %+v", c.end(), got, want)
		}
		return nil
	})
}

// expire commits the whole backlog at once, and waits until both regions have dropped it.
func (c *backlog) expire() {
	c.commit(c.end())
	sizetest.Retry(c.b, func() error {
		if first := c.state(c.mirror[0]).First; first <= c.end() {
			return fmt.Errorf("the mirror still has the records from offset %d on", first)
		}
		return nil
	})
}

// failOver lets a consumer join late, builds the backlog while region B is down, and promotes B as soon as it starts.
func (c *backlog) failOver() {
	c.Start()
	c.joinLate()
	c.Kill(c.mirror...)
	c.fillTo(int(c.end())*c.valueBytes + sizetest.Size(backlogBytes))
	c.Start(c.mirror...)
	backlogged := c.end()
	later := c.promoteUnderLoad()
	began := time.Now()
	c.consume(later)
	c.b.ReportMetric(time.Since(began).Seconds(), "consume-s")
	c.b.ReportMetric(float64(backlogged), "records")
}

// joinLate registers a consumer group once the shard has logged that the mirror has its first records.
func (c *backlog) joinLate() {
	c.fillTo(10_000 * c.valueBytes)
	sizetest.Retry(c.b, func() error {
		if s := c.state(c.origin[0]); s.AgeMs < 10_000 || c.state(c.mirror[0]).End < s.End {
			return fmt.Errorf("the first records are %d ms old, or not mirrored", s.AgeMs)
		}
		return nil
	})
	a := sizetest.Must[q.Assigned](c.Cluster, c.origin[0], q.Join{Home: "A", Group: "g", Member: "m"})
	sizetest.Must[q.Records](c.Cluster, c.origin[0],
		q.Poll{Home: "A", Group: "g", Member: "m", Generation: a.Generation, Shard: c.shard, Max: 1})
}

// promoteUnderLoad requests the promotion of region B between sends, until B has acknowledged one. It returns the
// acknowledgements of those sends.
func (c *backlog) promoteUnderLoad() (acks []q.SendOK) {
	began := time.Now()
	var slowest time.Duration
	for ; len(acks) == 0 || acks[len(acks)-1].Shard == c.shard; time.Sleep(20 * time.Millisecond) {
		if len(acks)%10 == 0 {
			ctx, cancel := context.WithTimeout(c.b.Context(), time.Second)
			_, _ = sizetest.Once[q.Done](ctx, c.Cluster, c.origin[0], q.Promote{Home: "A", To: "B"}) // sends show the outcome
			cancel()
		}
		sent := time.Now()
		acks = append(acks, sizetest.Must[q.SendOK](c.Cluster, c.origin[0], c.send(0, len(c.offsets)+len(acks))))
		slowest = max(slowest, time.Since(sent))
		if time.Since(began) > 5*time.Minute {
			c.b.Fatal("the promotion does not complete")
		}
	}
	c.b.ReportMetric(time.Since(began).Seconds(), "promotion-s")
	c.b.ReportMetric(float64(slowest.Milliseconds()), "slowest-send-ms")
	return acks
}

// consume polls the key's records in region B as the group's only member. They must be those of the backlog and then those
// of the later sends, in the order of their acknowledged offsets.
func (c *backlog) consume(later []q.SendOK) {
	sends := map[q.SendOK]int{}
	for i, seq := range c.offsets {
		sends[q.SendOK{Shard: c.shard, Seq: seq}] = i
	}
	for i, ok := range later {
		sends[ok] = len(c.offsets) + i
	}
	gateway, received := c.mirror[0], 0
	for _, shard := range []q.Shard{c.shard, later[len(later)-1].Shard} {
		var want []string // the rest of the current send
		for after, end := uint64(0), uint64(1); after < end; {
			a := sizetest.Must[q.Assigned](c.Cluster, gateway, q.Join{Home: "A", Group: "g", Member: "m"})
			got := sizetest.Must[q.Records](c.Cluster, gateway,
				q.Poll{Home: "A", Group: "g", Member: "m", Generation: a.Generation, Shard: shard, After: after})
			for _, r := range got.Records {
				after++
				if i, starts := sends[q.SendOK{Shard: shard, Seq: after}]; starts && len(want) == 0 {
					want = c.send(0, i).Values
				}
				if len(want) == 0 || r.Seq != after || r.Value != want[0] {
					c.b.Fatalf("offset %d of %v has the wrong record %+v", after, shard, r)
				}
				want = want[1:]
			}
			end = got.End
			received += len(got.Records)
			sizetest.Must[q.Committed](c.Cluster, gateway,
				q.Commit{Home: "A", Group: "g", Member: "m", Generation: a.Generation, Shard: shard, Seq: after})
		}
	}
	if sent := (len(c.offsets) + len(later)) * c.batch; received != sent {
		c.b.Fatalf("the consumer received %d of %d records", received, sent)
	}
}
