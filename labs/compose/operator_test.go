//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// afterKill returns a system in which db receives operations, and options that kill one service once.
func afterKill(t *testing.T, victim nodes.ID, db, worker, settings string) (labs.Lab, labs.Options) {
	t.Helper()
	s, _ := loadSimulated(t, fmt.Sprintf("services:\n  db: {command: server %s}\n  worker: {command: server %s}%s"+
		"  nodes: db\n  recover_within: 4s\n  %s", db, worker, setClient, settings), nil)
	return s.Lab(), labs.Options{
		Seed: 1, Time: 4 * time.Second, On: "sim",
		Plan:  nemesis.Schedule{{Kind: "kill", Form: "one", Nodes: []nodes.ID{victim}, At: time.Second, For: time.Second}},
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return s.Start(t.Context(), spec) },
	}
}

func TestExitsAndRepairsDecideTheSignature(t *testing.T) {
	const (
		loops      = "-locked exit, restart: always"
		panics     = "-locked panic, restart: always"
		loop       = "R1/crash-loop exit: the lock exists"
		crash      = "crash/main.main: stale lock"
		declared   = `exits: {worker: "main.main: stale lock"}`
		unlock     = "repairs: {unlock: {on: [db, worker], exec: server remove /data/lock}}"
		ranked     = "repairs: {boot: {on: [worker, db], when: unavailable, rank: server remove /x, exec: server remove /data/lock}}"
		unattended = "give it a restart policy"
		rank       = ", environment: {RANK: %d}"
	)
	for name, c := range map[string]struct{ db, worker, settings, signature, text string }{
		"no policy":          {worker: "-locked exit", text: unattended},
		"finished job":       {worker: `-lifetime 1500ms, restart: "no"`},
		"no policy, outage":  {db: "-locked exit", signature: "R1/not-restarted exit: the lock exists"},
		"policy no":          {worker: `-locked exit, restart: "no"`, signature: "R1/not-restarted exit: the lock exists"},
		"loop":               {db: loops, signature: loop, text: "its last line: the lock exists"},
		"loop of a worker":   {worker: loops, signature: loop, text: "worker keeps exiting"},
		"declared loop":      {worker: loops, settings: "exits: {worker: lock}", signature: loop},
		"hang":               {db: "-locked hang", settings: unlock, signature: "R1/unavailable"},
		"crash":              {worker: panics, signature: crash, text: declared},
		"declared function":  {worker: panics, settings: "exits: {worker: main.main}"},
		"declared crash":     {worker: panics, settings: declared},
		"other crash":        {worker: panics, settings: "exits: {worker: started at, db: stale lock}", signature: crash},
		"repair":             {db: loops, settings: unlock, text: "needed the repair unlock"},
		"repair of a worker": {worker: loops, settings: unlock, text: "needed the repair unlock"},
		"useless repair":     {db: loops, settings: "repairs: {r: {on: db, exec: server remove /x}}", signature: loop},
		"failed repair":      {db: loops, settings: "repairs: {r: {on: db, exec: server check}}", signature: loop, text: "r failed"},
		"lossy repair":       {db: loops, settings: "repairs: {r: {on: db, exec: server remove /data}}", signature: "W1/lost"},
		"highest rank":       {db: "-locked hang" + fmt.Sprintf(rank, 10), worker: fmt.Sprintf(rank, 9), settings: ranked},
		"lower rank": {
			db: "-locked hang" + fmt.Sprintf(rank, -1), worker: fmt.Sprintf(rank, 9), settings: ranked, signature: "R1/unavailable",
		},
		"no rank": {db: "-locked hang", settings: ranked, signature: "R1/unavailable", text: "boot failed"},
	} {
		t.Run(name, func(t *testing.T) {
			victim := nodes.ID("db")
			if c.db == "" {
				victim = "worker"
			}
			lab, o := afterKill(t, victim, c.db, c.worker, c.settings)
			set := mustDoSet(t, lab, o, 1, nil)
			run := set.Runs[0]
			text := fmt.Sprint(run.Reason, run.Findings, set.Sum.Warnings)
			if (run.Verdict == history.Pass) != (c.signature == "" && c.text != unattended) || (run.Verdict == history.Fail) != (c.signature != "") {
				t.Errorf("the verdict is %s: %s", run.Verdict, text)
			}
			expectText(t, strings.Join(run.Signatures, "\n"), c.signature)
			expectText(t, text, c.text)
			needsRepair := c.signature == loop && !strings.Contains(c.settings, "repairs")
			if strings.Contains(text, "repairs: {NAME: {on: "+string(victim)) != needsRepair {
				t.Errorf("only a crash loop without a repair must suggest one: %s", text)
			}
		})
	}
}

func TestDataIsCheckedAfterAPolicyLeftAServiceDown(t *testing.T) {
	lab, o := afterKill(t, "db", `-locked panic, restart: "no"`, "", "exits: {db: stale lock}")
	o.Plan[0].For = 3 * time.Second // so db exits after the last heal
	for _, j := range mustDo(t, lab, o).Judged {
		if (j.Verdict == history.Pass) == (j.ID == "R1") {
			t.Errorf("%s is %s: %s", j.ID, j.Verdict, j.Reason)
		}
	}
}
