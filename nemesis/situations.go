package nemesis

import (
	"slices"

	"faultlab/internal/situations"
)

// This file has the table of situations, from which the faults of all presets come. No row knows a system.

// A situation is a row of the table. A run repeats its round, because one fault often repairs the damage of another.
type situation struct {
	name   string
	weight int // its share of the work of its family; 0 means 1

	round    func(*adversary)          // adds one round of faults
	mixes    int                       // the number of random rows whose rounds the run has too
	schedule func(*adversary) Schedule // in place of rounds, generates all faults of the run

	kinds    []string // a run uses one of these kinds of fault, so the specs must allow one
	all      bool     // the target is the whole group, and not one node
	widener  string   // a kind of fault that widens the window in which memory and disk disagree
	restarts int      // the percentage of the runs in which nodes also restart
	tears    bool     // see [adversary.tearsLogs]

	nodes int                   // the fewest nodes that it needs
	when  func(*adversary) bool // a further condition; may be nil

	kind, crash string // the choices of a run for kinds and restarts; crash is "" if no node restarts
}

// Kinds of faults, by their effect on a service.
var (
	crashes = []string{"kill", "power-loss"}
	stalls  = []string{"pause", "disk", "clog"}        // the service keeps its state and its connections
	cutoffs = []string{"partition", "pause"}           // the service keeps its state, and misses messages
	outages = []string{"partition", "pause", "kill"}   // the service misses messages
	upsets  = slices.Concat(outages, []string{"clog"}) // the other services may elect a leader
)

// table returns the rows by family, each family in the order in which a set first tries its rows.
func table() map[string][]situation {
	type a = *adversary
	of := func(kinds ...string) []string { return kinds }
	power, cuts := of("power-loss"), of("partition", "partition", "clog")
	return map[string][]situation{
		situations.Timed: {{name: "timed faults", schedule: a.timed}},
		situations.Steps: {{name: "protocol steps", schedule: a.drill}},
		situations.Simple: {
			{name: "power loss of all", round: a.crash, kinds: power, all: true, tears: true, nodes: 2, weight: 2},
			{name: "paused leader", round: a.outlast, kinds: of("pause"), nodes: 2, weight: 2},
			{name: "power loss of all, starved", round: a.crash, kinds: power, all: true, widener: "starve", weight: 2},
			{name: "leader's disk stalls", round: a.outlast, kinds: of("disk"), nodes: 2, weight: 2},
			{name: "power loss", round: a.crash, kinds: power, tears: true},
			{name: "read at a stale leader", round: a.strand, kinds: cutoffs, nodes: 2, weight: 3},
			{name: "power loss of all, slow disks", round: a.crash, kinds: power, all: true, widener: "disk"},
			{name: "crashed first start", round: a.crashFromStart, kinds: power, when: a.canCrashStart, weight: 3},
			{name: "kill", round: a.crash, kinds: of("kill")},
			{name: "burst after idling", round: a.idle, kinds: of("clog")},
			{name: "interrupted exchange", round: a.interrupt, kinds: slices.Concat(stalls, outages)},
			{name: "crash, slow disks", round: a.crash, kinds: crashes, widener: "disk"},
			{name: "kill of all", round: a.crash, kinds: of("kill"), all: true, nodes: 2},
			{name: "crash, starved", round: a.crash, kinds: crashes, widener: "starve"},
		},
		situations.Tactics: {
			{name: "deposed leaders", round: a.depose, kinds: slices.Concat(cuts, cuts, upsets), restarts: 40, nodes: 3, weight: 5},
			{name: "mixed tactics", mixes: 3, weight: 4},
			{name: "re-elected leader", round: a.revisitPast, kinds: of("clog"), when: a.canReelect, weight: 6},
			{name: "catch-up", round: a.catchUp, kinds: crashes, nodes: 2, weight: 2},
			{name: "swing voter", round: a.swing, kinds: of("partition"), nodes: 3, weight: 2},
			{name: "shuffled links", round: a.shuffleLinks, kinds: of("partition", "slow", "clog"), restarts: 30, nodes: 2, weight: 2},
			{name: "earlier terms", round: a.revisitPast, kinds: of("clog"), when: a.canRevisitPast, weight: 2},
			{name: "split vote", round: a.splitVote, kinds: of("clog"), restarts: 60, nodes: 3, weight: 2},
			{name: "stale successor", round: a.leaveBehind, kinds: outages, restarts: 35, nodes: 2},
			{name: "wrong hints", round: a.misinform, kinds: outages, when: a.canMisinform, nodes: 2},
			{name: "crash loop", round: a.crashLoop, kinds: crashes},
			{name: "moving quorum", round: a.movingQuorum, kinds: cutoffs, nodes: 3},
			{name: "blackout", round: a.blackout, kinds: crashes, all: true, nodes: 2},
		},
		situations.Sweep: {
			{name: "mixed call sites", mixes: 6, weight: 4},
			{name: "power loss at a call", round: a.crashAtSite, kinds: power, weight: 2},
			{name: "stalled call", round: a.stallAtSite, kinds: of("stall"), weight: 3},
			{name: "power loss of all at a call", round: a.crashAtSite, kinds: power, all: true, nodes: 2},
			{name: "kill at a call", round: a.crashAtSite, kinds: of("kill"), when: a.canKillAtOnce, weight: 2},
			{name: "power loss after a call", round: a.crashAfterSite, kinds: power, weight: 2},
			{name: "disk error at a call", round: a.failAtSite, when: a.hasDiskErrors, weight: 2},
			{name: "kill of all at a call", round: a.crashAtSite, kinds: of("kill"), when: a.canKillAtOnce, all: true, nodes: 2},
			{name: "reset at a call", round: a.resetAtSite, kinds: of("reset")},
		},
		situations.Operations: { // the first round is the longest, so a short run completes it only if it comes first
			{name: "operation on an absent node", round: operating(a.operateOnAbsent), when: a.hasCalls, nodes: 2, weight: 4},
			{name: "operation at a failover", round: operating(a.operateAtFailover), when: a.hasCalls, nodes: 2},
			{name: "crash in an operation", round: operating(a.operateAndCrash), when: a.hasCalls},
			{name: "operation with late replies", round: operating(a.operateWithLateReplies), when: a.hasCalls, nodes: 2},
			{name: "operations and power losses", mixes: 1, kinds: power},
		},
		situations.Corruption: {
			{name: "corruption", round: a.corrupt, when: a.hasCorruptions},
			{name: "corruption among tactics", round: a.corrupt, when: a.hasCorruptions, mixes: 2, weight: 2},
		},
		situations.Wipes: {{name: "isolated wipes", schedule: a.isolatedWipes, when: a.canIsolateWiped}},
		situations.Dependencies: {
			{name: "HTTP faults", round: a.misbehave, when: a.hasHTTP},
			{name: "restart during requests", round: a.redeployNamed, when: a.hasRollouts},
			{name: "HTTP faults among tactics", round: a.misbehave, when: a.hasHTTP, mixes: 1},
		},
		situations.Silence: {{name: "silent connections", round: a.silence, when: a.hasSilences}},
		situations.Connections: {
			{name: "rolling restart", round: a.redeploy, kinds: of(rollingRestart.Name)},
			{name: "half-open connections", round: a.interrupt, kinds: of(halfOpen.Name)},
		},
		situations.Long: {
			{name: "late requests", schedule: a.lateRequests, kinds: upsets, when: a.followsTraffic, weight: 48},
			{name: "long outage", schedule: a.longOutage, when: a.canLast, weight: 6},
			{name: "outages of all lengths", schedule: a.outageSeries, when: a.canLast, weight: 4},
			{name: "clock leaps", schedule: a.clockLeaps, when: a.canLeap, kinds: of("clock"), weight: 2},
			{name: "long idle period", schedule: a.longIdle, when: a.canLast, weight: 2},
		},
		situations.Noise: {
			{name: "mixed noise", mixes: 5, weight: 3},
			{name: "bursts", round: a.burst, kinds: of("clog", "pause")},
			{name: "jumbled messages", round: a.jumble, kinds: of("slow"), nodes: 2},
			{name: "crash amid noise", round: amidNoise(a.crash), kinds: crashes},
			{name: "split group amid noise", round: amidNoise(a.splitOff), kinds: cuts, nodes: 3},
		},
		situations.MessageTypes: {
			{name: "lost or late message types", schedule: a.typeRounds, kinds: of("loss", "slow"), when: a.canSelectTypes, nodes: 2},
		},
		situations.RareSteps: {{name: "rare steps", schedule: a.rareSteps}},
		situations.Scenarios: {{name: "scenarios", schedule: a.scenarios}},
		situations.Conflicts: {{name: "conflicting requests", round: a.contend, when: a.canContend, restarts: 35}},
		situations.ServiceCalls: {
			{name: "crash between service calls", round: a.crashAtMessage, kinds: crashes, when: a.hasHelpers},
		},
		situations.Replicas: {
			{name: "changed knobs", schedule: a.changedKnobs, kinds: of("kill"), when: a.canRetune, weight: 2},
			{name: "lost or late Raft messages", schedule: a.raftRounds, kinds: of("loss", "slow"), when: a.canSelectRaft, weight: 2},
			{name: "repeated wipes", schedule: a.repeatedWipes, kinds: of(wipe.Name), nodes: 3},
		},
		situations.Procedures: { // canRetune selects the main designs, whose state is all in their groups
			{name: "abandoned procedures", schedule: operatedBy(Abandons, a.abandon), when: a.hasProcedures, weight: 3},
			{name: "replaced disks", schedule: a.replaceDisks, kinds: of(wipe.Name), when: a.canRetune, weight: 2},
			{name: "permanent loss", schedule: a.permanentLoss, kinds: of(kill.Name), when: a.canRetune, weight: 2},
			{name: "hurried procedures", schedule: operatedBy(Hurries, a.follow), when: a.hasProcedures},
			{name: "repeated procedures", schedule: operatedBy(Repeats, a.compete), when: a.hasProcedures},
			{name: "elections among slow disks", schedule: a.slowElections, when: a.canSlowDisks},
		},
		uncued: {
			{round: a.outlast, kinds: stalls},
			{round: a.blackout, kinds: crashes},
			{round: a.crashLoop, kinds: crashes},
			{round: a.laggard, kinds: outages, nodes: 2},
			{round: a.movingQuorum, kinds: cutoffs, nodes: 3},
			{round: a.interrupt, kinds: upsets},
			{round: a.depose, kinds: upsets, nodes: 3},
			{round: a.leaveBehind, kinds: outages, restarts: 35, nodes: 2},
		},
	}
}

// uncued is the key of the rows that the row "scenarios" mixes. Their rounds also work with random times for cues.
const uncued = "uncued"
