package txn

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

// With many readers and writers of one version, the rw edges go through helper nodes. WFRKeys lists a transaction that
// reads and then writes a second time among the writers.
func TestAReadModifyWriteAmongManyReadersDoesNotDependOnItself(t *testing.T) {
	var txns []Txn
	add := func(ops ...Op) {
		at := time.Duration(len(txns)) * time.Second
		txns = append(txns, Txn{Index: len(txns), Ops: ops, Call: at, Return: at + time.Millisecond, Outcome: history.OK})
	}
	empty := Op{Kind: Read, Key: "x", Nil: true}
	for range 30 {
		add(empty)
	}
	add(empty, Op{Kind: Write, Key: "x", Value: 1})
	for value := range int64(30) {
		add(Op{Kind: Write, Key: "x", Value: value + 2})
	}
	if r := Check(txns, Options{Models: []string{"serializable"}, WFRKeys: true}); r.Verdict != history.Pass {
		t.Errorf("a serial history: %s: %s", r.Verdict, r.Reason)
	}
}
