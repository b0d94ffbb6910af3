package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// The counter is the balance of this account. Each increment is a payment from another region.
const account = "US1/ben/EUR"

// pay repeats a payment under one idempotency key until it is decided, because unknown outcomes could hide a lost payment.
func pay(ctx context.Context, node string, amount int) error {
	payment := object{
		"client": "EU1/" + session, "key": fmt.Sprint(number.Add(1)), "from": "EU1/@issue/EUR", "to": account, "amount": amount,
	}
	for ctx.Err() == nil {
		var reply struct{ State string }
		err := post(ctx, node, "/pay", payment, &reply)
		switch {
		case err != nil || reply.State == "accepted":
			time.Sleep(100 * time.Millisecond)
			node = Nodes[rand.N(len(Nodes))]
		case reply.State == "posted":
			return nil
		default:
			return Fail(errors.New("the payment is " + reply.State))
		}
	}
	return ctx.Err()
}

func balance(ctx context.Context, node string) (int, error) {
	var reply struct{ Posted int }
	err := post(ctx, node, "/get_balance", object{"account": account}, &reply)
	return reply.Posted, err
}
