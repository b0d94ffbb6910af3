package multimaster

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
)

// The assumptions of the store's guarantees and checks, beyond those of package standard.
var (
	fencesSupported = history.Assumption{Name: "fences-supported", Text: "A third-party node implements fences."}
	uncongested     = history.Assumption{
		Name: "uncongested",
		Text: fmt.Sprintf("Within %s of the call, clients send at most %d cross-region transactions per second, or no "+
			"multi-range transactions compete for the keys. A7 still requires some multi-range transactions of each kind to commit.",
			judging.Limit(loadWindow), crossRegionRate),
	}
	noRival = history.Assumption{
		Name: "no-rival",
		Text: "An aborted transaction shares no key with a concurrent transaction, or with a multi-range transaction of the last " +
			judging.Limit(heldFar) + ". Otherwise the abort counts only against its own kind of request.",
	}
	recoveredReplica = history.Assumption{
		Name: "fault-free",
		Text: "For the staleness bound, no fault is active during the query, or was healed in the last " +
			judging.Limit(faultFree.Grace) + ".",
	}
	hasWork = history.Assumption{
		Name: "has-work",
		Text: "The request has work to do: no condition of an aborted transaction may have failed, and the spans of a " +
			"query with an empty reply are known to contain data.",
	}
	hasOwner = history.Assumption{
		Name: "has-owner",
		Text: "Each key has a known owner. A range has none while it moves, and third-party nodes report none after a " +
			"move.",
	}
	keysUnlocked = history.Assumption{
		Name: "keys-unlocked",
		Text: "No cross-region transaction that was unresolved at the cut may still lock the keys.",
	}
	inOrder = history.Assumption{
		Name: "in-order",
		Text: "No fault reorders messages while a request needs another region. Reordering delays each crossing by up to" +
			" ten times its latency.",
	}
	analyticsLoaded = history.Assumption{
		Name: "analytics-loaded",
		Text: "Since the last node was down, the analytics replicas have had the time to copy all ranges before the cut.",
	}
	canRelease = history.Assumption{
		Name: "can-release", Unit: "lock",
		Text: "The possible leaders of the lock's group, of its region's groups and of the status groups have healthy " +
			"links to each other, and no failover, flapping partition or rolling upgrade is in progress. Only such " +
			"time counts towards the limit. While 12 fsyncs of a slow disk exceed the part of the limit that follows " +
			"txn-resolve-timeout, they are added to the limit. On slow disks, a failover lasts until the election " +
			"that the history shows.",
	}
	singleRange = history.Assumption{
		Name: "single-range",
		Text: "The transaction uses one range. Conflicts may delay other transactions for longer than their clients " +
			"wait.",
	}
	currentNumber = history.Assumption{
		Name: "current-number",
		Text: "The transaction's session has not used a higher sequence number.",
	}
	noRetry = history.Assumption{
		Name: "no-retry",
		Text: "A multi-range transaction meets no lock, move or election, any of which makes it repeat a step.",
	}
	noSplit = history.Assumption{
		Name: "no-split",
		Text: "The range is not split meanwhile. A split waits for all locks on the range, and grants none.",
	}
	notDiverged = history.Assumption{
		Name: "not-diverged",
		Text: "No replica of the group has just stopped because its state was corrupt.",
	}
	notMoved = history.Assumption{
		Name: "not-moved",
		Text: "A remote range has not moved or split in the last " + judging.Limit(settledFor) + ".",
	}
	stableMembers = history.Assumption{
		Name: "stable-members", Unit: "log entry",
		Text: "The group's last change of members is at least 1 s old, and no bit is flipped in its replicas' memory.",
	}
	rangesAtHome = history.Assumption{
		Name: "ranges-at-home", Unit: "lock",
		Text: "The range belongs to one region. For a single-region transaction, no range of that region has moved to " +
			"another.",
	}
	steadyHotRange = history.Assumption{
		Name: "steady-hot-range", Unit: "hot range",
		Text: "No leader changes once a range is overloaded, and the ordinary load is at most half of the split " +
			"threshold.",
	}
	survivesCongestion = history.Assumption{
		Name: "survives-congestion",
		Text: "A congested multi-range transaction does not fail while others of its kind commit.",
	}
)

func (j *judge) withoutWork() exempt.Rule {
	return exempt.Rule{Assumption: hasWork, Broken: func(h *history.History, op *history.Op) bool { return j.explained(h)[op.Index] }}
}

func (j *judge) underCongestion() exempt.Rule {
	return exempt.Rule{Assumption: uncongested, Broken: func(h *history.History, op *history.Op) bool { return j.congested(h)[op.Index] }}
}

// unowned reports whether a key of a transaction had no known owner at its call.
func (j *judge) unowned(h *history.History, op *history.Op) bool {
	return isTxn(op) && slices.ContainsFunc(keysOf(op), func(key string) bool { return j.homes(h).at(key, op.Call) == nil })
}
