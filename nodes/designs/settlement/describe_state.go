package settlement

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nodes/internal/describe"
)

// A topic holds the parts of the state that some requests, replies and names refer to.
type topic struct {
	keys    []Status // the idempotency keys
	names   []string // of payments, accounts, quotes, shards and the items of reconciliation
	regions []string // whose rules apply
	windows []uint64 // of the shard's region; 0 is the open one
	entries []uint64 // of some shard's ledger
}

func (m *machine) topicOf(about []any) (t topic) {
	for _, v := range about {
		switch v := v.(type) {
		case string:
			t.names = append(t.names, v)
			if n, ok := numberIn(v, "window ", " of region "+m.Region); ok {
				t.windows = append(t.windows, n)
			} else if n, ok := numberIn(v, "ledger entry ", ""); ok {
				t.entries = append(t.entries, n)
			}
		case Pay:
			t.keys, t.names = append(t.keys, Status{v.Client, v.Key}), append(t.names, v.From, v.To)
			if v.Quote != nil {
				t.names = append(t.names, v.Quote.ID)
			}
			for _, account := range []string{v.From, v.To} {
				if s := m.layout.Shard(ShardOf(account)); s != nil && ShardOf(v.Client) == m.Name {
					t.regions = append(t.regions, s.Region)
				}
			}
		case Reverse:
			t.keys, t.names = append(t.keys, Status{v.Client, v.Key}), append(t.names, v.Payment)
		case Status:
			t.keys = append(t.keys, v)
		case GetReceipt:
			t.keys, t.names = append(t.keys, Status{v.Client, v.Key}), append(t.names, ShardOf(v.Client))
		case Paid:
			t.names = append(t.names, v.Payment)
		case GetBalance:
			t.names = append(t.names, v.Account)
		case GetStatement:
			t.names = append(t.names, v.Account, ShardOf(v.Account))
		case GetHead:
			t.names = append(t.names, v.Shard)
		case GetProof:
			t.names = append(t.names, v.Shard)
		case GetConsistency:
			t.names = append(t.names, v.Shard)
		case GetEntries:
			t.names = append(t.names, v.Shard)
		case Plant:
			t.names = append(t.names, v.Item)
		case Reconciled:
			for _, b := range v.Breaks {
				t.names = append(t.names, b.Item)
			}
		case Compact:
			t.names = append(t.names, v.Shard)
			if v.Shard == m.Name { // the rules may require an export first
				t.regions = append(t.regions, m.Region)
			}
		case ConfirmExport:
			t.names = append(t.names, v.Shard)
		case SetRules:
			t.regions = append(t.regions, v.Rules.Region)
		case CloseWindow:
			if v.Region == m.Region {
				t.windows = append(t.windows, v.Window)
			}
		case WindowClosed:
			if v.Region == m.Region {
				t.windows = append(t.windows, v.Window)
			}
		}
	}
	return t
}

// numberIn returns the number in a name such as "window 3 of region EU".
func numberIn(name, prefix, suffix string) (n uint64, ok bool) {
	rest, starts := strings.CutPrefix(name, prefix)
	rest, ends := strings.CutSuffix(rest, suffix)
	if !starts || !ends {
		return 0, false
	}
	n, err := strconv.ParseUint(rest, 10, 64)
	return n, err == nil
}

// DescribeState words the payments, accounts, rules and windows that about refers to; see [replicated.State].
func (m *machine) DescribeState(about []any, say func(subject, value string)) {
	t := m.topicOf(about)
	m.describePayments(t, say)
	for _, name := range t.names {
		if a := m.accounts[name]; a != nil {
			say("account "+name, fmt.Sprintf("%d posted, %d reserved", a.posted, a.pending))
		}
		if m.used[name] {
			say("quote "+name, "marked as used")
		}
		if item, has := m.items.Get(Break{Item: name}); has && !m.layout.isPaymentID(name) {
			say("item "+name+" in shard "+m.Name, fmt.Sprintf("%d on %s", item.Amount, item.Account)+
				describe.If(item.Matched, ", matched")+describe.If(m.unconfirmed[name], ", not confirmed by the other shard"))
		}
		if m.planted[name] {
			say("break "+name+" in shard "+m.Name, "planted")
		}
	}
	for _, region := range t.regions {
		if r := m.rulesAt(region, m.tree.size); r != nil {
			say("rules of region "+region, fmt.Sprint("version ", r.Version, r.content()))
		}
	}
	m.describeWindows(t, say)
	if slices.Contains(t.names, m.Name) {
		m.describeLedger(t, say)
	}
}

func (m *machine) describePayments(t topic, say func(subject, value string)) {
	var found []*payment
	for _, k := range t.keys {
		if p := m.keys[m.keyName(k.Client, k.Key)]; p != nil {
			value := p.text()
			if slices.Contains(t.names, p.ID) && p.ID != "" { // the payment has its own line
				value = "payment " + p.ID
			} else if p.ID != "" {
				value = "payment " + p.ID + ", " + value
			}
			say("idempotency key "+k.Key+" of "+k.Client, value)
			found = append(found, p)
		}
	}
	for _, name := range t.names {
		if p := m.payments[name]; p != nil {
			say("payment "+name, p.text())
			found = append(found, p)
		}
		if part := m.parts[name]; part != nil {
			o := &part.Order
			say("part of "+name+" in shard "+m.Name,
				"prepared"+describe.If(ShardOf(o.From) == m.Name, fmt.Sprintf(", to take %d from %s", o.Out, o.From)))
		} else if m.ended[name] {
			say("part of "+name+" in shard "+m.Name, "resolved")
		}
	}
	for _, p := range found {
		if id := p.Order.Quote; id != "" && !p.Order.Refund {
			say("quote "+id, describe.If(!m.used[id], "not ")+"marked as used")
		}
	}
	if down := time.Duration(m.offsets.Downtime).Round(time.Second); down > 0 && found != nil {
		say("downtime of shard "+m.Name, fmt.Sprintf("%g s, which does not age its keys", down.Seconds()))
	}
}

func (m *machine) describeWindows(t topic, say func(subject, value string)) {
	for _, n := range t.windows {
		subject := fmt.Sprintf("window %d in shard %s", n, m.Name)
		if nets, closed := m.closed[n]; closed {
			say(subject, "closed"+netsText(nets))
		} else if n == m.window {
			say(subject, "open")
		} else if n == 0 {
			say("open window of shard "+m.Name, fmt.Sprint("window ", m.window))
		}
		if s, done := m.settled[n]; done {
			say(fmt.Sprintf("settlement of window %d of region %s", n, m.Region), fmt.Sprint("in ledger entry ", s.Order))
		}
	}
}

func (m *machine) describeLedger(t topic, say func(subject, value string)) {
	if m.base > 0 {
		say("ledger of "+m.Name, fmt.Sprint("compacted before entry ", m.base))
	}
	if m.exported > 0 {
		say("export of "+m.Name, fmt.Sprint("confirmed before entry ", m.exported))
	}
	for _, n := range t.entries {
		if m.base <= n && n < m.tree.size {
			say(fmt.Sprintf("ledger entry %d of %s", n, m.Name), "written")
		}
	}
}

func (p *payment) text() string {
	text := string(p.State) + describe.If(p.Why != "", " ("+p.Why+")")
	if p.State == Accepted {
		text += describe.If(len(p.Allowed) > 0, ", allowed by "+strings.Join(p.Allowed, " and ")) +
			describe.If(p.Ready, ", being prepared")
	} else if p.Live {
		text += ", awaits the acknowledgement of other shards"
	}
	return text + describe.If(p.Reverses != "", ", reverses "+p.Reverses) +
		describe.If(p.Reversal != "", ", reversed by "+p.Reversal)
}
