// Package consensus is the service that gives each group of a course project a shared log, so that students need not
// implement Raft. No fault affects a service, so the logs are kept in memory.
package consensus

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// Name is the address of the service.
const Name = "consensus"

// Limits of the service. The students' guide states them.
const (
	maxID         = 200      // bytes
	maxCommand    = 1 << 20  // bytes of JSON
	maxLog        = 32 << 20 // bytes in one group's log
	entryOverhead = 128      // bytes that an entry counts beyond its id and command
	maxBatch      = 256      // entries in one reply
	maxBatchBytes = 1 << 20  // a reply ends with the entry that reaches this size
	readWait      = time.Second
)

// ConsensusAppend adds a command to the log of the sender's group. The names of the message types have a prefix because
// they share a codec with the messages of a stage.
type ConsensusAppend struct {
	ID      string          `json:"id" doc:"Identifies the command within the group. A repeated request adds nothing and gets the same reply."`
	Command json.RawMessage `json:"command" doc:"Any JSON value."`
}

// ConsensusAppendOK reports that a command is committed.
type ConsensusAppendOK struct {
	Index int `json:"index" doc:"The position of the command in the log. The first position is 1."`
}

// ConsensusRead requests entries of the log of the sender's group. It waits up to readWait for the first one.
type ConsensusRead struct {
	From int `json:"from" doc:"The position of the first entry to return, from 1 to the length of the log plus 1."`
}

// ConsensusReadOK answers a ConsensusRead.
type ConsensusReadOK struct {
	Entries []Entry `json:"entries" doc:"Consecutive entries that start at the requested position. Empty if none was appended within 1 s."`
}

// An Entry is one position of a log.
type Entry struct {
	ID      string          `json:"id" doc:"The id under which the command was appended."`
	Command json.RawMessage `json:"command" doc:"The command."`
}

func (e Entry) size() int { return len(e.ID) + len(e.Command) + entryOverhead }

// Bodies returns one value of each message type of the service.
func Bodies() []any {
	return []any{ConsensusAppend{}, ConsensusAppendOK{}, ConsensusRead{}, ConsensusReadOK{}}
}

// New returns the service for these groups.
func New(groups map[string][]nodes.ID) nodes.Node {
	s := &service{logs: map[nodes.ID]*groupLog{}, waiting: map[nodes.ID]nodes.ID{}}
	for name, members := range groups {
		l := &groupLog{group: name, members: members, index: map[string]int{}}
		for _, id := range members {
			s.logs[id] = l
		}
	}
	return s
}

type service struct {
	logs    map[nodes.ID]*groupLog // by member
	waiting map[nodes.ID]nodes.ID  // by member, the read that waits at the end of the log; its timer has the member's name
}

func (s *service) Start(nodes.Env) {}

func (s *service) Wake(env nodes.Env, member string) {
	s.finishRead(env, nodes.ID(member), ConsensusReadOK{Entries: []Entry{}})
}

func (s *service) Receive(env nodes.Env, m nodes.Message) {
	member, _, _ := m.From.Request()
	l := s.logs[member]
	if l == nil {
		env.Send(m.From, refusal(wire.NodeNotFound, "%s is not a member of any group", member))
		return
	}
	switch request := m.Body.(type) {
	case ConsensusAppend:
		end := len(l.entries) + 1
		env.Send(m.From, l.append(Entry(request)))
		if len(l.entries) == end {
			for _, id := range l.members {
				s.finishRead(env, id, l.read(end))
			}
		}
	case ConsensusRead:
		if request.From != len(l.entries)+1 {
			env.Send(m.From, l.read(request.From))
			return
		}
		s.finishRead(env, member, refusal(wire.Abort, "a newer read of %s replaced this one: only one may wait", member))
		s.waiting[member] = m.From
		env.After(readWait, string(member))
	default:
		env.Send(m.From, refusal(wire.NotSupported, "%s supports only consensus_append and consensus_read", Name))
	}
}

// finishRead answers the waiting read of a member, if there is one.
func (s *service) finishRead(env nodes.Env, member nodes.ID, reply any) {
	if request, ok := s.waiting[member]; ok {
		delete(s.waiting, member)
		env.After(-1, string(member))
		env.Send(request, reply)
	}
}

type groupLog struct {
	group   string
	members []nodes.ID
	entries []Entry
	index   map[string]int // position by id
	size    int
}

// append adds an entry unless the log has its id, and returns the reply.
func (l *groupLog) append(e Entry) any {
	index, repeated := l.index[e.ID]
	switch {
	case e.ID == "" || len(e.ID) > maxID:
		return refusal(wire.Malformed, "id must be a string of 1 to %d bytes", maxID)
	case len(e.Command) == 0:
		return refusal(wire.Malformed, "command is missing")
	case len(e.Command) > maxCommand:
		return refusal(wire.Malformed, "command has %d bytes; the limit is %d MiB", len(e.Command), maxCommand>>20)
	case repeated && !bytes.Equal(l.entries[index-1].Command, e.Command):
		return refusal(wire.KeyExists, "id %q belongs to another command, at position %d", e.ID, index)
	case repeated:
		return ConsensusAppendOK{Index: index}
	case l.size+e.size() > maxLog:
		return refusal(wire.Unavailable, "the log of group %s is full: the limit is %d MiB", l.group, maxLog>>20)
	}
	l.entries = append(l.entries, e)
	l.index[e.ID] = len(l.entries)
	l.size += e.size()
	return ConsensusAppendOK{Index: len(l.entries)}
}

// read returns the reply to a read that does not wait.
func (l *groupLog) read(from int) any {
	if from < 1 || from > len(l.entries) {
		return refusal(wire.Malformed, "from is %d, but must be between 1 and %d", from, len(l.entries)+1)
	}
	batch := l.entries[from-1:]
	n := 0
	for size := 0; n < min(len(batch), maxBatch) && size < maxBatchBytes; n++ {
		size += batch[n].size()
	}
	return ConsensusReadOK{Entries: batch[:n:n]}
}

func refusal(code wire.Code, format string, args ...any) wire.Error {
	return wire.Error{Code: code, Text: fmt.Sprintf(format, args...)}
}
