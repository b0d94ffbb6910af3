package labs

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// An Audit checks the saved disks of the nodes for problems that the history cannot show, because no client observed them. lab
// check RUN prints its verdict beside those of the guarantees.
type Audit struct {
	ID        string // "F1"
	Name      string // "replays-offline"
	Statement string // one precise sentence
	// Check is not called for third-party nodes, whose file format is unknown. It must tolerate files that were edited.
	Check func(run *Run, disks []Disk) history.Result
}

// A Disk is the saved disk of one node: its files, and the logs that the runtime decoded from them.
type Disk struct {
	Node  nodes.ID
	Files fs.FS
	Logs  []nodes.StoredLog
}

// Audit runs the lab's audits on the disks, and adds the results to Judged and Verdict.
func (run *Run) Audit(lab Lab, disks []Disk) {
	for _, a := range lab.Audits {
		r := history.Skipped("the run folder has no copy of the nodes' disks")
		if run.Options.thirdParty() {
			r = history.Skipped("the file format of third-party nodes is unknown")
		} else if len(disks) > 0 {
			r = a.Check(run, disks)
		}
		g := Guarantee{ID: a.ID, Name: a.Name, Statement: a.Statement}
		g.Tier = run.Options.Tier(g)
		run.record(g, r)
	}
}

// Replayed boots one node in isolation from a saved disk, and returns the events that it emits while it recovers from its logs.
// Its messages are dropped. Replayed returns an error if the node panics.
func Replayed(system nodes.System, bug string, t nodes.Topology, d Disk) (events []any, err error) {
	env := &isolatedEnv{id: d.Node, topology: t, logs: map[string]*memoryLog{}, rand: rand.New(nodes.Generator(0, "replay"))}
	for _, l := range d.Logs {
		env.logs[l.Name] = &memoryLog{l}
	}
	defer func() {
		if what := recover(); what != nil {
			err = fmt.Errorf("a node panics when it boots from this disk: %s", nodes.Panicked(what))
		}
	}()
	system.New(bug).Start(env)
	return env.events, nil
}

// isolatedEnv is the environment of a node that Replayed boots in isolation.
type isolatedEnv struct {
	id       nodes.ID
	topology nodes.Topology
	logs     map[string]*memoryLog
	rand     *rand.Rand
	events   []any
}

func (a *isolatedEnv) ID() nodes.ID                { return a.id }
func (a *isolatedEnv) Topology() nodes.Topology    { return a.topology }
func (a *isolatedEnv) Now() time.Time              { return time.Unix(0, 0).UTC() }
func (a *isolatedEnv) Rand() *rand.Rand            { return a.rand }
func (a *isolatedEnv) Send(nodes.ID, any)          {}
func (a *isolatedEnv) After(time.Duration, string) {}
func (a *isolatedEnv) Disk() nodes.Disk            { return a }
func (a *isolatedEnv) Boot() nodes.Boot            { return nodes.Restart }
func (a *isolatedEnv) Emit(event any)              { a.events = append(a.events, event) }
func (a *isolatedEnv) Reached(string)              {}
func (a *isolatedEnv) Logf(string, ...any)         {}
func (a *isolatedEnv) Sync()                       {}

func (a *isolatedEnv) Log(name string) nodes.Log {
	l := a.logs[name]
	if l == nil {
		l = &memoryLog{nodes.StoredLog{Name: name, First: 1}}
		a.logs[name] = l
	}
	return l
}

// memoryLog is an in-memory log for Replayed. Writes to it do not change the saved disk.
type memoryLog struct{ nodes.StoredLog }

func (l *memoryLog) Append(rec []byte) uint64 {
	l.Records = append(l.Records, rec)
	return l.First + uint64(len(l.Records)) - 1
}

func (l *memoryLog) Snapshot(upTo uint64, data []byte) {
	gone := min(upTo+1-l.First, uint64(len(l.Records)))
	l.StoredLog.Snapshot, l.First, l.Records = data, upTo+1, l.Records[gone:]
}

func (l *memoryLog) Read() (snapshot []byte, first uint64, records [][]byte, err error) {
	return l.StoredLog.Snapshot, l.First, l.Records, l.Damage
}
