package settlement

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"
	"time"
)

func TestUndecidedPaymentKeepsItsRulesAcrossChangesAndSnapshot(t *testing.T) {
	m, env := ledgerOf(), newDesk()
	publish := func(version uint64) { m.Do(env, &command{Do: adopt, Rules: &Rules{Region: "US", Version: version}}) }
	publish(1)
	m.Do(env, &command{Do: accept, Client: "EU1/c1", Key: "k", From: "EU1/@issue/EUR", To: "US1/bob/EUR", Amount: 1})
	for _, version := range []uint64{2, 4, 3} {
		publish(version)
	}
	restored := ledgerOf()
	restored.Load(env, m.Save(nil))
	p := restored.payments["EU1-1"]
	if got := restored.binding(p, "US"); got == nil || got.Version != 1 || restored.binding(p, "EU") != nil {
		t.Errorf("the payment is bound by %+v, want version 1 of US only", got)
	}
	if newest := restored.rulesAt("US", restored.tree.size); len(restored.rules) != 2 || newest.Version != 4 {
		t.Errorf("the shard keeps %d versions up to %d, want versions 1 and 4", len(restored.rules), newest.Version)
	}
}

func TestDestinationLimitAppliesToConvertedAmountBetweenRegions(t *testing.T) {
	w := newWorld(t, "", 1)
	defer w.c.Close()
	const limit = 1000
	w.ask("l1", SetRules{Rules{Region: "US", Version: 1, DestinationLimits: []Limit{{Currency: "USD", Max: limit}}}})
	quote := w.ask("l1", GetQuote{Client: "EU1/c1", From: "EUR", To: "USD"}).(Quote)
	worth := limit * RateUnit / quote.Rate // in EUR
	for i, c := range []struct {
		from, to string
		amount   int64
		want     State
	}{
		{"EU1/@issue/EUR", "US1/bob/USD", worth * 103 / 100, Voided},
		{"EU1/@issue/EUR", "US1/bob/USD", worth * 97 / 100, Posted},
		{"EU1/@issue/USD", "US1/bob/USD", limit + 1, Voided},
		{"EU1/@issue/USD", "US1/bob/USD", limit, Posted},
		{"EU1/@issue/USD", "US1/bob/EUR", 5 * limit, Posted},
		{"US1/@issue/EUR", "US1/bob/USD", 5 * limit, Posted},
	} {
		pay := Pay{Client: "EU1/c1", Key: fmt.Sprint(i), From: c.from, To: c.to, Amount: c.amount}
		w.ask("l1", pay)
		w.run(time.Second / 2)
		if got := w.ask("l1", pay).(Paid); got.State != c.want {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

func TestNewFieldsOfRulesOnlyExtendCommandsAndSnapshots(t *testing.T) {
	old := Rules{Region: "EU", Version: 1, Limits: []Limit{{"EUR", 1, 2}}}
	stored := []byte("\x0f\x00\x00\x01\x02EU\x01\x01\x03EUR\x02\x04\x00")
	if got := (&command{Do: adopt, Rules: &old}).encode(); !bytes.Equal(got, stored) {
		t.Errorf("the command is %q, and was %q", got, stored)
	}
	for _, rules := range []Rules{old, {Region: "EU", Version: 1, Audited: true, DestinationLimits: old.Limits}} {
		m, restored, env := ledgerOf(), ledgerOf(), newDesk()
		m.Do(env, decodeCommand((&command{Do: adopt, Rules: &rules}).encode()))
		restored.Load(env, m.Save(nil))
		if got := restored.rulesAt("EU", 1); !reflect.DeepEqual(got, &rules) {
			t.Errorf("%+v is restored as %+v", rules, got)
		}
	}
}
