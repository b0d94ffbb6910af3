// Package ledgerstages has the stages of the course project that leads to the settlement design.
//
// Each group keeps a journal that clients can read, and every reply names a position in that journal. The checkers replay
// the journals that clients read at the end of a run, and compare each reply with them. They need no search.
package ledgerstages

import (
	"fmt"
	"math/rand/v2"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
)

// A stage selects the features of the ledger.
type stage struct {
	cluster project.Cluster
	proofs  bool
	holds   bool
}

func (s stage) crossRegion() bool { return len(s.cluster) > 1 }

// Project returns the stages.
func Project() project.Project {
	one, two := project.Groups("east"), project.Groups("east", "west")
	return project.Project{Design: "settlement", Stages: []project.Stage{
		stage{cluster: project.OneNode()}.build("A durable double-entry ledger with idempotent payments, on one node."),
		stage{cluster: one}.build("The ledger replicated on three nodes."),
		stage{cluster: two}.build("Atomic payments between two regions."),
		stage{cluster: one, proofs: true}.build("Receipts and consistency proofs from a Merkle tree over the journal."),
		stage{cluster: two, proofs: true, holds: true}.build("Compliance holds that each region sets on its own accounts."),
	}}
}

func (s stage) build(about string) project.Stage {
	p := project.Stage{
		About: about, Cluster: s.cluster, Protocol: s.protocol(),
		Workload:  func(*rand.Rand) labs.Workload { return newWorkload(s) },
		Malformed: s.malformed, Rejected: rejected, Unearned: unearned, Writes: writes, Deduplicated: true,
		Guarantees: s.guarantees(),
		Faults:     []string{"kill", "power-loss", "pause", "lost-reply", "client-crash"},
		Clients:    6 * len(s.cluster), Rate: 30,
	}
	p.Work, p.Topic = s.features()
	p.WithCluster = func(c project.Cluster) project.Stage { return stage{c, s.proofs, s.holds}.build(about) }
	if s.cluster.Replicated() {
		p.Faults, p.Available, p.Covered = project.Tolerated, s.needs, "requests"
	}
	return p
}

// needs returns the groups without which an operation cannot be served.
func (s stage) needs(op *history.Op) []string {
	if pay, ok := op.In.(Pay); ok {
		return groupsOf(pay.Legs)
	}
	return []string{s.cluster.GroupOf(nodes.ID(op.Node)).Name}
}

func writes(op *history.Op) []string {
	if pay, ok := op.In.(Pay); ok && sum(pay.Legs) == 0 {
		return []string{"payments in group " + groupOf(pay.Legs[0].Account)}
	}
	if _, ok := op.In.(SetHold); ok {
		return []string{"set_hold"}
	}
	return nil
}

func (s stage) guarantees() []labs.Guarantee {
	var all []labs.Guarantee
	class := labs.ClassSafety
	add := func(id, name string, check func(*book) history.Result, statement string) {
		all = append(all, labs.Guarantee{
			ID: id, Name: name, Statement: statement, Class: class, Checker: s.onIntactJournals(check),
		})
	}
	add("L1", "double-entry", (*book).doubleEntry,
		"Every journal entry records a valid request. A payment gets error 12 if its legs (debits and credits) do not "+
			"sum to zero, and only then. Every balance is the sum of the account's posted legs. "+
			"Unused accounts and indexes past the end of the journal can be read.")
	if s.crossRegion() {
		add("L2", "all-legs-or-none", (*book).atomic,
			"A payment between regions is posted in the journals of both regions, or in neither. "+
				"A local payment is decided in one entry of its own region, and never expires.")
	}
	add("L3", "idempotent-write", (*book).idempotent,
		"An idempotency key takes effect at most once. A retry gets the same outcome, and a different payment "+
			"with the same key gets a conflict. A rejected request has no effect.")
	if s.proofs {
		add("L4", "append-only", (*book).consistent,
			"Every tree head has the Merkle root of the journal at the reported size. "+
				"Every consistency proof verifies, and no node denies a size that was already reported.")
		add("L5", "verifiable-receipt", (*book).receipts,
			"Every payment that was acknowledged or read has a receipt, with its final entry and an inclusion proof that "+
				"verifies against the journal's root. A key without a final entry gets error 20.")
	}
	all = append(all, labs.Guarantee{
		ID: "L7", Name: "durable-journal", Class: labs.ClassSafety, Checker: checker.Func(s.durable),
		Statement: "Every entry that was acknowledged or read is in the final journal, at the same index, on every node of its group.",
	})
	add("L8", "no-overdraft", (*book).funded,
		"No payment overdraws a customer account, and a payment is voided only if an account lacks the funds.")
	add("L9", "linearizable", (*book).linearizable,
		"The journal's order agrees with real time: a request sees every entry that was acknowledged or read before the request was sent.")
	if s.holds {
		add("L12", "compliance-gate", (*book).compliant,
			"No group admits a payment while one of the payment's accounts in that group has a compliance hold. "+
				"A payment ends in the state parked only if a hold blocks it. A held account can be read.")
	}
	if s.crossRegion() {
		class = labs.ClassLiveness
		add("L13", "no-reserve-left", (*book).finished,
			"By the end of the run, every payment that reserved funds in a journal has a final entry in that journal.")
		add("L17", "rarely-expires", (*book).rarelyExpires, fmt.Sprintf(
			"At most %s of the payments between regions expire, not counting those sent from %s before a fault to %s after it.",
			judging.Percent(expiredPerMille), judging.Limit(beforeFault), judging.Limit(afterFault)))
	}
	return all
}

// onIntactJournals returns a checker that calls the function check only if guarantee L7 (durable-journal) holds. Once a
// journal has lost or changed an entry, a comparison of replies with the final journal would report the same bug under
// a misleading name.
func (s stage) onIntactJournals(check func(*book) history.Result) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		b, r := s.read(h)
		if r.Verdict == history.Fail {
			return history.Doubted("the journal lost or changed an entry; fix L7 first")
		}
		if b == nil {
			return r
		}
		return b.withEnoughPosted(check(b))
	})
}

func (s stage) durable(h *history.History) history.Result {
	b, r := s.read(h)
	if b == nil {
		return r
	}
	return b.withEnoughPosted(r)
}
