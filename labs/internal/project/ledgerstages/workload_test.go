package ledgerstages

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

func countLegs(legs []Leg, is func(Leg) bool) int {
	return len(slices.DeleteFunc(slices.Clone(legs), func(l Leg) bool { return !is(l) }))
}

// shapesOf reports which shapes a payment of group A has. first is the first payment with its key.
func shapesOf(pay, first Pay) map[string]bool {
	legs, n, shared := pay.Legs, len(pay.Legs), min(len(pay.Legs), len(first.Legs))
	debits := countLegs(legs, func(l Leg) bool { return l.Amount < 0 })
	remoteDebits := countLegs(legs, func(l Leg) bool { return l.Amount < 0 && groupOf(l.Account) == "B" })
	banks := countLegs(legs, func(l Leg) bool { return strings.HasSuffix(l.Account, "/"+bank) })
	if sum(legs) != 0 {
		return map[string]bool{"excess of 1": sum(legs) == 1, "deficit of 1": sum(legs) == -1, "no debit": debits == 0}
	}
	if sum(first.Legs) == 0 && !slices.Equal(legs, first.Legs) {
		prefix := slices.Equal(legs[:shared], first.Legs[:shared])
		return map[string]bool{
			"conflict that extends the legs": prefix && n > shared, "conflict that truncates the legs": prefix && n == shared,
			"conflict in the last legs": n == 4 && shared == 4 && slices.Equal(legs[:2], first.Legs[:2]),
		}
	}
	return map[string]bool{
		"bank in 3 legs": banks > 0 && n == 3, "bank in 4 legs": banks > 0 && n == 4, "both banks": banks == 2,
		"three debits": debits == 3, "three credits": n-debits == 3, "credit first of 4": n == 4 && legs[0].Amount > 0,
		"two remote debits": remoteDebits == 2, "three remote debits": remoteDebits == 3,
		"large amount": legs[1].Amount > largeAmount, "name like the bank's": legs[0].Account == "A/@banker",
	}
}

func TestClientsSendEveryShapeOfRequestAndKeepTheirPromises(t *testing.T) {
	w, r := newWorkload(lastStage()), rand.New(rand.NewPCG(1, 2))
	g := w.groups["A"]
	g.size = 100
	seen, firsts := map[string]bool{}, map[string]Pay{}
	note := func(shape string, has bool) { seen[shape] = seen[shape] || has }
	for range 10_000 {
		switch in := w.pick(r, g).(type) {
		case Pay:
			if firsts[in.Key].Key == "" {
				firsts[in.Key] = in
			}
			for shape, has := range shapesOf(in, firsts[in.Key]) {
				note(shape, has)
			}
			for _, leg := range in.Legs {
				if leg.Amount == 0 || countLegs(in.Legs, func(l Leg) bool { return l.Account == leg.Account }) > 1 {
					t.Fatalf("%v has the amount 0, or repeats an account", in)
				}
			}
			if groups := groupsOf(in.Legs); len(in.Legs) > 4 || groups[0] != "A" || !slices.Equal(groups, groupsOf(firsts[in.Key].Legs)) {
				t.Fatalf("%v has too many legs, or other groups than %v", in, firsts[in.Key])
			}
		case GetEntries:
			if in.First < 0 || in.Count < 1 || in.Count > pageSize {
				t.Fatalf("%+v is out of range", in)
			}
			note("medium count", in.Count > 8 && in.Count < pageSize)
			note("old entries", in.First < g.size/2)
		case GetReceipt:
			note("receipt of an unbalanced payment", sum(firsts[in.Key].Legs) != 0)
		case SetHold:
			note("two holds", len(g.held) == 2)
		}
	}
	for shape, has := range seen {
		if !has {
			t.Errorf("no request has the shape %q", shape)
		}
	}
}

func TestClientsResendUnansweredPaymentsBetweenRegionsOldestFirst(t *testing.T) {
	w, r := newWorkload(lastStage()), rand.New(rand.NewPCG(1, 2))
	g, client := w.groups["A"], &labs.Client{Zone: "n1"}
	var sent []Pay
	for range 500 {
		if pay, ok := w.pick(r, g).(Pay); ok {
			sent = append(sent, pay)
		}
	}
	var want []string
	for _, pay := range sent {
		if _, ok := w.awaited[pay.Key]; ok {
			want = append(want, pay.Key)
		}
		w.Done(client, &history.Op{In: pay, Outcome: history.Unknown})
	}
	var got []string
	for range 2000 {
		waiting := len(g.unanswered)
		if pay, _ := w.pick(r, g).(Pay); len(g.unanswered) < waiting {
			got = append(got, pay.Key)
		}
	}
	if len(want) <= maxUnanswered || !slices.Equal(got, want[:maxUnanswered]) {
		t.Errorf("resent keys: got %v, want the first %d of %v", got, maxUnanswered, want)
	}
}

func TestWrongRepliesToRareShapesAreViolations(t *testing.T) {
	for name, c := range map[string]struct {
		id     string
		extend func(*script)
	}{
		"a deficit of 1 is posted": {"L1", func(s *script) { s.pay("k", "A/anna:-2 A/ben:1", "A posted") }},
		"a longer list is a retry": {"L3", func(s *script) {
			s.op("A", Pay{"first", legs("A/@bank:-100 A/anna:100 A/eve:-1 A/gil:1")}, Paid{posted, 0})
		}},
		"a bank's debit is voided":    {"L8", func(s *script) { s.pay("k", "A/anna:-1 A/@bank:-1 A/ben:2", "A voided") }},
		"a customer counts as bank":   {"L8", func(s *script) { s.pay("k", "A/my@bank:-1 A/ben:1", "A posted") }},
		"an amount is cut to 32 bits": {"L8", func(s *script) { s.pay("k", "A/anna:-4294967297 A/ben:4294967297", "A posted") }},
		"a second remote debit is not checked": {"L8", func(s *script) {
			s.pay("k", "A/anna:2 B/anna:-1 B/chen:-1", "A reserved", "B posted", "A posted")
		}},
		"a second hold replaces the first": {"L12", func(s *script) {
			s.hold("l", "B/ben", true)
			s.pay("k", "B/anna:-1 B/dara:1", "B posted")
		}},
		"an unbalanced payment has a receipt": {"L5", func(s *script) { s.op("A", GetReceipt{"unbalanced"}, s.receipt()) }},
		"its receipt gets error 12": {"L5", func(s *script) {
			for range leastUnserved {
				s.op("A", GetReceipt{"unbalanced"}, wire.Error{Code: wire.Malformed})
			}
		}},
		"entries are stale":  {"L9", func(s *script) { s.op("A", GetEntries{2, 1}, Entries{Size: 2}) }},
		"a head is stale":    {"L9", func(s *script) { s.op("A", GetHead{}, Head{2, s.root(0, 2)}) }},
		"a receipt is stale": {"L9", func(s *script) { s.op("A", GetReceipt{"second"}, s.receipt()) }},
	} {
		s := correctScript()
		c.extend(s)
		if r := s.judge(c.id); r.Verdict != history.Fail {
			t.Errorf("%s: %s is %s: %s", name, c.id, r.Verdict, r.Reason)
		}
	}
}
