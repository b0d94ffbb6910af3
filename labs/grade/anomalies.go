package grade

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/internal/anomaly"
)

// This file describes the anomalies that checkers name (see history.Result.Anomaly) to students. The descriptions have no
// data of a run, so they also suit a secret run. Several checkers share a name, and its description must fit them all.

// anomalyWords has the description of each anomaly, by its name without the suffixes of [orderWords].
var anomalyWords = map[string]string{
	// Transactions.
	"G0":                 "transactions overwrote each other's writes in contradictory orders",
	"G1a":                "a read returned a value that a failed request had written",
	"G1b":                "a read returned an intermediate state of another transaction",
	"G1c":                "transactions saw or overwrote each other's writes in a cycle",
	"G-cursor":           "a transaction overwrote a write that it had not seen",
	"G-single-item":      "a transaction missed a write that must precede it",
	"G-nonadjacent-item": "several transactions missed writes, so that no serial order explains their reads",
	"G2-item":            "transactions missed each other's writes, as in write skew",
	"atomicity":          "only a part of a transaction took effect",
	"cyclic-versions":    "the values of a key have contradictory orders",
	"dirty-update":       "a committed write built on the write of a failed transaction",
	"duplicate-elements": "a list has the same value twice",
	"fractured-read":     "a read saw only some of the writes of a transaction",
	"future-read":        "a read returned a value before that value was written",
	"garbage-read":       "a read returned a value that no client wrote",
	"incompatible-order": "two reads of a list disagree on the order of its values",
	"internal":           "a read contradicts an earlier step of its own transaction",
	"long-fork":          "two reads saw two writes in opposite orders",
	"lost-update":        "two transactions read the same value of a key, and both changed it",
	"partial-write":      "only some of the writes of a transaction took effect",
	"receding-read":      "a transaction saw one write of another transaction, and then missed a second one",

	// Logs.
	checker.CommitAhead:         "a committed offset is beyond the messages that were delivered",
	checker.InconsistentOffsets: "two messages have the same offset",
	checker.LostWrite:           "an acknowledged message was never polled, although a later message was",
	checker.PollBack:            "a poll went back behind the client's previous poll",
	checker.PollBackIn:          "the offsets in a poll are out of order",
	checker.PollSkip:            "a poll skipped a message",
	checker.PollSkipIn:          "a poll has a gap between two of its messages",
	checker.RealTimeSend:        "a send got a lower offset than a send that was acknowledged before it started",
	checker.SendBack:            "a send got a lower offset than the client's previous send",
	checker.Unseen:              "acknowledged data was never returned",

	// Other checkers.
	"aborted-read":  "a request took effect, although its reply said that it had failed",
	"diverged":      "the nodes did not reach the same state",
	"duplicate":     "a value or an effect appeared twice",
	"lost":          "a write that was acknowledged or read is missing",
	"messages":      "the nodes sent each other too many messages",
	"not-rejected":  "a request succeeded while the nodes had to reject it",
	"out-of-bounds": "a counter left its allowed range",
	"permanent":     "no order of the requests explains the replies, even if reads may be stale",
	"phantom":       "a value appeared that no successful or pending request had written",
	"protocol":      "a reply does not have the fields of the protocol",
	"slow":          "too many requests were late or not served after the faults had ended",
	"stale":         "a read missed a write that had completed before the read started",
	"unavailable":   "too few requests were served while the nodes had to be available",
	"unreadable":    "the nodes sent a reply or an event that the checker cannot read",
	"unserved":      "no request of some type succeeded",
	"wrong-error":   "a reply has the wrong error code",
	"wrong-sum":     "a read returned a total that the changes do not explain",
}

// orderWords has the description of each suffix of a cycle's name. A suffix says which further order closes the cycle.
var orderWords = map[string]string{
	"-process":  ", given the order of each client's requests",
	"-realtime": ", given the order of the requests in real time",
}

// inWords describes a list of anomalies that are separated by commas. An anomaly without a description keeps its name.
func inWords(anomalies string) string {
	var all []string
	for name := range strings.SplitSeq(anomalies, ",") {
		words := cmp.Or(anomalyWords[name], anomaly.Words(name))
		for suffix, order := range orderWords {
			if cycle, cut := strings.CutSuffix(name, suffix); cut && anomalyWords[cycle] != "" {
				words = anomalyWords[cycle] + order
			}
		}
		if name != "" {
			all = append(all, cmp.Or(words, name))
		}
	}
	return strings.Join(all, "; ")
}

// hasCode reports whether a list of anomalies has one of Adya's codes, such as G1a, with a description.
func hasCode(anomalies string) bool {
	return slices.ContainsFunc(strings.Split(anomalies, ","), func(name string) bool {
		return strings.HasPrefix(name, "G") && inWords(name) != name
	})
}
