//go:build linux && (amd64 || arm64)

package paths

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A host is a runtime with a way to build programs for it.
type host string

const (
	built      host = "built" // by lab, for the simulator
	image      host = "image" // in the simulator; for a node, an ordinary executable
	containers host = "containers"
	processes  host = "processes"
	wasm       host = "wasm"
)

func (h host) realTime() bool { return h == containers || h == processes }

// A change must not alter the verdict.
type change string

const (
	quorums     change = "quorums"
	healthCheck change = "health"
	initJob     change = "job"
	calls       change = "calls"
	noisyLog    change = "noise"
	busyMachine change = "busy"
)

// A followUp is something that a user does with a failure.
type followUp string

const (
	shrink    followUp = "shrink"
	regress   followUp = "regress"
	known     followUp = "known"
	campaign  followUp = "campaign"
	action    followUp = "action"
	undecided followUp = "undecided" // a variant of regress that needs a program's support, so it is in no pair
)

var (
	hosts        = []host{built, image, containers, processes, wasm}
	allChanges   = []change{quorums, healthCheck, initJob, calls, noisyLog, busyMachine}
	allFollowUps = []followUp{shrink, regress, known, campaign, action}
)

// A cell is one path of a bug. Its changes apply together, and to each follow-up.
type cell struct {
	bug       *bug
	on        host
	changes   []change
	followUps []followUp
}

func with(changes ...change) []change       { return changes }
func then(followUps ...followUp) []followUp { return followUps }

var table = []cell{
	// Each of these cells has at most one change, so that its failure names the cause.
	{lateWrite, containers, nil, nil},
	{lateCounter, containers, nil, then(known)},
	{lateCounter, processes, nil, then(shrink, regress, known, campaign, action)},
	{unsyncedLog, image, with(healthCheck), then(action)},
	{unsyncedReplicas, built, with(quorums), nil},
	{flakyTest, built, nil, then(known)},
	{flakyTest, built, nil, then(undecided)},
	{lateWrite, built, nil, then(undecided)},

	{unsyncedLog, containers, with(calls), then(shrink, campaign)},
	{forgottenToken, containers, with(healthCheck), then(regress, action)},
	{lateWrite, image, with(initJob, calls), then(shrink, regress, known)},
	{unsyncedReplicas, image, with(initJob, calls), nil},
	{forgottenToken, image, with(quorums, noisyLog), nil},
	{droppedMessage, image, with(initJob, calls), nil},
	{smallQuorum, image, with(healthCheck), nil},
	{unreplicatedWrite, image, with(initJob), nil},
	{staleLeader, image, with(calls), nil},
	{localReads, image, with(calls), nil},
	{staleCandidate, image, nil, nil},
	{lateCounter, image, with(calls), then(campaign)},
	{unsyncedLog, built, with(quorums, initJob, noisyLog), nil},
	{forgottenToken, built, with(initJob, calls), nil},
	{droppedMessage, built, with(quorums, healthCheck), nil},
	{smallQuorum, built, with(quorums, calls), nil},
	{unreplicatedWrite, built, with(quorums, healthCheck, calls), nil},
	{staleLeader, built, with(quorums, initJob), nil},
	{localReads, built, with(noisyLog), nil},
	{staleCandidate, built, with(calls), nil},
	{lateCounter, built, nil, nil},
	{localReads, wasm, nil, nil},
	{staleCandidate, wasm, nil, nil},
	{lateCounter, wasm, with(noisyLog), allFollowUps},

	{unsyncedReplicas, containers, with(healthCheck, noisyLog, busyMachine), nil},
	{unsyncedLog, containers, with(quorums, busyMachine), nil},
	{forgottenToken, containers, with(initJob, busyMachine), nil},
	{droppedMessage, containers, with(noisyLog, busyMachine), nil},
	{smallQuorum, containers, with(initJob, noisyLog, busyMachine), nil},
	{unreplicatedWrite, containers, with(noisyLog, busyMachine), nil},
	{staleLeader, containers, with(healthCheck, noisyLog, busyMachine), nil},
	{localReads, processes, with(busyMachine), nil},
	{staleCandidate, processes, with(calls, noisyLog, busyMachine), nil},
	{lateWrite, built, allChanges, allFollowUps},
	{lateCounter, image, with(busyMachine), nil},
	{lateCounter, wasm, with(busyMachine), nil},
	{flakyTest, built, with(calls, noisyLog, busyMachine), then(regress, known, action)},
}

// name returns the name of the cell's subtest, such as wal.no-fsync,image,health,action.
func (c cell) name() string {
	words := []string{c.bug.String(), string(c.on)}
	for _, x := range c.changes {
		words = append(words, string(x))
	}
	for _, f := range c.followUps {
		words = append(words, string(f))
	}
	return strings.Join(words, ",")
}

func (c cell) budget() int {
	if c.on.realTime() {
		return c.bug.realTimeBudget
	}
	return c.bug.simulatedBudget
}

// An exclusion says why no cell has one of the choices in left together with one of the choices in right. A kind stands
// for its bugs too.
type exclusion struct {
	left, right []any
	reason      string
}

var exclusions = []exclusion{
	{[]any{service}, []any{processes, wasm}, "a service needs a network of its own, which these runtimes lack"},
	{[]any{localReads, staleCandidate}, []any{containers},
		"a node in a container must connect to its peers, and this node sends to them on standard output"},
	{[]any{goTest}, []any{image, containers, processes, wasm}, "lab go test always builds the test for the simulator"},
	{[]any{node, goTest, processes, wasm}, []any{quorums, healthCheck, initJob}, "these are settings of a compose file"},
	{[]any{wasm}, []any{calls}, "WebAssembly has no Linux system calls"},
	{[]any{goTest}, []any{shrink}, "a Go test has no faults or load to remove"},
	{[]any{goTest}, []any{campaign}, "workers do not run Go tests"},
}

// A pair has two choices from different dimensions.
type pair [2]any

// pairs returns the pairs of the given choices. A follow-up treats all programs of a kind alike, so it is paired with
// the kind of a bug.
func pairs(bugs []*bug, hosts []host, changes []change, followUps []followUp) []pair {
	var kinds []kind
	for _, b := range bugs {
		if !slices.Contains(kinds, b.kind) {
			kinds = append(kinds, b.kind)
		}
	}
	return slices.Concat(product(bugs, hosts), product(bugs, changes), product(kinds, followUps),
		product(hosts, changes), product(hosts, followUps), product(changes, followUps))
}

func product[L, R any](left []L, right []R) (all []pair) {
	for _, l := range left {
		for _, r := range right {
			all = append(all, pair{l, r})
		}
	}
	return all
}

func (e exclusion) applies(p pair) bool {
	b, isBug := p[0].(*bug)
	left := slices.Contains(e.left, p[0]) || isBug && slices.Contains(e.left, any(b.kind))
	return left && slices.Contains(e.right, p[1])
}

// gaps describes each pair that has neither a cell nor a reason, or has both.
func gaps(cells []cell, exclusions []exclusion) (problems []string) {
	covered := map[pair]bool{}
	for _, c := range cells {
		for _, p := range pairs([]*bug{c.bug}, []host{c.on}, c.changes, c.followUps) {
			covered[p] = true
		}
	}
	for _, p := range pairs(corpus, hosts, allChanges, allFollowUps) {
		i := slices.IndexFunc(exclusions, func(e exclusion) bool { return e.applies(p) })
		switch {
		case i < 0 && !covered[p]:
			problems = append(problems, fmt.Sprintf("%v has neither a cell nor a reason", p))
		case i >= 0 && covered[p]:
			problems = append(problems, fmt.Sprintf("%v has a cell, although %s", p, exclusions[i].reason))
		}
	}
	return problems
}

func TestEveryPairHasCellOrReason(t *testing.T) {
	for _, problem := range gaps(table, exclusions) {
		t.Error(problem)
	}
}

func TestMissingAndContradictoryPairsAreReported(t *testing.T) {
	withoutWasm := slices.DeleteFunc(slices.Clone(table), func(c cell) bool { return c.bug == localReads && c.on == wasm })
	want := []string{"[raft.local-reads wasm] has neither a cell nor a reason"}
	if got := gaps(withoutWasm, exclusions); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	outdated := append(slices.Clone(exclusions), exclusion{[]any{wasm}, []any{shrink}, "it is new"})
	want = []string{"[wasm shrink] has a cell, although it is new"}
	if got := gaps(table, outdated); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
