// Package offline boots a node from a saved disk, without a cluster.
package offline

import (
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

// Boot starts the node id on the logs, and returns the events that the node emits. A panic becomes an error.
func Boot(system nodes.System, bug string, t nodes.Topology, id nodes.ID, logs []nodes.StoredLog) (events []any, err error) {
	env := &isolatedEnv{id: id, topology: t, logs: map[string]*memoryLog{}, rand: rand.New(nodes.Generator(0, "replay"))}
	for _, l := range logs {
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

// isolatedEnv is the environment of a node that Boot starts in isolation.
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

// memoryLog is an in-memory log for Boot. Writes to it do not change the saved disk.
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
