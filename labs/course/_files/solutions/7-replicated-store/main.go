// Assignment 7: a replicated store that is available while a majority of its nodes is connected. It has no leader and
// no log. Each request runs a Paxos ballot on its key (Rystsov, "CASPaxos: Replicated State Machines without logs",
// 2018). The node that receives the request is the proposer:
//
//  1. Prepare: a majority promises to reject older ballots, and returns the key's last accepted records.
//  2. Accept: the proposer applies the request to the newest record, and a majority accepts the result.
//
// Any two majorities share a node, so each ballot sees the result of the last successful one.
package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"slices"
	"sync"
	"time"
)

const (
	answerTime  = 200 * time.Millisecond // timeout of a call to another node
	requestTime = 900 * time.Millisecond
	maxDone     = 50
)

// A slot is a node's acceptor state for one key. It is on disk before the node reveals it in a reply.
type slot struct {
	promised int    // the node rejects ballots below this one
	accepted int    // the ballot that the record is from; 0 if there is none
	record   string // as JSON
}

// A record holds a key's value and the ids of its latest writes. The ids keep a retry from being applied twice.
type record struct {
	There bool
	Value any
	Done  []string
}

type store struct {
	*Node
	mu     sync.Mutex
	slots  map[string]slot
	file   *Log
	ballot int // the highest ballot that this node has seen
}

func main() {
	s := &store{Node: NewNode(), slots: map[string]slot{}}
	var lines []Body
	s.file, lines = OpenLog("slots")
	for _, line := range lines {
		s.slots[line["key"].(string)] = slotOf(line)
		s.ballot = max(s.ballot, number(line["promised"]))
	}
	s.Handle("vote", func(m Message) (Body, error) {
		key, _ := m.Body["key"].(string)
		text, _ := m.Body["record"].(string)
		x, agrees := s.vote(key, number(m.Body["ballot"]), text)
		reply := x.body(key)
		reply["type"], reply["agrees"] = "vote_ok", agrees
		return reply, nil
	})
	for _, kind := range []string{"read", "write", "cas"} {
		s.Handle(kind, func(m Message) (Body, error) {
			return s.serve(fmt.Sprint(m.Src, "/", m.Body["msg_id"]), m.Body)
		})
	}
	s.Run()
}

func (x slot) body(key string) Body {
	return Body{"key": key, "promised": x.promised, "accepted": x.accepted, "record": x.record}
}

func slotOf(b Body) slot {
	text, _ := b["record"].(string)
	return slot{number(b["promised"]), number(b["accepted"]), text}
}

// vote handles a prepare if text is empty, and otherwise an accept of the record in text. It returns the key's slot,
// and whether the node agreed. The node refuses if it has promised a later ballot.
func (s *store) vote(key string, ballot int, text string) (slot, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ballot = max(s.ballot, ballot)
	x := s.slots[key]
	if ballot < x.promised || ballot == x.promised && text == "" {
		return x, false
	}
	x.promised = ballot
	if text != "" {
		x.accepted, x.record = ballot, text
	}
	s.file.Append(x.body(key))
	s.slots[key] = x
	return x, true
}

// poll requests a vote from all nodes. If a majority agrees, it returns the slots of that majority and true.
func (s *store) poll(key string, ballot int, text string) (agreed []slot, ok bool) {
	type answer struct {
		slot
		agrees bool
	}
	answers := make(chan answer, len(s.All))
	for _, id := range s.All {
		go func() {
			if id == s.ID {
				x, agrees := s.vote(key, ballot, text)
				answers <- answer{x, agrees}
				return
			}
			reply, err := s.Call(id, Body{"type": "vote", "key": key, "ballot": ballot, "record": text}, answerTime)
			answers <- answer{slotOf(reply), err == nil && reply["agrees"] == true}
		}()
	}
	majority := len(s.All)/2 + 1
	for against := 0; len(agreed) < majority; {
		a := <-answers
		if a.agrees {
			agreed = append(agreed, a.slot)
			continue
		}
		s.mu.Lock()
		s.ballot = max(s.ballot, a.promised)
		s.mu.Unlock()
		if against++; len(s.All)-against < majority {
			return nil, false
		}
	}
	return agreed, true
}

// next returns a ballot number that is unique to this node, and higher than any that the node has seen.
func (s *store) next() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ballot = (s.ballot/len(s.All)+1)*len(s.All) + slices.Index(s.All, s.ID)
	return s.ballot
}

// serve runs ballots until the request succeeds or times out. The request takes effect at most once.
func (s *store) serve(id string, b Body) (Body, error) {
	key := fmt.Sprint(b["key"])
	failure := &Error{Unavailable, "there is no majority"} // definite, because no accept has been sent yet
	for began := time.Now(); time.Since(began) < requestTime; time.Sleep(time.Duration(rand.Intn(20)) * time.Millisecond) {
		ballot := s.next()
		known, ok := s.poll(key, ballot, "")
		if !ok {
			continue
		}
		latest := slices.MaxFunc(known, func(x, y slot) int { return x.accepted - y.accepted })
		var r record
		if latest.record != "" {
			if err := json.Unmarshal([]byte(latest.record), &r); err != nil {
				return nil, err
			}
		}
		reply, refused := r.do(id, b)
		text, err := json.Marshal(r)
		if err != nil {
			return nil, err
		}
		if _, ok := s.poll(key, ballot, string(text)); ok {
			return reply, refused
		}
		failure = &Error{Timeout, "some may have accepted it"}
	}
	return nil, failure
}

// do applies a request to the record, unless the request was already applied, and returns the reply.
func (r *record) do(id string, b Body) (Body, error) {
	kind := b["type"].(string)
	done := Body{"type": kind + "_ok"}
	value := b["value"]
	switch {
	case slices.Contains(r.Done, id):
		return done, nil
	case kind != "write" && !r.There:
		return nil, &Error{KeyNotFound, "there is no such key"}
	case kind == "read":
		done["value"] = r.Value
		return done, nil
	case kind == "cas" && r.Value != b["from"]:
		return nil, &Error{Precondition, fmt.Sprint("the value is ", r.Value)}
	case kind == "cas":
		value = b["to"]
	}
	r.There, r.Value, r.Done = true, value, append(r.Done, id)
	r.Done = r.Done[max(0, len(r.Done)-maxDone):]
	return done, nil
}
