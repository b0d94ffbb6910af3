// An order service charges each order at a payment service, which keeps one row per charge. The order service repeats
// a charge that times out, and returns any other error to its client. The scale is the timeout of one attempt.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"textbook/internal/bug"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/store"
)

const (
	paymentsHost = "payments"
	maxAttempts  = 3
)

func noKey() bool { return bug.On("no-key") }

func main() {
	if os.Getenv("HOSTNAME") == paymentsHost {
		store.Serve()
		return
	}
	o := &orders{payments: store.Client{Host: paymentsHost}, timeout: scale.Duration()}
	rpc.Serve(map[string]rpc.Handler{"add": rpc.Handle(o.place), "read": rpc.Handle(o.charged)})
}

type orders struct {
	payments store.Client
	timeout  time.Duration
}

// charged returns the order number of each charge.
func (o *orders) charged(struct{}) ([]int, error) { return o.payments.Rows() }

// place charges an order. It continues even if its client has disconnected.
func (o *orders) place(in struct{ Value int }) (any, error) {
	key := rand.Text()
	if noKey() {
		key = ""
	}
	err := o.charge(key, in.Value)
	for attempt := 2; attempt <= maxAttempts && errors.Is(err, os.ErrDeadlineExceeded); attempt++ {
		log.Printf("the charge of order %d timed out; starting attempt %d", in.Value, attempt)
		err = o.charge(key, in.Value)
		if rejection, ok := errors.AsType[rpc.Rejected](err); ok {
			// An earlier attempt may have succeeded, so the client must not see a rejection.
			return nil, fmt.Errorf("repeat the charge of order %d: %s", in.Value, rejection)
		}
	}
	return nil, err
}

func (o *orders) charge(key string, order int) error {
	ctx, cancel := context.WithTimeout(context.Background(), o.timeout)
	defer cancel()
	return o.payments.Insert(ctx, key, order)
}
