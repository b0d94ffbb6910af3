package settlement

import (
	"fmt"
	"slices"

	"faultlab/nodes/internal/describe"
)

// A topic holds the parts of the state that some requests, replies and names refer to.
type topic struct {
	keys    []Status // the idempotency keys
	names   []string // of payments, accounts, quotes, shards and the items of reconciliation
	regions []string // whose rules apply
	windows bool
}

func (m *machine) topicOf(about []any) (t topic) {
	for _, v := range about {
		switch v := v.(type) {
		case string:
			t.names = append(t.names, v)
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
		case SetRules:
			t.regions = append(t.regions, v.Rules.Region)
		case CloseWindow:
			t.windows = t.windows || v.Region == m.Region
		}
	}
	return t
}

// DescribeState words the payments, accounts and rules that about refers to; see [replicated.State].
func (m *machine) DescribeState(about []any, say func(subject, value string)) {
	t := m.topicOf(about)
	for _, k := range t.keys {
		if p := m.keys[m.keyName(k.Client, k.Key)]; p != nil {
			value := p.text()
			if slices.Contains(t.names, p.ID) && p.ID != "" { // the payment has its own line
				value = "payment " + p.ID
			} else if p.ID != "" {
				value = "payment " + p.ID + ", " + value
			}
			say("idempotency key "+k.Key+" of "+k.Client, value)
		}
	}
	for _, name := range t.names {
		if p := m.payments[name]; p != nil {
			say("payment "+name, p.text())
		}
		if m.parts[name] != nil {
			say("part of "+name+" in shard "+m.Name, "prepared")
		} else if m.ended[name] {
			say("part of "+name+" in shard "+m.Name, "resolved")
		}
	}
	for _, name := range t.names {
		if a := m.accounts[name]; a != nil {
			say("account "+name, fmt.Sprintf("%d posted, %d reserved", a.posted, a.pending))
		}
		if m.used[name] {
			say("quote "+name, "used")
		}
		if item, has := m.items.Get(Break{Item: name}); has && !m.layout.isPaymentID(name) {
			say("item "+name+" in shard "+m.Name,
				fmt.Sprintf("%d on %s", item.Amount, item.Account)+describe.If(item.Matched, ", matched"))
		}
	}
	for _, region := range t.regions {
		if r := m.rulesAt(region, m.tree.size); r != nil {
			say("rules of region "+region, fmt.Sprint("version ", r.Version))
		}
	}
	if m.base > 0 && slices.Contains(t.names, m.Name) {
		say("ledger of "+m.Name, fmt.Sprint("compacted before entry ", m.base))
	}
	if t.windows {
		say("windows of shard "+m.Name, fmt.Sprintf("window %d is open, %d settled", m.window, len(m.settled)))
	}
}

func (p *payment) text() string {
	return string(p.State) + describe.If(p.Why != "", " ("+p.Why+")") +
		describe.If(p.Reversal != "", ", reversed by "+p.Reversal)
}
