package settlement

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// This file implements reconciliation. Two shards record their mutual debts on two accounts: each has a @due account with the
// other. A fully posted payment has an item on both, with opposite amounts. An item is a break if its payment has ended in all
// shards and the other shard lacks it. A compensating entry against @suspense undoes it.
//
// A shard forgets a matched item only after the other shard has marked it as matched too. Otherwise a later reconciliation
// would take the other shard's item for a break.
//
// The logs of earlier versions can overwrite one of a payment's two items: with an item on a customer's account whose
// holder contains "@due.", or with a break that has the payment's id as its name. Such a payment is not a break.

// hasItems reports whether the legs on an account are items.
func (m *machine) hasItems(account string) bool {
	before, with, _ := strings.Cut(HolderOf(account), "@due.")
	return with != "" && (before == "" || !m.strict)
}

func (m *machine) item(name string) (b Break, found bool) { return m.items.Get(Break{Item: name}) }

// putItem adds an item, or replaces the item of the same name.
func (m *machine) putItem(b *Break) {
	m.dataBytes += b.bytes()
	if old, found := m.items.ReplaceOrInsert(*b); found {
		m.dataBytes -= old.bytes()
		m.unmatch(&old)
	}
}

// unmatch ends the retention of an item that is being replaced. Only the logs of earlier versions replace items.
func (m *machine) unmatch(b *Break) {
	if !b.Matched {
		return
	}
	delete(m.unconfirmed, b.Item)
	for r := range m.retiring.Clone().Ascend {
		if r.What == 'i' && r.Name == b.Item {
			m.retiring.Delete(r)
		}
	}
}

// dropItem removes an item, and reports whether it existed.
func (m *machine) dropItem(name string) bool {
	b, found := m.items.Delete(Break{Item: name})
	if found {
		m.dataBytes -= b.bytes()
	}
	return found
}

// copyItems returns a copy of all items, sorted by name.
func (m *machine) copyItems() []Break {
	all := slices.Grow([]Break(nil), m.items.Len())
	for b := range m.items.Ascend {
		all = append(all, b)
	}
	return all
}

// plantRefusal returns the reason why a break cannot be planted, or "".
func (m *machine) plantRefusal(c *command) string {
	if !m.planted[c.Item] {
		return m.overflow(legChanges(m.against(c.From, c.Amount)))
	}
	if leg, known := m.plantedLegs[c.Item]; known && leg != (Leg{c.From, c.Amount}) {
		return fmt.Sprintf("item %.40q was used for another break", c.Item)
	}
	return ""
}

// plant books an item on one side only.
func (m *machine) plant(env nodes.Env, c *command) {
	if !m.planted[c.Item] {
		m.planted[c.Item] = true
		if c.Strict {
			m.plantedLegs[c.Item] = Leg{c.From, c.Amount}
		}
		m.write(env, Entry{Kind: KindPlanted, Item: c.Item, Legs: m.against(c.From, c.Amount)})
	}
}

// correct undoes an open item.
func (m *machine) correct(env nodes.Env, c *command) {
	if !c.Strict && !m.planted[c.Item] {
		return // an earlier version took a payment for a break, and stopped before it wrote the correction
	}
	if b, _ := m.item(c.Item); b.Matched && !m.planted[c.Item] {
		return // the reconciler was suspended until the other shard had forgotten the payment's item
	}
	if m.dropItem(c.Item) {
		m.checkCorrected(c.Item)
		if m.bug != reconcileRewrites {
			m.write(env, Entry{Kind: KindCorrected, Item: c.Item, Legs: m.against(c.From, -c.Amount)})
		}
		env.Reached("settlement: a break was corrected")
	}
}

func (m *machine) against(account string, amount int64) []Leg {
	return []Leg{{account, amount}, {m.Name + "/@suspense/" + CurrencyOf(account), -amount}}
}

// match marks items as being on both sides, and starts the retention of those that the other shard has marked too.
func (m *machine) match(c *command) {
	for _, name := range c.Unconfirmed {
		if b, there := m.item(name); there && !b.Matched {
			b.Matched = true
			m.items.ReplaceOrInsert(b)
			m.unconfirmed[name] = true
		}
	}
	for _, name := range c.IDs {
		if b, there := m.item(name); there && (!b.Matched || m.unconfirmed[name]) {
			b.Matched = true
			m.items.ReplaceOrInsert(b)
			delete(m.unconfirmed, name)
			m.later(outcomeRetention, 'i', name)
		}
	}
}

// listItems answers AskItems.
func (m *machine) listItems(b AskItems) Items {
	if b.Names != nil {
		return m.namedItems(*b.Names)
	}
	return m.openItems(b.After, b.Bytes)
}

// openItems returns up to limit bytes of the unmatched and unconfirmed items after a name.
func (m *machine) openItems(after string, limit int) (items Items) {
	m.items.AscendGreaterOrEqual(Break{Item: after + "\x00"}, func(b Break) bool {
		if b.Matched && !m.unconfirmed[b.Item] {
			return true
		}
		limit -= b.bytes()
		items.More = limit < 0 && len(items.All) > 0
		if items.More {
			return false
		}
		items.All = append(items.All, b)
		if b.Matched {
			items.Unconfirmed = append(items.Unconfirmed, b.Item)
		}
		return true
	})
	return items
}

// namedItems returns the items, live payments and shadowed ids that have one of the names.
func (m *machine) namedItems(names []string) (items Items) {
	for _, name := range names {
		if b, found := m.item(name); found {
			items.All = append(items.All, b)
		}
		if m.open[name] != nil {
			items.Live = append(items.Live, name)
		}
		if m.planted[name] && m.layout.isPaymentID(name) {
			items.Shadowed = append(items.Shadowed, name)
		}
	}
	return items
}

// A reconciler is one reconciliation that a node runs for a client. All its steps can be repeated. For each page of items,
// it queries all shards in three consecutive rounds. The first round lists the page, and the others look up its names. If
// the payment of a listed item is not live in the second round, the payment was posted everywhere before the third, so
// the other shard must have the item then.
type reconciler struct {
	client nodes.ID
	after  map[string]string  // by shard whose items are not all listed: the last listed item
	start  int64              // of the page, by the monotonic clock
	names  []string           // of the page's items
	looks  []map[string]Items // by round and shard
	breaks []Break
	left   int  // steps of the page that are not yet confirmed
	failed bool // a shard did not answer
}

// reconcile starts a reconciliation.
func (n *node) reconcile(env nodes.Env, client nodes.ID) {
	r := &reconciler{client: client, after: map[string]string{}}
	for _, s := range n.layout.Shards {
		r.after[s.Name] = ""
	}
	n.nextPage(env, r)
}

// nextPage runs the first round of the next page, or replies if all items are reconciled.
func (n *node) nextPage(env nodes.Env, r *reconciler) {
	shards := sortedKeys(r.after)
	if len(shards) == 0 {
		slices.SortStableFunc(r.breaks, func(a, b Break) int { return strings.Compare(a.Item, b.Item) })
		env.Send(r.client, Reconciled{r.breaks})
		return
	}
	page, names := map[string]Items{}, map[string]bool{}
	r.start = elapsed(env)
	r.looks = []map[string]Items{page}
	for _, shard := range shards {
		request := AskItems{After: r.after[shard], Bytes: windowBytes(n.layout.tuning.transferBytes) / len(shards)}
		n.ask(env, r, shard, request, func(env nodes.Env, answer any) {
			page[shard] = answer.(Items)
			for _, b := range page[shard].All {
				names[b.Item] = true
				r.after[shard] = b.Item
			}
			if !page[shard].More {
				delete(r.after, shard)
			}
			switch {
			case len(page) < len(shards):
			case len(names) == 0:
				n.nextPage(env, r)
			default:
				r.names = sortedKeys(names)
				n.look(env, r)
			}
		})
	}
}

// ask sends a request to a shard. If there is no answer, the whole reconciliation fails. It also fails after a long
// pause of this node, because the shards may have forgotten the items of its earlier rounds.
func (n *node) ask(env nodes.Env, r *reconciler, shard string, request any, then func(env nodes.Env, answer any)) {
	n.groups.Ask(env, shard, request, func(env nodes.Env, answer any) {
		_, not := answer.(replicated.NotNow)
		switch {
		case r.failed:
		case not || answer == nil || elapsed(env)-r.start > int64(outcomeRetention/2):
			r.failed = true
			env.Send(r.client, r.timeout())
		default:
			then(env, answer)
		}
	})
}

// timeout returns the reply if a shard does not answer. NotYet promises that no break is corrected.
func (r *reconciler) timeout() any {
	if len(r.breaks) == 0 {
		return NotYet{Why: "a shard did not answer in time"}
	}
	return wire.Error{Code: wire.Timeout, Text: "a shard did not answer in time, and some breaks may be corrected"}
}

// look runs the second or third round: it looks up the names of the page in every shard.
func (n *node) look(env nodes.Env, r *reconciler) {
	look := map[string]Items{}
	r.looks = append(r.looks, look)
	for _, s := range n.layout.Shards {
		n.ask(env, r, s.Name, AskItems{Names: new(r.names)}, func(env nodes.Env, answer any) {
			if look[s.Name] = answer.(Items); len(look) < len(n.layout.Shards) {
				return
			}
			if len(r.looks) < 3 {
				n.look(env, r)
			} else {
				n.compare(env, r)
			}
		})
	}
}

// compare finds the breaks of a page, and corrects them. The next page waits until the shards have applied the results.
func (n *node) compare(env nodes.Env, r *reconciler) {
	live := map[string]bool{}
	there := func(shard, with, item string) bool { // in the last round
		all := r.looks[2][shard].All
		at, found := slices.BinarySearchFunc(all, item, func(b Break, item string) int { return strings.Compare(b.Item, item) })
		return found && (all[at].with() == with || !own(all[at].Account))
	}
	shadowed := map[string]bool{}
	unmatched := map[string]bool{} // in some shard, in the last round
	for _, s := range n.layout.Shards {
		for _, id := range r.looks[1][s.Name].Live {
			live[id] = true
		}
		fill(shadowed, r.looks[2][s.Name].Shadowed)
		for _, b := range r.looks[2][s.Name].All {
			if !b.Matched {
				unmatched[b.Item] = true
			}
		}
	}
	known := len(r.breaks)
	r.left = 1 // this call
	confirm := func(env nodes.Env, _ any) {
		r.left--
		if r.left == 0 {
			n.nextPage(env, r)
		}
	}
	for _, s := range n.layout.Shards {
		var matched Matched
		for _, item := range r.looks[0][s.Name].Unconfirmed {
			if !unmatched[item] {
				matched.Items = append(matched.Items, item)
			}
		}
		for _, b := range r.looks[0][s.Name].All {
			planted := !n.layout.isPaymentID(b.Item) // two shards may each have a break of this name
			overwritten := !own(b.Account) || shadowed[b.Item] && !slices.Contains(r.looks[2][s.Name].Shadowed, b.Item)
			switch {
			case b.Matched:
			case !planted && there(b.with(), s.Name, b.Item), overwritten && !live[b.Item]:
				matched.Unconfirmed = append(matched.Unconfirmed, b.Item)
			case !live[b.Item] && there(s.Name, b.with(), b.Item): // otherwise another run has corrected it
				r.breaks = append(r.breaks, b)
			}
		}
		switch {
		case matched.Items == nil && matched.Unconfirmed == nil:
		case len(r.after) == 0: // the reply does not depend on it
			n.groups.Ask(env, s.Name, matched, func(nodes.Env, any) {})
		default:
			r.left++
			n.ask(env, r, s.Name, matched, confirm)
		}
	}
	for _, b := range r.breaks[known:] {
		env.Reached("settlement: a break was found")
		r.left++
		n.ask(env, r, b.Shard, CorrectBreak{b}, confirm)
	}
	confirm(env, nil)
}

// with returns the other shard of a break.
func (b *Break) with() string { return strings.TrimPrefix(HolderOf(b.Account), "@due.") }
