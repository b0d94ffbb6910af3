package judging

import (
	"encoding/binary"
	"slices"
	"sort"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/checker/history"
	"faultlab/labs/internal/exempt"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// LogLimit returns how many log entries a replica may keep when it has applied the entry at index. Beside the entries since
// its last snapshot it keeps a tail for slow followers. A snapshot also waits until the log is as large as the previous
// snapshot, so the limit grows with the state, and does not shrink with a short snapshot interval.
func LogLimit(snapshotEntries int, index uint64) int {
	interval := max(snapshotEntries, 1000)
	return max(2*interval, interval/2+int(index/3*2))
}

// A LogMeter measures the Raft logs on the nodes' disks. A node's own counters decide when it takes a snapshot, so they
// cannot show that a snapshot is overdue.
type LogMeter struct {
	due    time.Duration
	events int      // the number of events that were searched for groups
	groups []string // each has a log of its name
}

// Measure adds the logs that exceed the lowest [LogLimit] to h.Logs, at most once per second.
func (m *LogMeter) Measure(h *history.History, now time.Duration, disk func(nodes.ID) []nodes.StoredLog) {
	if now < m.due {
		return
	}
	m.due = now + time.Second
	for ; m.events < len(h.Events); m.events++ {
		if e, is := h.Events[m.events].Event.(raftlog.Leads); is && !slices.Contains(m.groups, e.Group) {
			m.groups = append(m.groups, e.Group)
		}
	}
	if len(m.groups) == 0 {
		return
	}
	for _, node := range h.Members {
		for _, log := range disk(nodes.ID(node.ID)) {
			if len(log.Records) == 0 || !slices.Contains(m.groups, log.Name) {
				continue
			}
			first, last := startIndex(log.Records[0]), commitIndex(log.Records[len(log.Records)-1])
			if last-first <= LogLimit(0, 0) {
				continue
			}
			long := history.LongLog{
				At: now, Node: node.ID, Group: log.Name, First: log.First, Entries: last - first, SnapshotBytes: len(log.Snapshot),
			}
			isNewer := func(i int) bool { return commitIndex(log.Records[i]) > (first+last)/2 } // a commit index never falls
			for _, record := range log.Records[sort.Search(len(log.Records), isNewer):] {
				long.NewerBytes += len(record)
			}
			h.Logs = append(h.Logs, long)
		}
	}
}

// startIndex returns the index after which the entries of a log are counted, given its first record. The record's commit
// index may be far below its entries. A snapshot drops only whole records, so the count starts at the record's last entry:
// a follower that catches up writes hundreds of entries in one record, which stays until all of them are obsolete.
func startIndex(record []byte) int {
	start := commitIndex(record)
	for range 3 { // the term, the vote and the commit index
		_, size := binary.Uvarint(record)
		record = record[max(size, 0):]
	}
	for {
		length, size := binary.Uvarint(record)
		record = record[max(size, 0):]
		var entry raftpb.Entry
		if size <= 0 || length > uint64(len(record)) || entry.Unmarshal(record[:length]) != nil {
			return start
		}
		start = max(start, int(entry.Index)-1)
		record = record[length:]
	}
}

// commitIndex returns the commit index in a record of package raftlog, where it follows the term and the vote.
func commitIndex(record []byte) (index int) {
	for range 3 {
		value, size := binary.Uvarint(record)
		index, record = int(value), record[max(size, 0):]
	}
	return index
}

// LogOutweighsSnapshot is an assumption of [UncompactedLog].
var LogOutweighsSnapshot = history.Assumption{
	Name: "log-outweighs-snapshot", Unit: "log measurement",
	Text: "On the simulated disk, the newer half of the Raft log is at least as large as the replica's snapshot.",
}

// NoDownload is the assumption that [MayServeSnapshot] tests.
var NoDownload = history.Assumption{
	Name: "no-download", Unit: "log measurement",
	Text: "No follower can be downloading the replica's snapshot: the snapshot fits in one message, or the last " +
		Limit(Recovery) + " had no change of the group's members and no fault that can make a follower fall behind.",
}

// MayServeSnapshot reports whether a replica may be postponing a compaction, because that would restart a follower's
// download. A snapshot of at most partBytes is sent in one message.
func MayServeSnapshot(h *history.History, log history.LongLog, partBytes int) bool {
	if log.SnapshotBytes <= partBytes {
		return false
	}
	from := log.At - Recovery
	reconfigures := func(e history.Event) bool {
		seats, is := e.Event.(raftlog.Seats)
		return is && seats.Group == log.Group && from <= e.At && e.At <= log.At
	}
	return !FaultFree{Of: Harmful &^ HitsClients}.Between(h, from, log.At) || slices.ContainsFunc(h.Events, reconfigures)
}

// UncompactedLog returns a violation if a log on a disk was due for compaction and still grew a second later, and otherwise
// the zero result. The tail that a snapshot leaves is at most a quarter of a log over the limit. The newer half was
// therefore written after the snapshot, and makes the next snapshot due once it is as large.
func UncompactedLog(h *history.History, snapshotEntries, partBytes int, tally *exempt.Tally) history.Result {
	limit := LogLimit(snapshotEntries, 0)
	due := map[[2]string]history.LongLog{}
	for _, log := range h.Logs {
		if log.Entries <= limit || tally.Case(LogOutweighsSnapshot, log.NewerBytes < log.SnapshotBytes) {
			continue
		}
		if tally.Case(NoDownload, MayServeSnapshot(h, log, partBytes)) {
			continue
		}
		replica := [2]string{log.Node, log.Group}
		if before, known := due[replica]; known && before.First == log.First && before.Entries < log.Entries {
			return history.Refuted(nil, "the disk of node %s held %d log entries of group %s at %s. The log already exceeded "+
				"its limit of %d entries and the size of its snapshot at %s",
				log.Node, log.Entries, log.Group, Seconds(log.At), limit, Seconds(before.At))
		}
		due[replica] = log
	}
	return history.Result{}
}
