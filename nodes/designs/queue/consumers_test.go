package queue

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

func TestEveryShardHasOneReader(t *testing.T) {
	for members := 1; members < 5; members++ {
		for shards := range 9 {
			c := membership{}
			for i := range members {
				c.Members = append(c.Members, fmt.Sprint("m", i))
			}
			for i := range shards {
				c.Shards = append(c.Shards, Shard{"A/0", uint64(i)})
			}
			readers := map[Shard]int{}
			for _, m := range c.Members {
				if n := len(c.of(m)); n < shards/members || n > shards/members+1 {
					t.Errorf("of %d shards, one of %d members has %d", shards, members, n)
				}
				for _, s := range c.of(m) {
					readers[s]++
				}
			}
			for _, s := range c.Shards {
				if readers[s] != 1 {
					t.Errorf("with %d members %d read %v", members, readers[s], s)
				}
			}
			if c.of("stranger") != nil {
				t.Error("a stranger reads")
			}
		}
	}
}

func TestShardIsReadableAfterItsParentsUntilFullyRead(t *testing.T) {
	p, q, left, right, merged := Shard{"A/0", 1}, Shard{"A/1", 1}, Shard{"A/00", 2}, Shard{"A/01", 2}, Shard{"A/01-1", 3}
	all := []Standing{
		{Shard: p, Seq: 3}, {Shard: q, Seq: 9, Over: true},
		{Shard: left, Parents: []Location{{p, 1}}}, {Shard: right, Parents: []Location{{p, 1}}}, {Shard: merged, Parents: []Location{{right, 1}, {q, 2}}},
	}
	for _, c := range []struct {
		over []int
		want string
	}{
		{nil, "[{A/0@1 3}]"},
		{[]int{0}, "[{A/00@2 0} {A/01@2 0}]"},
		{[]int{0, 3}, "[{A/00@2 0} {A/01-1@3 0}]"},
	} {
		for _, i := range c.over {
			all[i].Over = true
		}
		if got := fmt.Sprint(readable(all)); got != c.want {
			t.Errorf("readable: %s, not %s", got, c.want)
		}
	}
	if got := readable(all[4:]); len(got) > 0 {
		t.Errorf("readable though nothing is known of its parents: %v", got)
	}
}

// retainsFor reports whether every shard of keyspace A keeps its records for a consumer group.
func (w *world) retainsFor(group string) bool {
	shards := until[Described](w, "A", 3*time.Second, Describe{"A"}).Shards
	return len(shards) > 0 && !slices.ContainsFunc(shards, func(s State) bool {
		return len(s.Cursors) == 0 || s.Cursors[0].Group != group
	})
}

func TestShardsKeepTheirRecordsForAGroupThatHasLeft(t *testing.T) {
	for name, next := range map[string]any{
		"at once": nil, "after a split": Split{"A/0000-3fff"}, "after a promotion": Promote{Home: "A", To: "B"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "", 1)
			expect[Assigned](w, "A", Join{"A", "g", "m"})
			expect[Assigned](w, "A", Leave{"A", "g", "m"})
			w.run(2 * time.Second)
			if next != nil {
				until[Done](w, "B", 10*time.Second, next)
			}
			w.run(5 * time.Second)
			if !w.retainsFor("g") {
				t.Error("a shard has forgotten the group")
			}
		})
	}
}

func TestFirstPollOrCommitWaitsUntilAllShardsKnowTheGroup(t *testing.T) {
	shard := First("A")[0]
	t.Run("poll", func(t *testing.T) { waitsForAllShards[Records](t, Poll{Group: "g", Shard: shard}) })
	t.Run("commit", func(t *testing.T) { waitsForAllShards[Committed](t, Commit{Group: "g", Shard: shard}) })
}

// waitsForAllShards repeats a request of the new group g while the other shards cannot learn of that group.
func waitsForAllShards[Success any](t *testing.T, request any) {
	f := &failover{world: newWorld(t, "", 1)}
	until[Done](f.world, "A", 3*time.Second, Lead{"A1", "a1"})
	release, err := f.c.DegradeSelected(t.Context(), links(f.top.In("A"), f.top.In("A")), nodes.Quality{Cut: true},
		func(_ nodes.Link, body any) bool {
			r, is := body.(replicated.Relay)
			return is && r.Sort() == "progress"
		})
	must(t, err)
	for range 3 {
		if answer, is := f.ask("A", time.Second, request).(Success); is {
			t.Fatalf("the request got %v, although some shards do not know the group", answer)
		}
	}
	must(t, release(t.Context()))
	until[Success](f.world, "A", 3*time.Second, request)
	if !f.retainsFor("g") {
		t.Error("a shard does not know the group")
	}
}

func TestGenerationsFenceOnlyStaleMembersAfterMillionsOfChanges(t *testing.T) {
	for _, changes := range []uint64{generations - 3, 2*generations + 7} { // an earlier release may have stored either
		var all []*replicated.Node
		s := System()
		begin := s.New
		s.New = func(bug string) nodes.Node {
			all = append(all, begin(bug).(*replicated.Node))
			return all[len(all)-1]
		}
		w := worldOf(t, s, "", 1)
		last := expect[Assigned](w, "A", Join{"A", "g", "m"}).Generation
		w.run(time.Second)
		for _, n := range all {
			if m := n.Beside().(*node).machine(name("A", numberOf("g"))); m != nil {
				m.memberships[coordinated("A", "g")].Number = changes
			}
		}
		change := func(member string) {
			t.Helper()
			now := until[Assigned](w, "A", 3*time.Second, Join{"A", "g", member}).Generation
			shard := until[SendOK](w, "A", 3*time.Second, Send{"A", "hen", member, 1, []string{"v"}}).Shard
			for _, at := range []Shard{First("A")[1], shard} {
				end := until[Records](w, "A", 3*time.Second, Poll{Group: "g", Shard: at, Generation: now}).End
				expect[Committed](w, "A", Commit{Group: "g", Shard: at, Generation: now, Seq: end})
				for _, wrong := range []uint64{last, now + 2*lap} {
					expect[Refused](w, "A", Poll{Group: "g", Shard: at, Generation: wrong})
					expect[Refused](w, "A", Commit{Group: "g", Shard: at, Generation: wrong})
				}
			}
			last = now
		}
		for i := range 5 {
			change(fmt.Sprint("m", i))
		}
		until[Done](w, "B", 10*time.Second, Promote{Home: "A", To: "B"})
		w.run(time.Second)
		change("promoted")
	}
}

func TestGroupCommitsInAChildThatItHasNotPolled(t *testing.T) {
	w := newWorld(t, "", 1)
	generation := expect[Assigned](w, "A", Join{"A", "g", "m"}).Generation
	parent := expect[SendOK](w, "A", Send{"A", "hen", "p", 1, []string{"v"}}).Shard
	until[Done](w, "A", 3*time.Second, Split{parent.Range})
	child := until[SendOK](w, "A", 3*time.Second, Send{"A", "hen", "p", 2, []string{"v"}}).Shard
	skip := Commit{Home: "A", Group: "g", Shard: child, Generation: generation, Seq: 1}
	expect[NotNow](w, "A", skip)
	expect[Committed](w, "A", Commit{Home: "A", Group: "g", Shard: parent, Generation: generation, Seq: 1})
	until[Committed](w, "A", 2*time.Second, skip)
}
