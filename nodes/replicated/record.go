package replicated

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
	"faultlab/nodes/internal/founding"
	"faultlab/nodes/internal/nodelog"
)

// This file stores what a node knows about the cluster as a whole, and refuses a start that contradicts it.

// A nodeRecord is the content of the log [nodelog.Name], as JSON. Nodes, Knobs and Voters never change once they are stored.
// Knobs and Voters are stored only if the design has a fixed knob.
type nodeRecord struct {
	Nodes   []string              `json:"nodes,omitempty"`   // the topology's members in order, each as id/region
	Knobs   map[string]int64      `json:"knobs,omitempty"`   // the values of all knobs
	Voters  map[string][]nodes.ID `json:"voters,omitempty"`  // the initial voters of each group
	Started []string              `json:"started,omitempty"` // the groups that are known to have started, sorted

	// Foundings holds the known tokens of each group's identity. It is nil only in the record of release 1.4.0.
	Foundings map[string]founding.Identity `json:"foundings"`
}

// A recorder holds the node's record.
type recorder struct {
	nodeRecord
	fixed    []nodes.Knob
	list     []string // the value for Nodes that this boot's topology gives
	upgraded bool     // a release without identities was the last to write the disk
	stored   bool     // the disk has the record, so the node is bound to its values
	dirty    bool     // the record differs from the disk's
}

// readRecord loads the record. It stops the node if the list of nodes, a fixed knob, or the voters of a group differ from the
// record. A disk without a record gets the given values.
func (n *Node) readRecord(env nodes.Env, groups []Group) {
	r := &n.record
	// A damaged log may still return an earlier record, whose facts remain true.
	data, _, _, damage := env.Disk().Log(nodelog.Name).Read()
	r.stored = json.Unmarshal(data, &r.nodeRecord) == nil
	unstarted := func(g Group) bool { return !slices.Contains(r.Started, g.Name) }
	if env.Boot() == nodes.New && len(r.Started) > 0 && !slices.ContainsFunc(groups, unstarted) {
		refuse("this node's disk shows that the cluster has run before; start the node without --new-cluster")
	}
	r.dirty = damage != nil || r.Foundings == nil
	if r.Foundings == nil {
		r.upgraded = env.Boot() == nodes.Restart && damage == nil
		r.Foundings = map[string]founding.Identity{}
	}
	r.checkKnobs(env.Topology(), n.d.knobs(), groups)
	for _, m := range env.Topology().Members {
		r.list = append(r.list, fmt.Sprintf("%s/%s", m.ID, m.Region))
	}
	if env.Boot() != nodes.Restart {
		r.bindList()
	}
	if r.Nodes != nil && !slices.Equal(r.Nodes, r.list) {
		refuse("%s: this node's disk has %v, but the node was started with %v", listIsFixed, r.Nodes, r.list)
	}
}

const listIsFixed = "the list of nodes is fixed for the life of a cluster, also its order"

// bindList records this boot's list of nodes, unless the record has one. A used disk without a list waits until a majority of
// the nodes has the same list, so that one start with a wrong list does not make the node refuse the right one.
func (r *recorder) bindList() {
	if r.Nodes == nil {
		r.Nodes, r.dirty = r.list, true
	}
}

// checkVoters stops the node if a group's log names a voter that the topology does not allow in the group. A Raft id is a
// position in the topology, so this check covers most other lists on a disk that has not recorded its list.
func (n *Node) checkVoters() {
	for _, m := range n.members {
		seats := n.place(m.Name).seats
		if voters := m.log.Voters(); slices.ContainsFunc(voters, func(id nodes.ID) bool { return !slices.Contains(seats, id) }) {
			refuse("%s: with the given list, this node's log of %s has the voters %v, but the group consists of %v",
				listIsFixed, m.Name, voters, seats)
		}
	}
}

// checkKnobs stops the node if the design has a fixed knob, and such a knob or the voters of a group differ from the record.
func (r *recorder) checkKnobs(t nodes.Topology, knobs []nodes.Knob, groups []Group) {
	given := nodeRecord{Knobs: map[string]int64{}, Voters: map[string][]nodes.ID{}}
	for _, k := range knobs {
		given.Knobs[k.Name] = int64(k.Duration(t))
		if k.Fixed {
			r.fixed = append(r.fixed, k)
		}
	}
	if r.fixed == nil {
		return
	}
	for _, g := range groups {
		given.Voters[g.Name] = g.Voters
	}
	if r.Knobs == nil {
		r.Knobs, r.Voters = given.Knobs, given.Voters
		r.dirty = true
	}
	if k, differs := r.differingKnob(given.Knobs); differs {
		refuse("%s is fixed for the life of a cluster: this node's disk has %s, but the node was started with %s",
			k.Name, k.Format(r.Knobs[k.Name]), k.Format(given.Knobs[k.Name]))
	}
	for _, name := range slices.Concat(sortedKeys(r.Voters), sortedKeys(given.Voters)) {
		if !slices.Equal(r.Voters[name], given.Voters[name]) {
			refuse("the groups are fixed for the life of a cluster: this node's disk gives %s the voters %v, but the topology gives it %v",
				name, r.Voters[name], given.Voters[name])
		}
	}
}

// differingKnob returns the first fixed knob that has another value in values than in the record.
func (r *recorder) differingKnob(values map[string]int64) (_ nodes.Knob, differs bool) {
	for _, k := range r.fixed {
		own, recorded := r.Knobs[k.Name]
		if other, given := values[k.Name]; recorded && given && own != other {
			return k, true
		}
	}
	return nodes.Knob{}, false
}

// refuse stops the node because of its configuration.
func refuse(format string, args ...any) { panic(crashtext.Refusal(fmt.Sprintf(format, args...))) }

// noteStarted adds groups to those that are known to have started. It never modifies the previous list, which messages
// may share.
func (r *recorder) noteStarted(groups ...string) {
	for _, name := range groups {
		if i, known := slices.BinarySearch(r.Started, name); !known {
			r.Started = slices.Insert(slices.Clip(r.Started), i, name)
			r.dirty = true
		}
	}
}

// noteFounding stores what is known of a group's identity.
func (r *recorder) noteFounding(group string, identity founding.Identity) {
	if r.Foundings[group] != identity {
		r.Foundings[group] = identity
		r.dirty = true
	}
}

// saveRecord updates the record, and writes it if it has changed. A node with an empty disk writes nothing until it has a
// place in the cluster, so that it can start again with other values after its peers have refused it.
func (n *Node) saveRecord(env nodes.Env) {
	entered := slices.ContainsFunc(n.members, func(m *member) bool { return !m.founding.Waiting() })
	if n.record.stored || entered || len(n.record.Started) > 0 || env.Boot() == nodes.New {
		n.writeRecord(env)
	}
}

// writeRecord adds the members' knowledge to the record, and writes the record if it has changed.
func (n *Node) writeRecord(env nodes.Env) {
	r := &n.record
	for _, m := range n.members {
		r.noteFounding(m.Name, m.founding.Identity)
		if m.founding.Started() {
			r.noteStarted(m.Name)
		}
	}
	if !r.dirty {
		return
	}
	data, err := json.Marshal(r.nodeRecord)
	if err != nil {
		panic(fmt.Sprintf("replicated: encode the node's record: %v", err))
	}
	log := env.Disk().Log(nodelog.Name)
	log.Snapshot(log.Append([]byte{0}), data) // only a snapshot after all records replaces a damaged log
	env.Disk().Sync()
	r.stored, r.dirty = true, false
}

// FirstTopology returns the topology with the knob values that this node's disk recorded first. A design replays with
// them the entries that an earlier release wrote without a value. The disk records values only if the design has a
// fixed knob; otherwise the values are the current ones. FirstTopology is valid from the call of Design.New on.
func (n *Node) FirstTopology() nodes.Topology {
	t := n.env.Topology()
	values := map[string]int64{}
	maps.Copy(values, t.Knobs)
	maps.Copy(values, n.record.Knobs)
	t.Knobs = values
	return t
}
