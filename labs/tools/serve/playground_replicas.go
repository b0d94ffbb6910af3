package serve

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/state"
	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// A viewState holds the person's choices of data to show.
type viewState struct {
	key, group string         // whose replicas are shown; without a group, the owner of the key
	raw        nodes.ID       // whose whole state is shown
	trail      *inspect.Trail // nil unless a request is followed
	followedOp history.Op
}

type replicaView struct {
	Node, Leader                   nodes.ID
	Role                           string
	Term, Last, Committed, Applied uint64
	Values                         []string
	Differs                        bool // from the values of the leader with the highest term
}

// A logRow is one index of the logs of a group. It has a cell for each of inside.Replicas.
type logRow struct {
	Index    uint64
	Diverged bool // two replicas have different entries
	Cells    []logCell
}

type logCell struct {
	Term  uint64
	Text  string
	State string // committed, uncommitted, missing, compacted or down
}

type rawView struct {
	Node  nodes.ID
	Lines []string
}

const (
	valuesShown     = 4
	logRowsShown    = 6
	entriesSearched = 200 // at the end of each log
	rawLinesShown   = 2000
)

// selectKey shows a key of an operation, unless one is already shown.
func (p *playground) selectKey(op history.Op) {
	if keys := p.cursor.Describe(nodes.Action{Body: op.In}).Keys; len(keys) > 0 && !slices.Contains(keys, p.key) {
		p.key, p.group = keys[len(keys)-1], ""
	}
}

// keyOfFailure returns a key of the operations that show the first violation of a run, or "". It prefers a key that the
// violation names.
func keyOfFailure(lab labs.Lab, run *labs.Run) (key string) {
	describe := trace.Describer(lab.System)
	for _, j := range run.Violations() {
		if j.ID != run.Earliest() {
			continue
		}
		for _, op := range run.Evidence(j.Result) {
			for _, k := range slices.Backward(describe(nodes.Action{Body: op.In}).Keys) {
				if slices.Contains(j.Keys, k) {
					return k
				}
				key = cmp.Or(key, k)
			}
		}
	}
	return key
}

func (p *playground) selectKeyOfLastRequest() {
	if ops := p.cursor.History().Ops; len(ops) > 0 {
		p.selectKey(ops[len(ops)-1])
	}
}

// addReplicas adds the members of one Raft group with their logs, and the other nodes that hold the key.
func (p *playground) addReplicas(in *inside) {
	all := p.cursor.Replicas(p.key)
	values := p.rankReplicas(all)
	members := map[nodes.ID]inspect.Replica{} // the zero value for a voter that is down
	var leader inspect.Replica
	for _, r := range all {
		in.Group = cmp.Or(in.Group, p.group, r.Name())
		in.Groups = append(in.Groups, r.Name())
		if r.Name() != in.Group {
			continue
		}
		members[r.Node] = r
		for _, id := range r.Voters() {
			if p.cursor.Memory(id) == nil {
				members[id] = inspect.Replica{}
			}
		}
		if r.Leader() == r.Node && (leader.Group == nil || r.Term() > leader.Term()) {
			leader = r
		}
	}
	in.Groups = slices.Compact(slices.Sorted(slices.Values(in.Groups)))
	var columns []inspect.Replica
	for _, id := range p.cursor.Topology().IDs() {
		r, isMember := members[id]
		v := replicaView{Node: id, Values: values[id]}
		if r.Group != nil {
			differs := leader.Values != nil && !slices.Equal(r.Values, leader.Values)
			v = replicaView{id, r.Leader(), role(id, r.Leader()), r.Term(), r.LastIndex(), r.Committed(), r.Applied(), r.Values, differs}
		} else if p.cursor.Simulator().Node(id) == nil {
			v.Role = "down"
		}
		if isMember || len(all) == 0 {
			in.Replicas, columns = append(in.Replicas, v), append(columns, r)
		} else if v.Values != nil {
			in.Others = append(in.Others, v)
		}
	}
	in.Log = p.alignLogs(columns)
}

// rankReplicas sorts the replicas so that the first belongs to the owner of the key, and returns the key's values by node.
// If the design does not show the key, the values are the parts of the state that mention it.
func (p *playground) rankReplicas(all []inspect.Replica) map[nodes.ID][]string {
	values := map[nodes.ID][]string{}
	if !slices.ContainsFunc(all, func(r inspect.Replica) bool { return r.Rank > 0 }) {
		for _, id := range p.cursor.Topology().IDs() {
			if len(state.WordsOf(p.key)) > 0 || p.cursor.Memory(id) == nil {
				values[id] = p.stateLines(id, p.key, valuesShown)
			}
		}
		for i, r := range all {
			all[i].Values = values[r.Node]
			all[i].Rank = uint64(strings.Count(strings.Join(values[r.Node], ""), "["+r.Name()+"]"))
		}
	}
	slices.SortStableFunc(all, func(a, b inspect.Replica) int {
		return cmp.Or(cmp.Compare(b.Rank, a.Rank), strings.Compare(a.Name(), b.Name()))
	})
	for _, r := range all {
		if values[r.Node] == nil {
			values[r.Node] = r.Values
		}
	}
	return values
}

// stateLines returns at most n entries of a node's state that mention a key, or the last n log lines of a program.
func (p *playground) stateLines(id nodes.ID, key string, n int) (lines []string) {
	if p.lab.Traits(p.options).UserCode() {
		log := p.cursor.Log(id)
		return log[max(0, len(log)-n):]
	}
	entries := state.NewReader(state.Filter{Key: key}).Read(p.cursor.Memory(id))
	if key == "" {
		entries = state.Outline(entries, n)
	}
	for _, e := range entries[max(0, len(entries)-n):] {
		lines = append(lines, e.Path+" = "+state.Shorten(e.Value))
	}
	return lines
}

// role returns the role of a replica, given the leader that it knows.
func role(id, leader nodes.ID) string {
	switch leader {
	case id:
		return "leader"
	case "":
		return "knows no leader"
	}
	return "follows " + string(leader)
}

// alignLogs returns the first index at which the logs diverge, and the last entries about the key or about recent requests
// for it. If there are no such entries, it returns the last entries that are not routine.
func (p *playground) alignLogs(replicas []inspect.Replica) []logRow {
	names, ops := []string{p.key}, p.cursor.History().Ops
	for _, op := range ops[max(0, len(ops)-latestOps):] {
		if slices.Contains(p.cursor.Describe(nodes.Action{Body: op.In}).Keys, p.key) {
			names = append(names, p.cursor.Names(op)...)
		}
	}
	var indexes []uint64
	for _, r := range replicas {
		for i := uint64(0); r.Group != nil && i < min(entriesSearched, r.LastIndex()); i++ {
			indexes = append(indexes, r.LastIndex()-i)
		}
	}
	slices.Sort(indexes)
	var diverged, about, others []logRow
	for _, index := range slices.Compact(indexes) {
		switch row, entries := p.logRow(replicas, index); {
		case row.Diverged && diverged == nil:
			diverged = []logRow{row}
		case slices.ContainsFunc(entries, func(e trace.Event) bool { return inspect.Mentions(e, names...) }):
			about = append(about, row)
		case slices.ContainsFunc(entries, func(e trace.Event) bool { return !e.Routine }):
			others = append(others, row)
		}
	}
	if about == nil {
		about = others
	}
	rows := append(diverged, about[max(0, len(about)+len(diverged)-logRowsShown):]...)
	slices.SortFunc(rows, func(a, b logRow) int { return cmp.Compare(a.Index, b.Index) })
	return rows
}

// logRow returns the row of an index, and the entries in it.
func (p *playground) logRow(replicas []inspect.Replica, index uint64) (row logRow, entries []trace.Event) {
	row.Index = index
	for _, r := range replicas {
		if r.Group == nil {
			row.Cells = append(row.Cells, logCell{State: "down"})
			continue
		}
		term, e := p.cursor.Entry(r, index)
		cell := logCell{term, e.Text, "committed"}
		switch {
		case index > r.LastIndex():
			cell.State = "missing"
		case term == 0:
			cell.State = "compacted"
		case index > r.Committed():
			cell.State = "uncommitted"
		}
		if term > 0 {
			entries = append(entries, e)
			differs := func(c logCell) bool { return c.Term > 0 && (c.Term != term || c.Text != e.Text) }
			row.Diverged = row.Diverged || slices.ContainsFunc(row.Cells, differs)
		}
		row.Cells = append(row.Cells, cell)
	}
	return row, entries
}

// replicaLines returns the replicas and their logs for the console.
func (p *playground) replicaLines() (lines []string) {
	var in inside
	p.addReplicas(&in)
	if in.Group != "" {
		lines = append(lines, strings.TrimSpace(p.key+" in group "+in.Group))
	}
	for i, r := range in.Replicas {
		lines = append(lines, strings.TrimSpace(string(r.Node)+" "+r.Role)+": "+strings.Join(r.Values, ", "))
		for _, row := range in.Log {
			if c := row.Cells[i]; c.Term > 0 {
				lines = append(lines, fmt.Sprintf("  entry %d, term %d, %s: %s", row.Index, c.Term, c.State, c.Text))
			}
		}
	}
	return lines
}
