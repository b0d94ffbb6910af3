package lakehouse

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	l "faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/replicated"
)

// A story builds a short, correct history in which one client sends one request after another.
type story struct {
	*history.History
	p       *plain
	now     time.Duration
	number  uint64
	objects map[string]string   // the objects of the newest snapshot, with their tables
	files   map[string][]string // the data files of each table
}

func (s *story) op(in, out any) {
	s.now += 10 * time.Millisecond
	outcome := history.OK
	if _, refused := out.(replicated.Refused); refused {
		outcome = history.Failed
	}
	s.Ops = append(s.Ops, history.Op{
		Index: len(s.Ops), Client: "c1", Region: "A", Node: "ea", In: in, Out: out, Call: s.now, Return: s.now + time.Millisecond, Outcome: outcome, Phase: history.Safety,
	})
}

func (s *story) tells(event any) {
	s.Events = append(s.Events, history.Event{At: s.now + time.Microsecond, Node: "ka", Event: event})
}

// commits adds a snapshot in which each of the tables gains one file. In a compaction, that file replaces all of the
// table's files.
func (s *story) commits(id string, request any, tables []string, compaction bool) {
	s.number++
	e := l.Logged{Entry: s.number, Commit: id, Number: s.number}
	for i, table := range tables {
		file, version := l.NameOf(fmt.Append(nil, "file ", s.number, i)), l.NameOf(fmt.Append(nil, "version ", s.number, i))
		x := l.Change{Table: table, Next: version, Added: []string{file}}
		for name, of := range s.objects {
			if of == "version of "+table {
				x.Parent = name
				delete(s.objects, name)
			}
		}
		if compaction {
			x.Gone, s.files[table] = s.files[table], nil
			for _, name := range x.Gone {
				delete(s.objects, name)
			}
		}
		s.files[table] = append(slices.Clone(s.files[table]), file)
		s.objects[file], s.objects[version] = table, "version of "+table
		e.Changes = append(e.Changes, x)
	}
	s.p.do(request)
	s.now += 10 * time.Millisecond
	s.tells(e)
}

func (s *story) asks(text string, at uint64) {
	s.op(l.SQL{Text: text, At: at}, l.Rows{At: s.number, Rows: s.p.query(text), Skipped: 1})
}

func tell(t *testing.T) (*story, nodes.Topology) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	s := &story{History: &history.History{}, p: openPlain(), objects: map[string]string{}, files: map[string][]string{}}
	defer s.p.close()
	for _, m := range top.Members {
		s.Members = append(s.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	for i := range 100 {
		sale := i*together + 1
		b := l.Append{ID: fmt.Sprint("c1/", i), Rows: map[string][][]l.Value{
			"sales": {{whole(sale), whole(i / 6), l.Text("ulm"), l.Float(float64(i*i) / 8)}, {whole(sale + 1), whole(i / 6), l.Null, l.Text("NaN")}},
			"stock": {{whole(sale), whole(i / 6), "-1"}},
		}}
		s.commits(b.ID, b, []string{"sales", "stock"}, false)
		s.op(b, l.Committed{Snapshot: s.number})
		if i%10 == 5 {
			d := l.Delete{ID: fmt.Sprint("c1/d", i), From: "sales", Where: fmt.Sprint("sale=", sale+1)}
			s.commits(d.ID, d, []string{"sales"}, false)
			s.op(d, l.Committed{Snapshot: s.number})
		}
		s.asks(listing, 0)
		s.asks(fmt.Sprint("select sale,price from sales where day=", i/6), 0)
		s.asks(fmt.Sprint("select sale,price from sales where day=", i/6), s.number)
		if i%10 == 9 {
			s.commits("ea compacts", nil, []string{"sales"}, true)
			for range 2 {
				s.asks(fmt.Sprint("select sale,price from sales where day=", i/6), s.number)
			}
			b := l.Train{Table: "sales", Target: "price", By: []string{"day", "sale"}}
			s.op(b, s.p.model(b, s.number))
		}
	}
	for _, text := range impossible {
		s.op(l.SQL{Text: text}, replicated.Refused{})
	}
	s.tells(l.Dropped{Objects: 60})
	s.Healed = s.now
	s.Windows = []history.Window{{Kind: "ops", Form: "expire", Start: s.now, End: s.now + time.Millisecond, Took: true}}
	s.tells(l.Logged{Entry: s.number + 1, Oldest: s.number})
	s.now += 2 * cleanUp
	for _, id := range l.Stores(top) {
		has := l.Listed{Store: id}
		for _, name := range sorted(s.objects) {
			if slices.Contains(l.Homes(top, name, false), id) {
				has.Objects = append(has.Objects, l.Item{Name: name})
			}
		}
		s.op(l.List{}, has)
	}
	s.End = s.now + time.Second
	return s, top
}

// timeOut removes the events, and the replies to every seventh commit.
func (s *story) timeOut() {
	s.Events = nil
	for i := range s.Ops {
		if out, is := s.Ops[i].Out.(l.Committed); is && out.Snapshot%7 == 0 {
			s.Ops[i].Out, s.Ops[i].Outcome = nil, history.Unknown
		}
	}
}

func TestListingsRevealUnknownCommits(t *testing.T) {
	s, top := tell(t)
	s.timeOut()
	for _, g := range guarantees(top) {
		if g.ID == "T1" || g.ID == "T5" {
			if r := g.Checker.Check(s.History); r.Verdict != history.Pass {
				t.Errorf("%s: got verdict %v, want pass; reason: %s", g.ID, r.Verdict, r.Reason)
			}
		}
	}
}

// losesCatalog takes the catalog down, and gives every query on a pinned snapshot the given reply after a delay.
func (s *story) losesCatalog(reply any, delay time.Duration) {
	s.Windows = []history.Window{{Kind: "kill", End: time.Minute, Down: []string{"ka", "kb", "kc"}, Took: true}}
	for i := range s.Ops {
		if op := &s.Ops[i]; pinnedAt(op) > 0 {
			op.Out, op.Outcome, op.Return = reply, history.Unknown, op.Return+delay
		}
	}
}

// last returns the last operation whose reply has the type of out, and whose SQL text starts with begins.
func (s *story) last(begins string, out any) *history.Op {
	for i := len(s.Ops) - 1; i >= 0; i-- {
		in, _ := s.Ops[i].In.(l.SQL)
		if fmt.Sprintf("%T", s.Ops[i].Out) == fmt.Sprintf("%T", out) && len(in.Text) >= len(begins) && in.Text[:len(begins)] == begins {
			return &s.Ops[i]
		}
	}
	panic("there is none")
}

func TestEachGuaranteePassesHistoryAndFailsItsMutation(t *testing.T) {
	without := func(s *story, from string, n int) { // removes sale n of one table from the last listing
		op := s.last(listing, l.Rows{})
		out := op.Out.(l.Rows)
		i := slices.IndexFunc(out.Rows, func(r []l.Value) bool { return string(r[0]) == from && r[1] == whole(n) })
		out.Rows = slices.Delete(slices.Clone(out.Rows), i, i+1)
		op.Out = out
	}
	for _, c := range []struct {
		about  string
		breaks string // the guarantee that must fail; "" if all must pass
		change func(s *story)
	}{
		{"nothing", "", func(*story) {}},
		{"a row is lost", "T1", func(s *story) { without(s, "1", 11) }},
		{"a row that a delete could have covered is lost", "T1", func(s *story) { without(s, "1", 12) }},
		{"a row is there twice", "T1", func(s *story) {
			op := s.last(listing, l.Rows{})
			out := op.Out.(l.Rows)
			out.Rows = append(slices.Clone(out.Rows), out.Rows[0])
			op.Out = out
		}},
		{"half of an append is seen", "T2", func(s *story) { without(s, "2", 11) }},
		{"an older snapshot is shown as the newest", "T3", func(s *story) {
			op := s.last(listing, l.Rows{})
			out := op.Out.(l.Rows)
			out.At--
			op.Out = out
		}},
		{"the same query has another answer", "T4", func(s *story) {
			op := s.last("select sale", l.Rows{})
			out := op.Out.(l.Rows)
			out.Rows = out.Rows[1:]
			op.Out = out
		}},
		{"a query reads more than before", "T16", func(s *story) {
			op := s.last("select sale", l.Rows{})
			out := op.Out.(l.Rows)
			out.Read++
			op.Out = out
		}},
		{"a query at a kept snapshot is refused", "T4", func(s *story) { s.last("select sale", l.Rows{}).Out = replicated.Refused{} }},
		{"snapshots end before their time", "T16", func(s *story) { s.Windows = nil }},
		{"a query finds an object nowhere", "T4", func(s *story) { s.last("select sale", l.Rows{}).Out = replicated.NotNow{Why: l.WhyLost} }},
		{"a snapshot never expires", "T16", func(s *story) { s.Events, s.End = s.Events[:len(s.Events)-1], s.End+keptMost }},
		{"a commit is abandoned at once", "T16", func(s *story) { s.Events[0].Event = l.Logged{Entry: 1, Closed: []string{"c1/1"}} }},
		{"nodes report nothing, and a row is lost", "T1", func(s *story) { s.Events = nil; without(s, "1", 12) }},
		{"commits time out, and a row that none covers is lost", "T1", func(s *story) { s.timeOut(); without(s, "1", 12) }},
		{"an engine without the catalog serves nothing", "A3", func(s *story) { s.losesCatalog(replicated.NotNow{}, 0) }},
		{"an engine without the catalog is silent", "T17", func(s *story) { s.losesCatalog(nil, deadline) }},
		{"an object of a kept snapshot is nowhere", "T16", func(s *story) { s.tells(l.Lacking{At: s.number, Name: "ab"}) }},
		{"a sum is wrong in the eighth digit", "T5", func(s *story) {
			op := s.last("select sale", l.Rows{})
			out := op.Out.(l.Rows)
			out.Rows = slices.Clone(out.Rows)
			out.Rows[0] = []l.Value{out.Rows[0][0], out.Rows[0][1] + "0001"}
			op.Out = out
		}},
		{"a weight differs in its last bit", "T6", func(s *story) {
			op := s.last("", l.Model{})
			out := op.Out.(l.Model)
			out.Weights = slices.Clone(out.Weights)
			out.Weights[1] = math.Nextafter(out.Weights[1], 9)
			op.Out = out
		}},
		{"a store has an object too many", "T7", func(s *story) {
			op := s.last("", l.Listed{})
			out := op.Out.(l.Listed)
			out.Objects = append(slices.Clone(out.Objects), l.Item{Name: "ff"})
			op.Out = out
		}},
		{"a query is refused that can be answered", "T8", func(s *story) { s.last(listing, l.Rows{}).Out = replicated.Refused{} }},
		{"a query is answered that cannot be", "T8", func(s *story) {
			op := s.last("", replicated.Refused{})
			op.Out, op.Outcome = l.Rows{At: s.number}, history.OK
		}},
		{"snapshots are said to have ended, and are kept", "T9", func(s *story) {
			s.Windows = append([]history.Window{{Kind: "ops", Form: "expire", Start: time.Second, End: 2 * time.Second, Took: true}}, s.Windows...)
		}},
		{"a commit is said to have made another snapshot", "T9", func(s *story) { s.Ops[0].Out = l.Committed{Snapshot: 2} }},
		{"a commit is done that was said not to be", "T9", func(s *story) { s.Ops[0].Out = replicated.NotNow{} }},
		{"queries take a second", "T12", func(s *story) {
			for i := 100; i < 200; i++ {
				s.Ops[i].Return += time.Second
			}
		}},
		{"a store lacks an object", "T7", func(s *story) {
			op := s.last("", l.Listed{})
			out := op.Out.(l.Listed)
			out.Objects = out.Objects[1:]
			op.Out = out
		}},
	} {
		s, top := tell(t)
		c.change(s)
		for _, g := range guarantees(top) {
			needsMore := !strings.HasPrefix(g.ID, "T") || slices.Contains([]string{"T10", "T11", "T13", "T14", "T15", "T17"}, g.ID)
			if g.ID != c.breaks && (needsMore || c.breaks != "") {
				continue
			}
			r := g.Checker.Check(s.History)
			if c.breaks == "" && r.Verdict != history.Pass || c.breaks == g.ID && r.Verdict != history.Fail {
				t.Errorf("%s: %s got verdict %v, want pass without a mutation and fail with one; reason: %s", c.about, g.ID, r.Verdict, r.Reason)
			} else if c.breaks != "" {
				t.Log(r.Reason)
			}
		}
	}
}
