package maelstrom

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
)

// This file counts the useful work of a run, for the advisory checks F1 and F2. An assignment gives its tasks' points for
// them, so that a violation costs only the points of the search, whichever run shows it.

// A featureSet holds the features of F1 (work) and of F2 (topic).
type featureSet struct{ work, topic []project.Feature }

func shared(t nodes.Topology, v project.Values) []project.Feature {
	return []project.Feature{v.Shared(project.Cluster{{Members: t.IDs()}})}
}

func echoFeatures(nodes.Topology) featureSet {
	echoed := func(op *history.Op) bool { return op.Out.(EchoOK).Echo == op.In.(Echo).Echo }
	return featureSet{work: []project.Feature{project.Successes(50, "correct echoes", echoed)}}
}

func idFeatures(t nodes.Topology) featureSet {
	count := func(h *history.History) int {
		issuers := map[JSON][]string{}
		for i := range h.Ops {
			if ok, is := h.Ops[i].Out.(GenerateOK); is {
				issuers[ok.ID] = append(issuers[ok.ID], h.Ops[i].Node)
			}
		}
		unique := make([]int, len(t.Members))
		for _, of := range issuers {
			if i := slices.Index(t.IDs(), nodes.ID(of[0])); i >= 0 && len(of) == 1 {
				unique[i]++
			}
		}
		return slices.Min(unique)
	}
	return featureSet{work: []project.Feature{{Name: "unique ids from each node", Least: 10, Count: count}}}
}

func broadcastFeatures(t nodes.Topology) featureSet {
	values := func(op *history.Op) (written, read []string) {
		if in, is := op.In.(Broadcast); is {
			return []string{string(in.Message)}, nil
		}
		if op.Phase == history.Final { // all reads together are too large
			s, _ := broadcastView(op)
			for _, e := range s.All {
				read = append(read, string(e))
			}
		}
		return nil, read
	}
	resent := project.Feature{Name: "messages that cross a partition after it has healed", Least: 10, Count: resentMessages}
	return featureSet{shared(t, values), []project.Feature{resent}}
}

// resentMessages counts the messages in the final read of a node that was cut off from their first node. The cut must
// outlast the broadcast by a second, so that a node which sends its batches only once does not count.
func resentMessages(h *history.History) int {
	sent, resent := map[JSON]*history.Op{}, map[JSON]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if in, is := op.In.(Broadcast); is {
			sent[in.Message] = op
		}
		if op.Phase != history.Final {
			continue
		}
		s, _ := broadcastView(op)
		for _, e := range s.All {
			first := sent[e]
			cut := func(w history.Window) bool {
				during := w.Start <= first.Call && first.Call+time.Second <= w.End
				return during && slices.Contains(w.Cuts, history.Link{From: first.Node, To: op.Node})
			}
			if first != nil && slices.ContainsFunc(h.Windows, cut) {
				resent[e] = true
			}
		}
	}
	return len(resent)
}

func counterFeatures(t nodes.Topology) featureSet {
	isAdd := func(op *history.Op) bool { return writeType(op.In) != "" }
	return featureSet{work: []project.Feature{
		project.Successes(10, "acknowledged adds", isAdd),
		{Name: "nodes whose final read has most of the other nodes' adds", Least: len(t.Members), Count: informedNodes},
	}}
}

// informedNodes counts the nodes whose final read is off by at most half of the sum that the other nodes acknowledged.
func informedNodes(h *history.History) int {
	var least, most, total int64
	own, informed := map[string]int64{}, map[string]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		switch c, _ := counterView(op); {
		case c.Read && op.Outcome == history.OK && op.Phase == history.Final:
			others := total - own[op.Node]
			slack := max(others, -others) / 2
			if total+least-slack <= c.Value && c.Value <= total+most+slack {
				informed[op.Node] = true
			}
		case op.Outcome == history.OK:
			total += c.Add
			own[op.Node] += c.Add
		case op.Outcome == history.Unknown:
			least, most = least+min(c.Add, 0), most+max(c.Add, 0)
		}
	}
	return len(informed)
}

func logFeatures(t nodes.Topology) featureSet {
	values := func(op *history.Op) (written, read []string) {
		if in, is := op.In.(Send); is {
			return []string{string(in.Msg)}, nil
		}
		polled, _ := op.Out.(PollOK)
		for _, entries := range polled.Msgs {
			for _, e := range entries {
				read = append(read, string(e[1]))
			}
		}
		return nil, read
	}
	listsCommit := func(op *history.Op) bool {
		listed, _ := op.Out.(ListCommittedOffsetsOK)
		for _, offset := range listed.Offsets {
			if n, _ := offset.whole(); n > 0 {
				return true
			}
		}
		return false
	}
	return featureSet{shared(t, values), []project.Feature{project.Successes(3, "replies with a committed offset", listsCommit)}}
}

func keyValueFeatures(t nodes.Topology) featureSet {
	values := project.Values(func(op *history.Op) (written, read []string) {
		pair := func(key, value JSON) []string { return []string{string(key + "=" + value)} }
		switch in := op.In.(type) {
		case Write:
			return pair(in.Key, in.Value), nil
		case Cas:
			return pair(in.Key, in.To), nil
		case Read:
			if ok, is := op.Out.(ReadOK); is {
				return nil, pair(in.Key, ok.Value)
			}
		}
		return nil, nil
	})
	durable := values.Durable()
	durable[0].Least = 3 // a restart keeps only one value of each key
	return featureSet{shared(t, values), durable}
}
