package queue

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/nodes/pack"
)

func TestLineLogBehavesLikeSlice(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var log lineLog
	var want []Record
	for range 50 {
		for range r.IntN(3 * chunkLines) {
			want = append(want, Record{Number: r.Uint64()})
			log.add(line{Record: want[len(want)-1]})
		}
		from, to := r.IntN(len(want)/2+1), len(want)-r.IntN(2)*r.IntN(len(want)/2+1)
		log, want = log.slice(from, to), want[from:to]
		if !slices.Equal(log.records(0, log.len), want) || log.bytes != sizeOf(want) {
			t.Fatalf("the lines from %d to %d differ", from, to)
		}
	}
}

func TestRecognizingManyLinesEqualsRecognizingEach(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	s := groupOf().newShard(successor(First("A")[0], 1))
	var each, many producerTable
	var last [4]uint64
	for range 5 {
		from := s.Lines.len
		for range 2 * chunkLines {
			p := r.IntN(len(last))
			last[p] += 1 + r.Uint64N(5)/4
			number := last[p]
			if p == 0 && r.IntN(10) == 0 {
				number = 1 + r.Uint64N(number) // it was resent
			}
			s.add(Record{Producer: fmt.Sprint(p), Number: number, Value: fmt.Sprint(number)}, int64(s.end()))
			s.recognize(&each, s.Lines.len-1, s.Lines.len)
		}
		s.recognize(&many, from, s.Lines.len)
		if !pack.Same(each.list(), many.list()) || each.settle().sum != many.settle().sum {
			t.Fatalf("the producers differ after %d lines", s.Lines.len)
		}
	}
}

func TestPromotionRebuildsOnlyProducersThatLoseRecords(t *testing.T) {
	var rebuilt [][]*producer
	for _, former := range []kind{0, formerLearntKind} {
		m, _ := originAndMirror()
		s := m.list[0]
		for i, name := range []string{"p", "p", "kept", "p", "p", "lost"} {
			m.put(silent{}, &Send{"A", "cat", name, uint64(i + 1), values(1, i)})
		}
		s.drop(2)
		before := s.producers.get("kept")
		declared := []Stretch{{At: Location{s.Shard, 1}, End: 4}}
		decode(encode(&learnt{Keyspace{"A", 1, "B", declared}, former})).apply(silent{}, m)
		if untouched := s.producers.get("kept") == before; untouched != (former == 0) {
			t.Errorf("former kind %d: the other producer is untouched: %t", former, untouched)
		}
		rebuilt = append(rebuilt, s.producers.list())
	}
	if !pack.Same(rebuilt[0], rebuilt[1]) {
		t.Error("the producers differ from those of a complete rebuild")
	}
}

func TestPromotionSealsAgainOnlyShardsThatAreNotSettled(t *testing.T) {
	for _, c := range []struct {
		name                    string
		former                  kind
		young, pending, leftOut bool
		handovers, childEpoch   int
	}{
		{name: "settled", childEpoch: 2},
		{name: "handover in progress", pending: true, handovers: 1, childEpoch: 2},
		{name: "child left out", leftOut: true, childEpoch: 1001},
		{name: "young group", young: true, handovers: 1, childEpoch: 2},
		{name: "entry of an earlier release", former: secondLearntKind, handovers: 1, childEpoch: 2},
	} {
		m, _ := originAndMirror()
		s := m.list[0]
		m.put(silent{}, &Send{"A", "cat", "p", 1, values(1, 1)})
		child := birth{Location{Shard{s.Range, 2}, 2}, []Location{{s.Shard, 1}}}
		m.Do(silent{}, &seal{Shard: s.Shard, Births: []birth{child}})
		if !c.pending {
			m.Do(silent{}, &handed{child.Child.Shard, s.Shard})
		}
		if !c.young {
			m.clock = youngFor.Milliseconds()
		}
		declared := []Stretch{{At: child.Parents[0], End: 1}, {At: child.Child, Parents: child.Parents}}
		if c.leftOut {
			declared = declared[:1]
		}
		s.Copied = 1
		m.At(9)
		m.Do(silent{}, decode(encode(&learnt{Keyspace{"A", 1, "B", declared}, c.former})))
		m.check()
		if len(m.handovers) != c.handovers || s.Children[0].Shard.Epoch != uint64(c.childEpoch) {
			t.Errorf("%s: there are %d handovers, and the children are %v", c.name, len(m.handovers), s.Children)
		}
		if s.Copied != 0 || s.touched != 9 {
			t.Errorf("%s: the shard counts as mirrored up to %d, and changed at %d", c.name, s.Copied, s.touched)
		}
	}
}

// Under -race, this also shows that a snapshot shares nothing mutable with its machine.
func TestFrozenStateIgnoresLaterCommands(t *testing.T) {
	m := groupOf()
	for step := range uint64(40) {
		want, write, written := m.Save(nil), m.Freeze(nil), make(chan bool)
		go func() { write(io.Discard); close(written) }()
		for i := range 5 {
			m.put(silent{}, &Send{"A", "cat", fmt.Sprint("p", i), 1 + 100*step, values(100, 1)})
		}
		s := m.live("A", HashOf("cat"))
		s.cursor("g").Seq = s.end() / 2
		m.sinks["A"].deliver([]string{fmt.Sprint("p/", step)}, "")
		(&age{Ms: 10_000}).apply(silent{}, m)
		s.truncate(s.end() - 50)
		s.cut(s.end() - 50)
		if step%10 == 9 {
			splitOrMerge(m)
		}
		<-written
		var got bytes.Buffer
		write(&got)
		if !bytes.Equal(got.Bytes(), want) {
			t.Fatalf("step %d changed the frozen state", step)
		}
	}
}

func TestStateLevelsOffWhileSendsAreConsumed(t *testing.T) {
	m := groupOf()
	s := m.list[0]
	var sizes []int
	for i := range uint64(1200) {
		m.put(silent{}, new(anonymous("cat", i+1, values(1, 100)...)))
		m.put(silent{}, &Send{"A", "cat", fmt.Sprint("p", 1000+i), 1, values(1, 100)})
		m.commit(silent{}, &commit{Shard: s.Shard, Group: "g", Seq: s.end()})
		(&age{Ms: 1000}).apply(silent{}, m)
		sizes = append(sizes, m.snapshotBytes())
	}
	if saved := len(m.Save(nil)); sizes[1199] > sizes[600] || saved > sizes[600]*5/4 || saved < sizes[600]*3/4 {
		t.Errorf("the size went from %d to %d bytes, and the snapshot has %d", sizes[600], sizes[1199], saved)
	}
}

func TestFreezeDoesNotCopySink(t *testing.T) {
	m := groupOf()
	for i := range 1000 {
		m.sinks["A"].add(fmt.Sprint("p", i, "/1"))
	}
	if n := testing.AllocsPerRun(1, func() { m.Freeze(nil) }); n > 100 {
		t.Errorf("Freeze made %v allocations", n)
	}
}

func TestBacklogExpiresInSteps(t *testing.T) {
	const records = 7 * maxValues
	for hasGroup, first := range map[bool]uint64{true: records + 1, false: records + 1 - maxLines} {
		w := tunedWorld(t, map[string]int64{"retention": int64(time.Second), "shard-records": maxLines})
		shard := First("A")[0]
		for n := uint64(1); n < records; n += maxValues {
			expect[SendOK](w, "A", anonymous("cat", n, values(maxValues, 0)...))
		}
		if hasGroup {
			expect[Committed](w, "A", Commit{Group: "g", Shard: shard, Seq: records})
		}
		w.run(4 * time.Second)
		firsts := map[string]uint64{"A": 1, "C": 1}
		for range 120 { // less time than two steps of the clock take
			for _, region := range []string{"A", "C"} {
				now := expect[Described](w, region, Describe{"A"}).Shards[0].First
				if now > firsts[region]+dropStep {
					t.Errorf("region %s dropped the records from %d to %d at once", region, firsts[region], now)
				}
				firsts[region] = now
			}
		}
		if firsts["A"] != first || firsts["C"] != first {
			t.Errorf("with a group: %t; the first offsets are %v, want %d", hasGroup, firsts, first)
		}
	}
}

func TestHandoverResumesFromSnapshotAndRestartsAfterChange(t *testing.T) {
	from, _ := originAndMirror()
	to, parent := newMachine("", from.layout, from.layout.Group("A2")), from.list[0]
	for i := range 100 {
		from.put(silent{}, &Send{"A", "cat", fmt.Sprint("p", i), 1, values(1, 1)})
	}
	child := birth{Location{Shard{parent.Range, 2}, 2}, []Location{{parent.Shard, 1}}}
	(&seal{Shard: parent.Shard, Births: []birth{child}}).apply(silent{}, from)
	h := from.handovers[0]
	var answer any
	var l *leader
	for step := range 3 + fewParts {
		if step == 2 {
			parent.cursor("g")
		}
		if step == 0 || step == 2 || step == 4 {
			l = &leader{m: from, sending: map[*handover]*adoptPart{}}
		}
		answer = decode(encode(new(l.nextPart(h).(adoptPart)))).apply(silent{}, to)
		if logged, is := answer.(partsLogged); is {
			l.sending[h].Offset = logged.Bytes
		}
		reloadState(to)
	}
	retry := to.put(silent{}, &Send{"A", "cat", "p99", 1, values(1, 1)})
	if answer != (Done{}) || len(to.arriving) > 0 || retry != (SendOK{parent.Shard, 100}) {
		t.Errorf("the last part got %v, %d parts remain, and a retry got %v", answer, len(to.arriving), retry)
	}
}

func TestLargeHandoverHasTheUsualEncoding(t *testing.T) {
	m := groupOf()
	for i := range 3 * maxBatchBytes / 4000 {
		m.put(silent{}, &Send{"A", "cat", fmt.Sprintf("%4000d", i), 1, values(1, 1)})
	}
	if c := m.adoption(birth{}, m.list[0]); !bytes.Equal(c.encode(), encode(c)) {
		t.Error("the encodings differ")
	}
}

func TestLargeTailIsReportedAndResentInPages(t *testing.T) {
	const sends = 18
	w := tunedWorld(t, map[string]int64{})
	heal := w.cut("A")
	for i := range uint64(sends) {
		expect[SendOK](w, "A", anonymous([]string{"cat", "hen"}[i*2/sends], 1+3*i, values(3, reportBytes/50)...))
	}
	until[Done](w, "B", 10*time.Second, PromoteNow{"A", "B"})
	must(t, heal(context.Background()))
	until[Refused](w, "A", 5*time.Second, Report{Home: "A"})
	expect[Done](w, "A", Reload{"A1"})
	until[Done](w, "A", 10*time.Second, Resend{"A"})
	resent := 0
	for q, more := (Report{Home: "A", Paged: true}), true; more; {
		page := until[Reported](w, "A", time.Second, q)
		for _, tail := range page.Tail {
			if n := len(tail.Records); n != 3 && n != 6 || tail.Records[0].Number != uint64(resent+1) {
				t.Fatalf("after %d records, a page has %d from number %d on", resent, n, tail.Records[0].Number)
			}
			resent += len(tail.Resent)
		}
		q.After, more = endOf(page.Tail), page.More
	}
	if resent != 3*sends {
		t.Errorf("%d records were resent", resent)
	}
}

// BenchmarkLargeState measures a send, and the steps that take longest, in a shard with 2,500,000 records of 100 bytes.
func BenchmarkLargeState(b *testing.B) {
	for _, shape := range []struct{ producers, batch int }{{8, 100}, {1000, 1}, {100_000, 1}} {
		b.Run(fmt.Sprintf("producers=%d,batch=%d", shape.producers, shape.batch), func(b *testing.B) {
			m, _ := originAndMirror()
			s, batch, sends := m.list[0], values(shape.batch, 100), 2_500_000/shape.batch
			measure := func(unit string, per time.Duration, do func()) {
				began := time.Now()
				do()
				b.ReportMetric(float64(time.Since(began))/float64(per), unit)
			}
			measure("ns/send", time.Duration(sends), func() {
				for i := range sends {
					m.At(uint64(i))
					m.put(silent{}, &Send{"A", "cat", fmt.Sprint("p", i%shape.producers), uint64(1 + i*shape.batch), batch})
					m.Holds()
					if i%checkEvery == 0 {
						m.Sum()
					}
				}
			})
			for i := range shape.producers {
				m.sinks["A"].add(fmt.Sprint("p", i, "/1"))
			}
			measure("freeze-ms", time.Millisecond, func() { m.Freeze(nil) })
			measure("drop-ms", time.Millisecond, func() { s.drop(dropStep) })
			measure("truncate-ms", time.Millisecond, func() { s.truncate(s.end() - 1000) })
			measure("repair-ms", time.Millisecond, func() { s.cut(s.end() - 1000) })
			measure("handover-ms", time.Millisecond, func() {
				child := birth{Location{Shard{s.Range, 2}, 1}, []Location{{s.Shard, 1}}}
				commands{}.Decode(m.adoption(child, s).encode())[0].(command).apply(silent{}, m)
			})
			measure("forget-ms", time.Millisecond, func() { s.forget(math.MaxInt64) })
		})
	}
}
