package settlement

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// This file measures a shard's data, and refuses new data beyond the node's quota.

// Approximate encoded sizes, in bytes.
const (
	numberBytes   = 8
	hashBytes     = len(Hash{})
	paymentBytes  = 160 // without the texts that the client chooses
	retiringBytes = 40
)

// accountCopies is how often a snapshot holds an account at the default of kept-segments. The size of the state decides
// what its checksum covers, so that size must not depend on a knob.
const accountCopies = 4

// nameBytes returns the approximate size of a name with a number.
func nameBytes(name string) int { return len(name) + numberBytes }

func (b *Break) bytes() int { return len(b.Shard) + len(b.Account) + nameBytes(b.Item) }

// bytes returns the approximate size of a payment, which is constant. The expiry queue repeats its client and its key.
func (p *payment) bytes() int {
	return paymentBytes + 2*(len(p.Client)+len(p.Key)) + len(p.Order.From) + len(p.Order.To) + len(p.Memo)
}

// Bytes returns the approximate size of the accounts, and of the data that can be freed. It omits the hashes and the
// windows' totals, which are permanent, so that a node beyond its quota accepts payments again after the retention.
func (m *machine) Bytes() int { return m.dataBytes + m.retiring.Len()*retiringBytes + m.entryBytes }

// refusesData replies to a request that would add data if the node is beyond its quota, and reports whether it did.
func (l *leader) refusesData(env nodes.Env, a replicated.Asker) bool {
	refusal, over := l.group.Node.OverQuota()
	if over {
		l.group.Answer(env, a, refusal)
	}
	return over
}
