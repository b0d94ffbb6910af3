// This program reproduces three of the reports in ../../reports without lab. It runs three nodes of the unmodified
// library in one process, in real time, with the TCP transport on loopback and in-memory stores.
//
//	go run ./reproduce [-control] stale-verify|election-deadlock|own-snapshot
package main

import (
	"flag"
	"fmt"
	"log"
	"time"

	"github.com/hashicorp/raft"
)

func main() {
	control := flag.Bool("control", false, "omit the step that triggers the bug")
	flag.Parse()
	scenario := map[string]func(control bool){
		"stale-verify": staleVerify, "election-deadlock": electionDeadlock, "own-snapshot": ownSnapshot,
	}[flag.Arg(0)]
	if scenario == nil || flag.NArg() != 1 {
		log.Fatal("usage: reproduce [-control] stale-verify|election-deadlock|own-snapshot")
	}
	scenario(*control)
}

// staleVerify reads at a leader that has handed over, while replies to that leader are delayed.
func staleVerify(control bool) {
	a, b, _ := startCluster(*raft.DefaultConfig())
	if !control {
		a.delay.Store(int64(200 * time.Millisecond))
	}
	time.Sleep(time.Second)
	a.raft.LeadershipTransferToServer(b.id, b.address())
	check("write at the new leader", mustElect(b).raft.Apply(nil, 0).Error())
	err := a.raft.VerifyLeader().Error()
	fmt.Println("stale read:", err == nil && a.applied.Load() == 0)
}

// electionDeadlock lets b miss the promotion of c and the demotion of the leader.
func electionDeadlock(control bool) {
	a, b, c := startCluster(*raft.DefaultConfig())
	check("demote a follower", a.raft.DemoteVoter(c.id, 0, 0).Error())
	b.cut.Store(true)
	check("promote the follower", a.raft.AddVoter(c.id, c.address(), 0, 0).Error())
	if !control {
		a.raft.DemoteVoter(a.id, 0, 0) // cannot commit without b
	}
	time.Sleep(3 * time.Second)
	b.cut.Store(false)
	fmt.Println("no leader 45 s after the heal:", awaitLeader(45*time.Second, a, b, c) == nil)
}

// ownSnapshot lets a deposed leader take a snapshot while it has more uncommitted entries than TrailingLogs.
func ownSnapshot(control bool) {
	config := *raft.DefaultConfig()
	config.TrailingLogs = 2
	a, b, c := startCluster(config)
	for range 20 {
		check("write", a.raft.Apply(nil, 0).Error())
	}
	time.Sleep(catchUpTime)
	a.cut.Store(true)
	for range 10 {
		a.raft.Apply(nil, 0)
	}
	leader := mustElect(b, c)
	if !control {
		check("take a snapshot", a.raft.Snapshot().Error())
	}
	check("write at the new leader", leader.raft.Apply(nil, 0).Error())
	a.cut.Store(false)
	time.Sleep(40 * time.Second)
	fmt.Println("behind 40 s after the heal:", a.applied.Load() != leader.applied.Load())
}

func check(action string, err error) {
	if err != nil {
		log.Fatalf("%s: %v", action, err)
	}
}
