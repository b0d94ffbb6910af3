package checker

import (
	"cmp"
	"slices"

	"faultlab/checker/history"
)

// A torn is a balance that is not a number.
type torn struct{ account, balance string }

// accounts are the balances of a map, in the order of their accounts; wrong is the first that is not a whole number.
func accounts(all history.Value) (balances []Balance, wrong *torn) {
	list := all.List()
	balances = make([]Balance, 0, len(list)/2)
	for i := 0; i+1 < len(list); i += 2 {
		n, whole := list[i+1].Int()
		if !whole {
			return nil, &torn{named(list[i]), shown(list[i+1])}
		}
		balances = append(balances, Balance{Account: named(list[i]), Amount: n})
	}
	slices.SortFunc(balances, func(a, b Balance) int { return cmp.Compare(a.Account, b.Account) })
	return balances, nil
}
