package settlement

import (
	"strings"

	"faultlab/nodes/pack"
)

// This file keeps the balances of a shard: the current ones, their checksum, and those at the ends of recent segments.

type account struct{ posted, pending int64 }

func (a *account) sum(name string) uint64 {
	return pack.Mix(pack.Hash(name) ^ pack.Mix(uint64(a.posted)^pack.Mix(uint64(a.pending))))
}

// A mark is the end of a full segment. It holds the balances at that point only of the accounts that the next segment
// changes, so its cost does not depend on the number of accounts.
type mark struct {
	size   uint64
	posted map[string]int64
}

// account returns an account, and creates it if necessary. Only adjust may change it.
func (m *machine) account(name string) *account {
	a := m.accounts[name]
	if a == nil {
		a = &account{}
		m.accounts[strings.Clone(name)] = a
		m.accountsSum += a.sum(name)
		m.dataBytes += accountCopies * nameBytes(name)
	}
	return a
}

// adjust adds amounts to the balances of an account, and returns the account.
func (m *machine) adjust(name string, posted, pending int64) *account {
	a := m.account(name)
	if len(m.marks) > 0 {
		last := m.marks[len(m.marks)-1]
		if _, changed := last.posted[name]; !changed {
			last.posted[name] = a.posted
		}
	}
	m.accountsSum -= a.sum(name)
	a.posted += posted
	a.pending += pending
	m.accountsSum += a.sum(name)
	return a
}

// keptMarks returns how many marks a machine keeps. The retained segments lie between the oldest and the newest.
func (m *machine) keptMarks() int { return m.keptSegments + 1 }

// addMark marks the end of the log.
func (m *machine) addMark() {
	m.marks = append(m.marks, mark{m.tree.size, map[string]int64{}})
	m.trimMarks()
}

func (m *machine) trimMarks() { m.marks = m.marks[max(0, len(m.marks)-m.keptMarks()):] }

// sortedAccounts returns a copy of all accounts, sorted by name.
func (m *machine) sortedAccounts() []savedAccount {
	all := make([]savedAccount, 0, len(m.accounts))
	for _, name := range sortedKeys(m.accounts) {
		a := m.accounts[name]
		all = append(all, savedAccount{name, a.posted, a.pending})
	}
	return all
}

// saveMark returns the non-zero balances at the first of marks, given all later marks and the current accounts.
func saveMark(marks []mark, accounts []savedAccount) savedMark {
	s := savedMark{Size: marks[0].size}
	for _, a := range accounts {
		for _, later := range marks {
			if posted, changed := later.posted[a.name]; changed {
				a.posted = posted
				break
			}
		}
		if a.posted != 0 {
			s.Balances = append(s.Balances, SavedBalance{a.name, a.posted})
		}
	}
	return s
}

// loadMarks is the inverse of saveMark for a list of marks.
func loadMarks(saved []savedMark, accounts []savedAccount) []mark {
	marks, unread := make([]mark, len(saved)), make([][]SavedBalance, len(saved))
	for i, s := range saved {
		marks[i] = mark{s.Size, map[string]int64{}}
		unread[i] = s.Balances
	}
	for _, a := range accounts {
		later := a.posted
		for i := len(marks) - 1; i >= 0; i-- {
			var posted int64
			if rest := unread[i]; len(rest) > 0 && rest[0].Account == a.name {
				posted, unread[i] = rest[0].Posted, rest[1:]
			}
			if posted != later {
				marks[i].posted[a.name] = posted
			}
			later = posted
		}
	}
	return marks
}
