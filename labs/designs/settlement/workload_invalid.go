package settlement

import (
	"fmt"
	"math/rand/v2"

	"faultlab/checker/ledger"
	s "faultlab/nodes/designs/settlement"
)

// This file generates requests that the ledger must reject.

// farWindow is a window number that no run reaches.
const farWindow = 1 << 20

// invalidRequest returns a request that must be rejected: it has an unknown name, an empty field or an invalid range.
func invalidRequest(r *rand.Rand, client string) any {
	name := []string{"", "XX", "XX1", "@due", "eu1"}[r.IntN(5)]
	account, home := name+"/anna/EUR", ledger.Shard(client)
	pay := func(change func(*s.Pay)) s.Pay {
		b := s.Pay{Client: client, Key: fmt.Sprint("odd ", r.IntN(1000)), From: home + "/@issue/EUR", To: home + "/anna/EUR", Amount: 1}
		change(&b)
		return b
	}
	all := []any{
		pay(func(b *s.Pay) { b.Within = -1 }), pay(func(b *s.Pay) { b.Within = s.MaxExpiry.Milliseconds() + 1 }), pay(func(b *s.Pay) { b.To = b.From }),
		pay(func(b *s.Pay) { b.To = home + "/anna" }), pay(func(b *s.Pay) { b.To = home + "//EUR" }), pay(func(b *s.Pay) { b.To += "O" }), pay(func(b *s.Pay) { b.To = home + "/an/na/EUR" }),
		pay(func(b *s.Pay) { b.To = home + "/@net/EUR" }), pay(func(b *s.Pay) { b.From = home + "/@issue/JPY" }), // under 1 cent
		s.Reverse{Client: client, Payment: home + "-1"}, s.GetConsistency{Shard: home, Old: 3, New: 2},
		s.Plant{Shard: home, With: home, Currency: "EUR", Item: "slip", Amount: 1}, s.Plant{Shard: "EU1", With: "EU2", Currency: "EUR", Item: "slip"},
		s.CloseWindow{Region: "EU", Window: farWindow}, s.GetStatement{Account: home + "/hot/EUR", From: 9, AsOf: 5},
		s.CloseWindow{Region: name}, s.Compact{Shard: name}, s.TakeSnapshot{Shard: name}, s.Plant{Shard: name, With: "EU1", Currency: "EUR", Item: "slip", Amount: 1},
		s.Plant{Shard: "EU1", With: name, Currency: "EUR", Item: "slip", Amount: 1}, s.Plant{Shard: "EU1", With: "EU2", Currency: "EUR", Amount: 1},
		s.Pay{Client: name + "/x", Key: "k", From: "EU1/anna/EUR", To: "EU1/bert/EUR", Amount: 1}, s.Pay{Client: client, Key: "nowhere " + name, From: account, To: "EU1/bert/EUR", Amount: 1},
		s.Pay{Client: client, Key: "own " + name, From: "EU1/@fx/EUR", To: "EU1/bert/EUR", Amount: 1}, s.Pay{Client: client, From: "EU1/anna/EUR", To: "EU1/bert/EUR", Amount: 1},
		s.Reverse{Client: client, Key: "nothing " + name, Payment: name}, s.Reverse{Client: name, Key: "k", Payment: "EU1-1"}, s.Status{Client: name, Key: "k"},
		s.GetBalance{Account: account}, s.GetQuote{Client: name, From: "EUR", To: "USD"}, s.GetQuote{Client: client, From: "EUR", To: "XXX"}, s.GetQuote{Client: client, From: "XXX", To: "EUR"}, s.GetStatement{Account: account}, s.GetReceipt{Client: name, Key: "k"},
		s.GetHead{Shard: name}, s.GetEntries{Shard: name, Count: 1}, s.GetConsistency{Shard: name, Old: 1, New: 1}, s.GetConsistency{Shard: "EU1", New: 1},
	}
	return all[r.IntN(len(all))]
}
