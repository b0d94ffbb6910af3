package main

import (
	"maps"
	"slices"
)

type txn struct {
	Session string `json:"session"`
	Number  int    `json:"number"`
	Ops     []op   `json:"ops"`
}

type op struct {
	F      string `json:"f"`
	Key    string `json:"key"`
	Value  int64  `json:"value,omitempty"`
	Length int    `json:"length,omitempty"`
}

type result struct {
	List []int64 `json:"list,omitempty"`
}

func (t txn) readOnly() bool {
	return !slices.ContainsFunc(t.Ops, func(o op) bool { return o.F == "append" })
}

// A session holds a client's latest transaction that was not read-only.
type session struct {
	number int
	reply  reply
}

// A store is the replicated state machine.
type store struct {
	lists    map[string][]int64
	sessions map[string]session
}

func newStore() store { return store{map[string][]int64{}, map[string]session{}} }

// apply executes a transaction, unless that would repeat its appends.
func (s store) apply(t txn) reply {
	switch latest := s.sessions[t.Session].number; {
	case t.readOnly():
		return s.execute(t.Ops)
	case t.Number < latest:
		return reply{Type: "error", Code: preconditionFailed}
	case t.Number > latest:
		s.sessions[t.Session] = session{t.Number, s.execute(t.Ops)}
	}
	return s.sessions[t.Session].reply
}

func (s store) execute(ops []op) reply {
	results := make([]result, len(ops))
	changed := map[string][]int64{}
	for i, o := range ops {
		list, ok := changed[o.Key]
		if !ok {
			list = s.lists[o.Key]
		}
		switch o.F {
		case "append":
			changed[o.Key] = append(list, o.Value)
		case "r":
			results[i].List = list
		case "expect":
			if len(list) != o.Length {
				return reply{Type: "txn_aborted"}
			}
		}
	}
	maps.Copy(s.lists, changed)
	return reply{Type: "txn_ok", Results: results}
}
