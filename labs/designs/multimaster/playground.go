package multimaster

import (
	"fmt"
	"reflect"

	"faultlab/internal/state"
	mm "faultlab/nodes/designs/multimaster"
)

// ShowKey returns the list or the integer of a key, and its lock. The range with the highest epoch owns the key.
func (*workload) ShowKey(group reflect.Value, key string) (lines []string, rank uint64) {
	const elementsShown = 5
	for _, r := range state.Field(group, "ranges").Seq2() {
		from, to := state.Field(r, "from").String(), state.Field(r, "to").String()
		if !state.Field(r, "keyed").Bool() || key < from || to != "" && key >= to {
			continue
		}
		rank = 2*state.Field(r, "epoch").Uint() + 1
		if !state.Field(r, "stage").IsZero() {
			return []string{"handed over to group " + state.Field(r, "target").String()}, rank
		}
		lines = []string{"empty"}
		for _, block := range state.Field(r, "store", "blocks").Seq2() {
			cell := state.Lookup(state.Field(block, "cells"), key)
			if !cell.IsValid() {
				continue
			}
			lines[0] = fmt.Sprint(state.Field(cell, "value"))
			if list := state.Field(cell, "list"); list.Len() > elementsShown {
				lines[0] = fmt.Sprintf("%d values, ending in %v", list.Len(), list.Slice(list.Len()-elementsShown, list.Len()))
			} else if list.Len() > 0 {
				lines[0] = fmt.Sprint(list)
			}
		}
		if state.Field(r, "locks").MapIndex(reflect.ValueOf(key)).IsValid() {
			lines = append(lines, "locked")
		}
		return lines, rank + 1
	}
	return nil, 0
}

// RequestNames returns the id of a transaction.
func (*workload) RequestNames(request, _ any) []string {
	if t, ok := request.(mm.Txn); ok {
		return []string{fmt.Sprintf("%s #%d", t.Session, t.Number)}
	}
	return nil
}
