package settlement

import (
	"cmp"
	"fmt"
	"reflect"

	"faultlab/internal/state"
	s "faultlab/nodes/designs/settlement"
)

// ShowKey returns the balance of an account, or the state of a payment.
func (*workload) ShowKey(group reflect.Value, key string) (lines []string, rank uint64) {
	if payment := state.Field(group, "payments").MapIndex(reflect.ValueOf(key)); payment.IsValid() {
		return []string{cmp.Or(state.Field(payment, "State").String(), "undecided")}, 1
	}
	if state.Field(group, "Name").String() != s.ShardOf(key) {
		return nil, 0
	}
	account := state.Field(group, "accounts").MapIndex(reflect.ValueOf(key))
	if !account.IsValid() {
		return []string{"balance 0"}, 1
	}
	lines = []string{fmt.Sprint("balance ", state.Field(account, "posted"))}
	if reserved := state.Field(account, "pending"); !reserved.IsZero() {
		lines = append(lines, fmt.Sprint("reserved ", reserved))
	}
	return lines, 1
}

// RequestNames returns the client and idempotency key of a payment and, once there is a reply, its id.
func (*workload) RequestNames(request, reply any) (names []string) {
	if pay, ok := request.(s.Pay); ok {
		names = append(names, pay.Client+", key "+pay.Key)
	}
	if paid, ok := reply.(s.Paid); ok {
		names = append(names, paid.Payment)
	}
	return names
}
