package multicloud

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The known bugs. Each one enables a branch in the code, at the point where a real system had the bug.
const (
	noClientToken      = "no-client-token"
	recordsWhenRunning = "records-when-running"
	notListedIsGone    = "not-listed-is-gone"
	firstPageOnly      = "first-page-only"
	blankTerm          = "blank-term"
	oldRunsOn          = "old-copy-runs-on"
	returnDeletesAll   = "return-deletes-all"
	tokenForAnother    = "token-for-another-body"
	ageUnsaid          = "age-unsaid"
	unfenced           = "unfenced"
	interfaceIsCloud   = "interface-is-cloud"
	leavingIsFree      = "leaving-is-free"
)

var bugs = []nodes.Bug{
	{
		Name:    noClientToken,
		About:   "a create call is retried without its idempotency token (Terraform AWS #27543)",
		Refutes: []string{"M1"}, Nemesis: "loss", Seeds: 2,
	}, {
		Name:    recordsWhenRunning,
		About:   "a create is recorded only once the instance runs, so a restart creates a second instance (Karpenter OCI #97, Cluster API AWS #5794)",
		Refutes: []string{"M1"}, Nemesis: "kill:leader", Seeds: 2,
	}, {
		Name:    notListedIsGone,
		About:   "a new instance that the provider does not list yet counts as gone, and is created again (Terraform AWS #7907)",
		Refutes: []string{"M5"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    firstPageOnly,
		About:   "instances on the second page of a list count as deleted (Cloudpods #21481)",
		Refutes: []string{"M5"}, Nemesis: "none", Seeds: 1,
	}, {
		Name: blankTerm,
		About: "a blank field gives an instance an expiry time, after which the provider deletes it (UniSuper on " +
			"Google Cloud, 2024)",
		Refutes: []string{"M5"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    oldRunsOn,
		About:   "after a failover, the old instance keeps running when its cloud returns (Karmada #3167)",
		Refutes: []string{"M2"}, Nemesis: "partition:region", Seeds: 2,
	}, {
		Name:    returnDeletesAll,
		About:   "a control node that resumes after a pause repeats old deletions by tag, and deletes the new instance too (Karmada #5406)",
		Refutes: []string{"M5"}, Nemesis: "pause", Seeds: 4,
	}, {
		Name:    tokenForAnother,
		About:   "a create is retried with another size under the same token, and is rejected permanently (Ubicloud #5898)",
		Refutes: []string{"R1"}, Nemesis: "ops:quota", Seeds: 2,
	}, {
		Name:    ageUnsaid,
		About:   "a control node without a leader answers from its stale state, and does not mark the reply as stale",
		Refutes: []string{"M3"}, Nemesis: "partition:region", Seeds: 2,
	}, {
		Name:    unfenced,
		About:   "a replaced instance gets work when its cloud returns",
		Refutes: []string{"M4"}, Nemesis: "partition:region", Seeds: 2,
	}, {
		Name:    interfaceIsCloud,
		About:   "a cloud counts as lost when its API is down, although its machines still work",
		Refutes: []string{"M6"}, Nemesis: "ops:outage", Seeds: 2,
	}, {
		Name:    leavingIsFree,
		About:   "an instance stops counting against the spending limit as soon as it is marked for deletion",
		Refutes: []string{"M7", "M14"}, Nemesis: "partition:region", Seeds: 2,
	},
	replicated.Mistake(replicated.RetryAsNew, "", 3, "M1"),
	replicated.Mistake(replicated.DedupInMemory, "partition:leader", 2, "M1"),
}
