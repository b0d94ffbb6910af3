package ledgerstages

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/merkle"
	"faultlab/labs/internal/project"
	"faultlab/nodes/wire"
)

func lastStage() stage {
	return stage{cluster: project.Groups("east", "west"), proofs: true, holds: true}
}

// A script builds a history in which operations do not overlap, and the final journals that go with it.
type script struct {
	h        history.History
	journals map[string][]Entry
}

// legs parses "A/anna:-5 A/ben:5".
func legs(text string) (all []Leg) {
	for _, field := range strings.Fields(text) {
		account, amount, _ := strings.Cut(field, ":")
		n, _ := strconv.Atoi(amount)
		all = append(all, Leg{account, n})
	}
	return all
}

// op adds an operation at the first node of a group. A nil reply is a timeout.
func (s *script) op(group string, in, out any) *history.Op {
	outcome := history.OK
	if e, isError := out.(wire.Error); rejected(in, out) || isError && e.Code.Definite() {
		outcome = history.Failed
	} else if isError || out == nil {
		outcome = history.Unknown
	}
	call := 10*time.Second + time.Duration(len(s.h.Ops))*10*time.Millisecond
	s.h.Ops = append(s.h.Ops, history.Op{
		Index: len(s.h.Ops), Client: "c1", Node: string(lastStage().cluster.Named(group).Members[0]),
		In: in, Out: out, Call: call, Return: call + time.Millisecond, Outcome: outcome, Phase: history.Safety,
	})
	return &s.h.Ops[len(s.h.Ops)-1]
}

// write appends entries such as "A reserved" to the journals, and returns the last entry of the home group.
func (s *script) write(p Pay, entries ...string) (last Entry) {
	for _, text := range entries {
		group, state, _ := strings.Cut(text, " ")
		e := Entry{Index: s.size(group), Key: p.Key, State: state, Legs: p.Legs}
		s.journals[group] = append(s.journals[group], e)
		if group == groupOf(p.Legs[0].Account) {
			last = e
		}
	}
	return last
}

func (s *script) size(group string) int { return len(s.journals[group]) }

// pay adds a payment with its entries. The payment is acknowledged if it has a final entry in its home group.
func (s *script) pay(key, text string, entries ...string) Pay {
	p := Pay{Key: key, Legs: legs(text)}
	var reply any
	if e := s.write(p, entries...); e.State != "" && e.State != reserved {
		reply = Paid{State: e.State, Index: e.Index}
	}
	s.op(groupOf(p.Legs[0].Account), p, reply)
	return p
}

func (s *script) hold(key, account string, on bool) {
	in, group := SetHold{Key: key, Account: account, Held: on}, groupOf(account)
	e := s.write(Pay{Key: key, Legs: in.entry().Legs}, group+" "+in.entry().State)
	s.op(group, in, HoldSet{Index: e.Index})
}

// refuse adds n requests to group B that get error 11.
func (s *script) refuse(n int, in any) {
	for range n {
		s.op("B", in, wire.Error{Code: wire.Unavailable})
	}
}

// root returns the root of some entries of group A.
func (s *script) root(from, to int) string {
	var tree merkle.Builder
	for _, e := range s.journals["A"][from:to] {
		tree.Add(leaf(e))
	}
	return fmt.Sprintf("%x", tree.Root())
}

// receipt returns the receipt of group A's second entry, at size 2.
func (s *script) receipt() Receipt {
	return Receipt{Entry: s.journals["A"][1], Head: Head{2, s.root(0, 2)}, Proof: []string{s.root(0, 1)}}
}

// correctScript returns a correct history with enough samples for every guarantee. A/anna and B/anna have 100 at its end.
func correctScript() *script {
	s := &script{journals: map[string][]Entry{}}
	first := s.pay("first", "A/@bank:-100 A/anna:100", "A posted")
	s.pay("second", "A/@bank:-1 A/ben:1", "A posted")
	for range 5 {
		s.op("A", GetHead{}, Head{2, s.root(0, 2)})
		s.op("A", GetReceipt{"second"}, s.receipt())
		s.op("A", GetConsistency{1, 2}, Consistency{[]string{s.root(1, 2)}})
		s.op("A", first, Paid{posted, 0})
	}
	s.op("A", Pay{"first", legs("A/@bank:-1 A/anna:1")}, Conflict{})
	s.op("A", Pay{"unbalanced", legs("A/@bank:-1 A/anna:2")}, wire.Error{Code: wire.Malformed})
	s.hold("hold", "B/dara", true)
	for i := range 10 {
		s.pay(fmt.Sprint("p", i), "A/@bank:-10 B/anna:10", "A reserved", "B reserved", "A posted", "B posted")
		s.op("B", GetBalance{"B/anna"}, Balance{10 * (i + 1), s.size("B")})
	}
	for i := range 3 {
		s.pay(fmt.Sprint("v", i), "A/anna:-101 A/ben:101", "A voided")
		s.pay(fmt.Sprint("h", i), "A/anna:-1 B/dara:1", "A reserved", "B parked", "A parked")
	}
	return s
}

// judge adds the final reads, and returns the result of a guarantee.
func (s *script) judge(id string) history.Result {
	for _, g := range lastStage().cluster {
		for _, node := range g.Members {
			op := s.op(g.Name, GetEntries{Count: pageSize}, Entries{s.journals[g.Name], s.size(g.Name)})
			op.Node, op.Phase = string(node), history.Final
		}
	}
	for _, g := range lastStage().guarantees() {
		if g.ID == id {
			return g.Checker.Check(&s.h)
		}
	}
	panic("no guarantee " + id)
}

func TestCorrectHistoriesPassEveryGuarantee(t *testing.T) {
	for name, extend := range map[string]func(*script){
		"two-phase commit": func(*script) {},
		"the other group decides": func(s *script) {
			s.pay("k", "A/anna:-100 B/anna:-100 B/ben:200", "A reserved", "B posted", "A posted")
		},
		"the other group lacks funds": func(s *script) { s.pay("k", "A/anna:101 B/anna:-101", "B voided", "A voided") },
		"an unknown payment takes effect": func(s *script) {
			s.write(s.pay("k", "A/anna:-1 A/ben:1"), "A posted")
		},
		"a reserve voids a payment until it expires": func(s *script) {
			p := s.pay("k", "A/anna:-100 B/ben:100", "A reserved")
			s.pay("l", "A/anna:-1 A/ben:1", "A voided")
			s.write(p, "A expired", "B expired")
			s.pay("m", "A/anna:-100 A/ben:100", "A posted")
		},
		"a reserved payment is posted despite a later hold": func(s *script) {
			p := s.pay("k", "A/anna:-1 B/ben:1", "A reserved", "B reserved")
			s.hold("l", "B/ben", true)
			s.write(p, "A posted", "B posted")
		},
		"a hold is lifted": func(s *script) {
			s.hold("l", "B/dara", false)
			s.pay("k", "B/anna:-1 B/dara:1", "B posted")
		},
		"the other group records the home group's parked": func(s *script) {
			s.pay("k", "B/dara:1 A/anna:-1", "B parked", "A parked")
		},
		"a rejected key is used again": func(s *script) { s.pay("unbalanced", "A/@bank:-1 A/anna:1", "A posted") },
		"a payment has no receipt until its entry is shown": func(s *script) {
			p := s.pay("k", "A/anna:-1 A/ben:1")
			s.write(p, "A posted")
			s.op("A", GetReceipt{"k"}, wire.Error{Code: wire.KeyNotFound})
		},
		"a node that is behind cannot prove a size": func(s *script) {
			s.op("A", GetConsistency{1, 2}, wire.Error{Code: wire.Unavailable})
		},
		"a size that no reply has shown is denied": func(s *script) {
			s.op("A", GetConsistency{1, s.size("A") + 1}, wire.Error{Code: wire.Malformed})
		},
		"the size 0 is denied": func(s *script) { s.op("A", GetConsistency{}, wire.Error{Code: wire.Malformed}) },
		"one node refuses a few rare requests": func(s *script) {
			s.op("A", GetBalance{"A/unused"}, Balance{0, s.size("A")})
			s.refuse(leastUnservedAtNode-1, GetBalance{"B/unused"})
		},
		"a rare request is refused twice": func(s *script) { s.refuse(leastUnserved-1, GetBalance{"B/unused"}) },
		"a rare request is served once": func(s *script) {
			s.refuse(leastUnservedAtNode, GetBalance{"B/unused"})
			s.op("B", GetBalance{"B/unused"}, Balance{0, s.size("B")})
		},
		"a rare request is refused near a fault": func(s *script) {
			s.h.Windows = []history.Window{{Kind: "partition", Start: 12500 * time.Millisecond, End: time.Minute}}
			s.refuse(leastUnserved, GetBalance{"B/unused"})
		},
		"payments expire near a fault": func(s *script) {
			s.h.Windows = []history.Window{{Kind: "partition", Start: 12600 * time.Millisecond, End: time.Minute}}
			for i := range 20 {
				s.op("A", GetEntries{First: s.size("A"), Count: 1}, Entries{Size: s.size("A")})
				if i > 10 {
					s.pay(fmt.Sprint("e", i), "A/anna:-1 B/ben:1", "A reserved", "A expired")
				}
			}
		},
	} {
		for _, g := range lastStage().guarantees() {
			s := correctScript()
			extend(s)
			if r := s.judge(g.ID); r.Verdict != history.Pass {
				t.Errorf("%s: %s is %s: %s", name, g.ID, r.Verdict, r.Reason)
			}
		}
	}
}

func TestEachViolationFailsItsGuarantee(t *testing.T) {
	const local, cross = "A/anna:-60 A/ben:60", "A/anna:-60 B/ben:60"
	for _, c := range []struct {
		id, reason string
		extend     func(*script)
	}{
		{"L1", "has legs that sum to 1", func(s *script) { s.pay("k", "A/anna:-1 A/ben:2", "A posted") }},
		{"L1", "matches no request", func(s *script) { s.write(Pay{"k", legs(local)}, "A posted") }},
		{"L1", "gave A/anna the balance 99", func(s *script) { s.op("A", GetBalance{"A/anna"}, Balance{99, s.size("A")}) }},
		{"L1", "must be error 12", func(s *script) { s.op("A", Pay{"k", legs("A/anna:-1 A/ben:2")}, Conflict{}) }},
		{"L1", "was error 12, but", func(s *script) { s.op("A", Pay{"k", legs(local)}, wire.Error{Code: wire.Malformed}) }},
		{"L1", "n4 served none of the unbalanced", func(s *script) {
			s.refuse(leastUnservedAtNode, Pay{"k", legs("B/anna:-1 B/ben:2")})
		}},
		{"L1", "the cluster served none of the reads of an unused", func(s *script) {
			for _, node := range lastStage().cluster[0].Members {
				s.op("A", GetBalance{"A/unused"}, nil).Node = string(node)
			}
		}},
		{"L1", "none of the reads past the end", func(s *script) { s.refuse(leastUnserved, GetEntries{farAhead, 1}) }},
		{"L2", "between regions may be expired", func(s *script) { s.pay("k", local, "A expired") }},
		{"L2", "between regions may be reserved", func(s *script) { s.pay("k", local, "A reserved", "A posted") }},
		{"L2", "group B never posted", func(s *script) { s.pay("k", cross, "A posted") }},
		{"L2", "disagrees with", func(s *script) { s.pay("k", cross, "A reserved", "B posted", "A expired") }},
		{"L2", "has no leg in group B", func(s *script) { s.pay("k", local, "A posted", "B posted") }},
		{"L3", "repeats the key", func(s *script) { s.pay("first", "A/@bank:-100 A/anna:100", "A posted") }},
		{"L3", "repeats the key", func(s *script) { s.pay("k", cross, "A reserved", "A expired", "B expired", "B reserved") }},
		{"L3", "other legs are a conflict", func(s *script) { s.op("A", Pay{"first", legs(local)}, Paid{posted, 0}) }},
		{"L3", "was a conflict, but", func(s *script) { s.op("A", s.pay("k", local, "A posted"), Conflict{}) }},
		{"L3", "definite error", func(s *script) {
			s.op("A", Pay{"k", legs(local)}, wire.Error{Code: wire.Unavailable})
			s.write(Pay{"k", legs(local)}, "A posted")
		}},
		{"L3", "none of the retries", func(s *script) {
			s.refuse(leastUnservedAtNode, s.pay("k", "B/anna:-1 B/ben:1", "B posted"))
		}},
		{"L3", "none of the payments with a known key", func(s *script) {
			s.pay("k", "B/anna:-1 B/ben:1", "B posted")
			s.refuse(leastUnservedAtNode, Pay{"k", legs("B/ben:1 B/anna:-1")})
		}},
		{"L4", "denied the size 2", func(s *script) { s.op("A", GetConsistency{1, 2}, wire.Error{Code: wire.Malformed}) }},
		{"L4", "has the root", func(s *script) { s.op("A", GetHead{}, Head{3, s.root(0, 2)}) }},
		{"L4", "is a prefix", func(s *script) { s.op("A", GetConsistency{1, 3}, Consistency{[]string{s.root(1, 2)}}) }},
		{"L5", "was error 20", func(s *script) { s.op("A", GetReceipt{"first"}, wire.Error{Code: wire.KeyNotFound}) }},
		{"L5", "was error 20", func(s *script) {
			s.write(s.pay("k", local), "A posted")
			s.op("A", GetBalance{"A/anna"}, Balance{40, s.size("A")})
			s.op("A", GetReceipt{"k"}, wire.Error{Code: wire.KeyNotFound})
		}},
		{"L5", "receipt of an unknown key", func(s *script) { s.refuse(leastUnserved, GetReceipt{"k"}) }},
		{"L5", "not the final entry of first", func(s *script) { s.op("A", GetReceipt{"first"}, s.receipt()) }},
		{"L5", "has the root", func(s *script) {
			r := s.receipt()
			r.Head.Size = 3
			s.op("A", GetReceipt{"second"}, r)
		}},
		{"L5", "does not prove that entry 1", func(s *script) {
			r := s.receipt()
			r.Proof = nil
			s.op("A", GetReceipt{"second"}, r)
		}},
		{"L7", "has only", func(s *script) { s.op("A", Pay{"k", legs(local)}, Paid{posted, s.size("A")}) }},
		{"L7", "has first posted", func(s *script) { s.op("A", Pay{"k", legs(local)}, Paid{posted, 0}) }},
		{"L7", "reported 99 entries", func(s *script) { s.op("A", GetBalance{"A/anna"}, Balance{100, 99}) }},
		{"L7", "returned entry 0", func(s *script) {
			s.op("A", GetEntries{0, 1}, Entries{[]Entry{{0, "k", posted, legs(local)}}, 1})
		}},
		{"L8", "had 100 available", func(s *script) { s.pay("k", "A/ben:101 A/anna:-101", "A posted") }},
		{"L8", "had 40 available", func(s *script) {
			s.pay("k", cross, "A reserved")
			s.pay("l", local, "A posted")
		}},
		{"L8", "has no cause", func(s *script) { s.pay("k", "A/anna:-100 A/ben:100", "A voided") }},
		{"L8", "has no cause", func(s *script) { s.pay("k", cross, "A reserved", "A voided", "B voided") }},
		{"L9", "is stale", func(s *script) { s.op("A", GetBalance{"A/anna"}, Balance{100, s.size("A") - 1}) }},
		{"L9", "is stale", func(s *script) {
			p := s.pay("k", cross, "A reserved", "B reserved", "A posted")
			s.op("B", GetBalance{"B/ben"}, Balance{0, s.size("B")})
			s.write(p, "B posted")
		}},
		{"L9", "a new entry belongs at the end", func(s *script) {
			s.op("A", GetBalance{"A/anna"}, Balance{40, s.size("A") + 1})
			s.pay("k", local, "A posted")
		}},
		{"L12", "B/dara was held since entry 0", func(s *script) { s.pay("k", "B/anna:-1 B/dara:1", "B posted") }},
		{"L12", "has no cause", func(s *script) { s.pay("k", local, "A parked") }},
		{"L12", "has no cause", func(s *script) { s.pay("k", cross, "A reserved", "A expired", "B parked") }},
		{"L12", "none of the reads of a held account", func(s *script) { s.refuse(leastUnserved, GetBalance{"B/dara"}) }},
		{"L13", "never followed by a final entry", func(s *script) { s.pay("k", cross, "A reserved", "A expired", "B reserved") }},
		{"L17", "2 of 15 payments", func(s *script) {
			s.pay("k", cross, "A expired")
			s.pay("l", cross, "A expired")
		}},
	} {
		s := correctScript()
		c.extend(s)
		if r := s.judge(c.id); r.Verdict != history.Fail || !strings.Contains(r.Reason, c.reason) {
			t.Errorf("%s is %s: %s; want a failure with %q", c.id, r.Verdict, r.Reason, c.reason)
		}
	}
}

func TestNoGuaranteePassesWithoutEvidence(t *testing.T) {
	for _, g := range lastStage().guarantees() {
		lost := correctScript()
		lost.journals["B"] = nil
		idle := &script{journals: map[string][]Entry{}}
		for name, r := range map[string]history.Result{
			"a lost journal": lost.judge(g.ID), "no payments": idle.judge(g.ID), "no final reads": g.Checker.Check(&correctScript().h),
		} {
			if r.Verdict == history.Pass {
				t.Errorf("%s passes with %s", g.ID, name)
			}
		}
	}
}

func TestEndlessFinalJournalViolatesDurability(t *testing.T) {
	for n, want := range map[int]history.Verdict{2: history.Undetermined, 3: history.Fail} {
		s := &script{journals: map[string][]Entry{}}
		s.write(s.pay("k", "A/@bank:-1 B/anna:1"), slices.Repeat([]string{"A posted"}, n)...)
		s.op("A", GetEntries{Count: n}, Entries{s.journals["A"], farAhead}).Phase = history.Final
		if r := lastStage().durable(&s.h); r.Verdict != want {
			t.Errorf("with %d entries for one key, L7 is %s: %s; want %s", n, r.Verdict, r.Reason, want)
		}
	}
}

func TestMalformedRepliesAreRecognized(t *testing.T) {
	first := stage{cluster: project.OneNode()}
	for _, e := range lastStage().protocol() {
		if why := lastStage().malformed(e.Request, e.Replies[0]); why != "" {
			t.Errorf("the example reply to %T is malformed: %s", e.Request, why)
		}
	}
	root := fmt.Sprintf("%x", merkle.Empty())
	for _, c := range [][2]any{
		{Pay{}, Paid{State: expired}},
		{Pay{}, Paid{State: posted, Index: -1}},
		{SetHold{}, HoldSet{Index: -1}},
		{GetBalance{}, Balance{Size: -1}},
		{GetEntries{0, 2}, Entries{[]Entry{{State: posted}}, 2}},
		{GetEntries{1, 1}, Entries{[]Entry{{State: posted}}, 2}},
		{GetEntries{0, 1}, Entries{[]Entry{{State: reserved}}, 2}},
		{GetHead{}, Head{Root: strings.ToUpper(root)}},
		{GetReceipt{}, Receipt{Entry: Entry{Index: 1}, Head: Head{1, root}}},
		{GetConsistency{}, Consistency{[]string{root + "00"}}},
	} {
		if first.malformed(c[0], c[1]) == "" {
			t.Errorf("%+v is accepted as the reply to %+v", c[1], c[0])
		}
	}
}

func TestTheHandoutsVectorsMatchTheChecker(t *testing.T) {
	handout, err := os.ReadFile("../../../course/_files/projects/settlement/4-receipts/README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, vectors, _ := strings.Cut(string(handout), "### Test vectors")
	s := &script{journals: map[string][]Entry{}}
	roots, proofs := 0, 0
	for line := range strings.Lines(vectors) {
		var a, b int
		var key, state, root string
		scan := func(format string, args ...any) bool {
			_, err := fmt.Sscanf(strings.TrimSpace(line), format, args...)
			return err == nil
		}
		var proof []string
		for _, text := range strings.Split(line, "`D")[1:] {
			if _, err := fmt.Sscanf(text, "[%d:%d]", &a, &b); err == nil {
				proof = append(proof, s.root(a, b))
			}
		}
		rootAt := func(size int) merkle.Hash { return hashes([]string{s.root(0, size)})[0] }
		ok := true
		switch {
		case scan("%d %s %s", &a, &key, &state) && slices.Contains([]string{posted, voided}, state):
			e := s.write(Pay{key, legs(strings.Join(strings.Fields(line)[3:], " "))}, "A "+state)
			ok = leafText(e) == strings.TrimSpace(line)
		case scan("root(D[%d:%d]) = %s", &a, &b, &root):
			ok, roots = root == s.root(a, b), roots+1
		case scan("| path of leaf %d at size %d", &a, &b):
			ok, proofs = merkle.Included(leaf(s.journals["A"][a]), uint64(a), uint64(b), hashes(proof), rootAt(b)), proofs+1
		case scan("| consistency from %d to %d", &a, &b):
			ok, proofs = merkle.Consistent(uint64(a), rootAt(a), uint64(b), rootAt(b), hashes(proof)), proofs+1
		}
		if !ok {
			t.Errorf("wrong vector: %s", line)
		}
	}
	if roots == 0 || proofs == 0 {
		t.Errorf("the handout has %d roots and %d proofs", roots, proofs)
	}
}

func TestOnlyFirstExpiryOfPaymentIsUnearned(t *testing.T) {
	s := &script{journals: map[string][]Entry{}}
	s.pay("a", "A/@bank:-1 B/anna:2")
	p := s.pay("a", "A/@bank:-1 B/anna:1", "A expired")
	s.op("A", p, Paid{State: expired})
	s.pay("b", "A/@bank:-1 B/anna:1", "A posted", "B posted")
	for i, want := range []bool{false, true, false, false} {
		if got := unearned(&s.h)(&s.h.Ops[i]); got != want {
			t.Errorf("operation %d is unearned: %v, want %v", i, got, want)
		}
	}
}

func TestRepeatedFinalReadAddsNoEntries(t *testing.T) {
	s := &script{}
	read := s.op("A", GetEntries{}, Entries{Entries: []Entry{{Key: "a"}}, Size: 1})
	read.Phase = history.Final
	b := &book{ok: []*history.Op{read, read}}
	if entries, complete := b.finalEntries(lastStage().cluster[0].Members[0]); len(entries) != 1 || !complete {
		t.Errorf("the final journal is %v, complete: %v", entries, complete)
	}
}
