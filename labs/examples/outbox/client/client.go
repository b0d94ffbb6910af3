// The client places orders, and defines the shop's invariants. Serve and its helpers are in lab.go, which lab supplies.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
)

func main() {
	Serve(Functions{
		"setup":                     setup,
		"place":                     Operation(place),
		"no accepted order is lost": Always(noneLost),
		"no order is charged twice": Always(noneChargedTwice),
		"every order is settled":    Eventually(allSettled),
	})
}

// setup succeeds when the API can reach the database.
func setup(ctx context.Context, node string) error {
	_, err := getOrders(ctx, node)
	return err
}

func place(ctx context.Context, node string, id int) error {
	return FailIfUnsent(send(ctx, "POST", node, fmt.Sprint("/orders/", id), nil))
}

func noneLost(ctx context.Context, node string, ops []Op) error {
	orders, err := getOrders(ctx, node)
	if err != nil {
		return err
	}
	for _, op := range ops {
		if op.Outcome == "ok" && orders[op.Value] == "" {
			return Violated("order %d was accepted, but does not exist", op.Value, op)
		}
	}
	return nil
}

func noneChargedTwice(ctx context.Context, _ string, ops []Op) error {
	charges, err := getCharges(ctx)
	for id, n := range charges {
		if n > 1 {
			return Violated("order %d has %d charges", id, n, requestsFor(id, ops))
		}
	}
	return err
}

// allSettled checks that no order is pending, and that exactly the paid orders were charged.
func allSettled(ctx context.Context, node string, ops []Op) error {
	orders, err := getOrders(ctx, node)
	if err != nil {
		return err
	}
	charges, err := getCharges(ctx)
	if err != nil {
		return err
	}
	for id, status := range orders {
		if status == "pending" || status == "paid" && charges[id] == 0 {
			return Violated("order %d is %s (charges: %d)", id, status, charges[id], requestsFor(id, ops))
		}
	}
	for id := range charges {
		if orders[id] != "paid" {
			return Violated("order %d was charged, but its status is %q", id, orders[id], requestsFor(id, ops))
		}
	}
	return nil
}

// requestsFor returns the operations that placed an order, for Violated to cite.
func requestsFor(id int64, ops []Op) []Op {
	return slices.DeleteFunc(slices.Clone(ops), func(op Op) bool { return op.Value != id })
}

func getOrders(ctx context.Context, node string) (statuses map[int64]string, err error) {
	err = send(ctx, "GET", node, "/orders", &statuses)
	return statuses, err
}

func getCharges(ctx context.Context) (counts map[int64]int, err error) {
	err = send(ctx, "GET", Addresses["provider"], "/charges", &counts)
	return counts, err
}

// send decodes the reply into result, unless result is nil.
func send(ctx context.Context, method, host, path string, result any) error {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+host+":8000"+path, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	if result == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(result)
}
