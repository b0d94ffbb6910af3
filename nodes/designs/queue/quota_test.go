package queue

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"faultlab/nodes/internal/limits"
	"faultlab/nodes/replicated"
)

func TestQuotaRefusesOnlyNewSends(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"quota-bytes": 10_000, "retention": int64(time.Second)})
	large, next := anonymous("cat", 1, values(1, 20_000)...), anonymous("hen", 2, "v")
	at := expect[SendOK](w, "A", large)
	w.run(time.Second)
	if no := expect[NotNow](w, "B", next); !strings.HasPrefix(no.Why, replicated.QuotaExceeded) {
		t.Errorf("the refusal is %q", no.Why)
	}
	expect[SendOK](w, "A", large)
	expect[Records](w, "A", Poll{Group: "g", Shard: at.Shard})
	expect[Delivered](w, "A", Deliver{"A", []string{"/1"}})
	expect[Committed](w, "A", Commit{Group: "g", Shard: at.Shard, Seq: 1})
	until[SendOK](w, "A", 10*time.Second, next)
}

func TestConsumerStateHasItsOwnQuota(t *testing.T) {
	shard := First("A")[0]
	for _, fill := range []func(*world){
		func(w *world) { expect[Delivered](w, "A", Deliver{"A", values(1, 4000)}) },
		func(w *world) { expect[Committed](w, "A", Commit{Group: values(1, 4000)[0], Shard: shard}) },
	} {
		w := tunedWorld(t, map[string]int64{"quota-bytes": 3000})
		expect[Records](w, "A", Poll{Group: "old", Shard: shard})
		expect[Delivered](w, "A", Deliver{"A", []string{"old"}})
		fill(w)
		w.run(time.Second)
		for _, request := range []any{
			Deliver{"A", []string{"old", "new"}}, Join{Home: "A", Group: "new", Member: "m"},
			Poll{Group: "new", Shard: shard}, Commit{Group: "new", Shard: shard},
		} {
			if no := expect[NotNow](w, "A", request); !strings.HasPrefix(no.Why, replicated.QuotaExceeded) {
				t.Errorf("the refusal of %T is %q", request, no.Why)
			}
		}
		expect[SendOK](w, "A", anonymous("cat", 1, "v"))
		expect[SendOK](w, "B", Send{"B", "cat", "p", 1, values(1, 1)})
		expect[Delivered](w, "A", Deliver{"A", []string{"old"}})
		expect[Committed](w, "A", Commit{Group: "old", Shard: shard, Seq: 1})
		expect[Assigned](w, "A", Join{Home: "A", Group: "old", Member: "m"})
	}
}

func TestSinkOfGroupWithoutRecordsIsTrimmed(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"quota-bytes": 3000})
	var names []string
	for i := range trimAtLeast {
		names = append(names, fmt.Sprint("p/", i+1))
	}
	expect[Delivered](w, "A", Deliver{"A", names})
	until[Delivered](w, "A", 10*time.Second, Deliver{"A", []string{"q/1"}})
}

func TestTailDoesNotHoldQuota(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"quota-bytes": 10_000})
	heal := w.cut("A")
	expect[SendOK](w, "A", anonymous("cat", 1, values(1, 20_000)...))
	until[Done](w, "B", 10*time.Second, PromoteNow{"A", "B"})
	must(t, heal(t.Context()))
	w.run(4 * time.Second)
	until[Done](w, "A", 20*time.Second, Promote{Home: "A", To: "A"})
	until[SendOK](w, "A", 5*time.Second, anonymous("cat", 2, "v"))
}

func TestQuotaCountsMemoryOfSmallRecords(t *testing.T) {
	perRecord := func(bytes int) int {
		m := groupOf()
		m.put(silent{}, new(anonymous("cat", 1, values(100, bytes)...)))
		return m.Bytes() / 100
	}
	if got := perRecord(0); got < int(reflect.TypeFor[line]().Size()) {
		t.Errorf("an empty record counts as %d bytes", got)
	}
	if got := 2_500_000 * perRecord(100); got > int(limits.Quota.Default) {
		t.Errorf("250 MB in records of 100 bytes count as %d bytes", got)
	}
}

func TestNodeThatIsFullOfProducersRecovers(t *testing.T) {
	for _, region := range []string{"A", "B"} { // after a promotion, producers are archived and do not expire
		w := tunedWorld(t, map[string]int64{
			"quota-bytes": 5000, "retention": int64(time.Second), "producer-expiry": int64(25 * time.Second),
		})
		until[Done](w, region, 10*time.Second, Promote{Home: "A", To: region})
		for i := range 18 {
			until[SendOK](w, region, time.Second, Send{"A", "cat", fmt.Sprint(i), 1, values(1, 1)})
		}
		until[Done](w, region, time.Second, Split{First("A")[0].Range}) // each child copies the producers
		next := anonymous("cat", 1, "v")
		expect[NotNow](w, region, next)
		until[SendOK](w, region, 5*time.Minute, next)
	}
}

func TestRefusalWithinTheQuotaViolatesAnInvariant(t *testing.T) {
	w := tunedWorld(t, map[string]int64{"quota-bytes": 10_000})
	w.c.Node("a1").(*replicated.Node).State("A1").(*machine).list[0].Lines.bytes += 10_001
	for range recountEvery {
		w.c.Call(client("A"), "a1", anonymous("cat", 1, "v"), time.Second, func(any, bool) {})
	}
	if err := w.c.Run(w.c.Now() + time.Second); !strings.Contains(fmt.Sprint(err), "backlog has only 0") {
		t.Errorf("the run ended with %v", err)
	}
}
