package settlement

import "testing"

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
