package ledgerstages

import (
	"math/rand/v2"
	"slices"

	"faultlab/labs/internal/project"
)

// This file generates the legs of payments: valid, conflicting and unbalanced ones.

// Customer accounts that ordinary payments do not use.
const (
	outsider = "eve"
	rich     = "finn" // gets the large deposits, which would otherwise end the overdrafts of an account
)

// largeAmount is too large for 32 bits. Balances stay below 2^53, which a double holds exactly.
const largeAmount = 1 << 32

// accounts returns the ordinary customer accounts of a group in random order.
func accounts(r *rand.Rand, group string) []string {
	all := []string{group + "/anna", group + "/ben", group + "/chen", group + "/dara"}
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// legs returns the legs of a valid payment. The first leg is in the home group.
func (w *workload) legs(r *rand.Rand, home string) []Leg {
	here := accounts(r, home)
	there := here[2:]
	if w.crossRegion() && r.IntN(100) < 40 {
		others := slices.DeleteFunc(slices.Clone(w.cluster), func(g project.Group) bool { return g.Name == home })
		there = accounts(r, others[r.IntN(len(others))].Name)
	}
	switch n := r.IntN(100); {
	case n < 3:
		return unusualLegs(r, here[0], there[0])
	case n < 20:
		return w.anyLegs(r, home, groupOf(there[0]))
	}
	out, back := w.amount(r, here[0]), w.amount(r, there[0])
	switch n := r.IntN(100); {
	case n < 28:
		deposit := 1 + r.IntN(100)
		return []Leg{{home + "/" + bank, -deposit}, {there[0], deposit}}
	case n < 38:
		return []Leg{{here[0], -out}, {home + "/" + bank, out}}
	case n < 58:
		return []Leg{{here[0], -out}, {there[0], out}}
	case n < 74:
		return []Leg{{here[0], back}, {there[0], -back}}
	case n < 87:
		return []Leg{{here[0], -out}, {there[0], -back}, {here[1], out + back}}
	}
	return []Leg{{here[0], -out}, {there[1], out}, {there[0], -back}, {here[1], back}}
}

// anyLegs returns any number of legs, with any order of debits and credits, of banks and customers, and of the two
// groups. The groups may be the same.
func (w *workload) anyLegs(r *rand.Rand, home, other string) []Leg {
	legs := make([]Leg, []int{2, 3, 3, 4, 4}[r.IntN(5)])
	remote := 1 + r.IntN(len(legs)-1)
	for i := range legs {
		group := home
		if i == remote || i > 0 && r.IntN(2) == 0 {
			group = other
		}
		unused := slices.DeleteFunc(append(accounts(r, group), group+"/"+bank), func(account string) bool {
			return slices.Contains(legs, Leg{Account: account})
		})
		legs[i].Account = unused[r.IntN(len(unused))]
	}
	order := r.Perm(len(legs))
	debits := order[:1+r.IntN(len(legs)-1)]
	credits := order[len(debits):]
	for _, i := range debits {
		legs[i].Amount = -max(len(credits), w.amount(r, legs[i].Account))
	}
	for n, i := range credits {
		legs[i].Amount = -sum(legs)
		if later := len(credits) - n - 1; later > 0 {
			legs[i].Amount = 1 + r.IntN(legs[i].Amount-later)
		}
	}
	return legs
}

// unusualLegs returns a payment of a large amount, or a debit of an empty customer account whose name resembles that of
// the bank.
func unusualLegs(r *rand.Rand, here, there string) []Leg {
	home, small := groupOf(here), 1+r.IntN(5)
	switch r.IntN(4) {
	case 0:
		return []Leg{{home + "/" + bank, -largeAmount - small}, {groupOf(there) + "/" + rich, largeAmount + small}}
	case 1:
		return []Leg{{here, -largeAmount - small}, {there, largeAmount + small}}
	}
	name := []string{"bank", "@banker", "my@bank"}[r.IntN(3)]
	return []Leg{{home + "/" + name, -small}, {there, small}}
}

// amount returns an amount to debit. The amount is often the last balance read, or that balance plus 1, to test the
// overdraft check.
func (w *workload) amount(r *rand.Rand, account string) int {
	if r.IntN(4) == 0 {
		return max(1, w.balances[account]+r.IntN(2))
	}
	return 1 + r.IntN(40)
}

// repeat returns an earlier write to send again, often the latest, which may still be in progress. It sometimes alters
// a payment, so that it conflicts with the original or is unbalanced.
//
// All requests with a key have the same groups. A node may have to finish the original before it reports a conflict, so
// a request that looks local could otherwise need the other group.
func repeat(r *rand.Rand, earlier []any) any {
	write := earlier[len(earlier)-1]
	if r.IntN(2) == 0 {
		write = earlier[r.IntN(len(earlier))]
	}
	pay, ok := write.(Pay)
	if !ok || r.IntN(5) > 1 {
		return write
	}
	pay.Legs = slices.Clone(pay.Legs)
	first, last := pay.Legs[0], pay.Legs[len(pay.Legs)-1]
	switch n := r.IntN(10); {
	case n < 1:
		return unbalanced(r, pay)
	case n < 3:
		leg := &pay.Legs[r.IntN(len(pay.Legs))]
		leg.Account = groupOf(leg.Account) + "/" + outsider
	case n < 5 && groupOf(first.Account) == groupOf(last.Account):
		slices.Reverse(pay.Legs)
	case n < 7:
		pay.Legs = resized(r, pay.Legs)
	case n < 8: // the earlier legs stay the same
		end := pay.Legs[len(pay.Legs)-2:]
		shift := 1 + max(0, -end[0].Amount, end[1].Amount) // no amount becomes 0
		end[0].Amount += shift
		end[1].Amount -= shift
	default:
		factor := []int{2, 2, 2, -1}[r.IntN(4)]
		for i := range pay.Legs {
			pay.Legs[i].Amount *= factor
		}
	}
	return pay
}

// resized returns valid legs in the same groups, but more or fewer of them. The shorter list is often a prefix of the
// longer one. The result may share memory with legs.
func resized(r *rand.Rand, legs []Leg) []Leg {
	home, last := groupOf(legs[0].Account), len(legs)-1
	switch {
	case len(legs) == 2 && r.IntN(3) > 0:
		return append(legs, Leg{home + "/" + outsider, -1}, Leg{home + "/gil", 1})
	case len(legs) < 4:
		added := Leg{home + "/" + outsider, -legs[last].Amount}
		legs[last].Amount *= 2
		return append(legs, added)
	}
	other := max(1, slices.IndexFunc(legs, func(leg Leg) bool { return groupOf(leg.Account) != home }))
	return []Leg{legs[0], {legs[other].Account, -legs[0].Amount}}
}

// unbalanced returns a copy of a valid payment in which one amount is wrong: by 1, by a factor of 2, or in its sign.
func unbalanced(r *rand.Rand, pay Pay) Pay {
	pay.Legs = slices.Clone(pay.Legs)
	leg := &pay.Legs[r.IntN(len(pay.Legs))]
	wrong := []int{leg.Amount - 1, leg.Amount + 1, 2 * leg.Amount, -leg.Amount}
	wrong = slices.DeleteFunc(wrong, func(amount int) bool { return amount == 0 })
	leg.Amount = wrong[r.IntN(len(wrong))]
	return pay
}
