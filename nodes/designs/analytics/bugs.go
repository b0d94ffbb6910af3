package analytics

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Names of the known bugs. The last three were invented for this lab.
const (
	checkThenDebit = "check-then-debit"
	budgetRenews   = "budget-renews"
	noiseCosts     = "less-noise-is-cheaper"
	noiseAgain     = "noise-again"
	addedTwice     = "added-twice"
	floatNoise     = "float-noise"
	countsCheats   = "floor-counts-cheats"
	keepsNames     = "names-in-log"
	keysInLog      = "keys-in-log"
	updatesTrail   = "trail-is-updated"
)

var bugs = []nodes.Bug{
	{
		Name: checkThenDebit,
		About: "two concurrent queries both pass the budget check before either is charged (W3C attribution #371 " +
			"calls for atomic deductions)",
		Refutes: []string{"P1"}, Nemesis: "none", Seeds: 3,
	}, {
		Name:    budgetRenews,
		About:   "the privacy budget is reset for each window (Apple, macOS 10.12: each day; arXiv 1709.02753)",
		Refutes: []string{"P1"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    noiseCosts,
		About:   "an answer with less noise costs less of the budget (PySyft #6914)",
		Refutes: []string{"P1"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    noiseAgain,
		About:   "a repeated query gets new noise, so averaging the answers reveals the true count",
		Refutes: []string{"P2"}, Nemesis: "lost-reply", Seeds: 1,
	}, {
		Name:    addedTwice,
		About:   "a report that is in two concurrent batches is counted twice (Janus #3143)",
		Refutes: []string{"P3"}, Nemesis: "duplicate-submit", Seeds: 3,
	}, {
		Name:    floatNoise,
		About:   "noise is a truncated floating-point logarithm, so 0 is too frequent (such noise leaks: Mironov, CCS 2012)",
		Refutes: []string{"P3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    countsCheats,
		About:   "reports that fail verification count towards the minimum number of people (Janus #1414)",
		Refutes: []string{"P4"}, Nemesis: "none", Seeds: 2,
	}, {
		Name:    keepsNames,
		About:   "the node that receives events writes their users' names to the log",
		Refutes: []string{"P5"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    keysInLog,
		About:   "nodes back up their private keys in the region's log, so every node can read every report",
		Refutes: []string{"P6"}, Nemesis: "wipe", Seeds: 1,
	}, {
		Name:    updatesTrail,
		About:   "a repeated query rewrites its entry in the audit trail",
		Refutes: []string{"P7"}, Nemesis: "none", Seeds: 1,
	},
	replicated.Mistake(replicated.AckBeforeSync, "", 2, "P2", "P3", "P7", "P8"),
	replicated.Mistake(replicated.RefuseUnknown, "", 2, "P3"),
	replicated.Mistake(replicated.RetryAsNew, "", 2, "P2", "P3", "P7"),
}
