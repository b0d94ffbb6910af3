package judging

import (
	"encoding/binary"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/checker/history"
	"faultlab/labs/internal/exempt"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

func TestLogMeterCountsFromTheEndOfTheFirstRecord(t *testing.T) {
	record := func(commit, first, last uint64) []byte {
		data := binary.AppendUvarint([]byte{1, 1}, commit)
		for index := first; index <= last; index++ {
			entry, _ := (&raftpb.Entry{Index: index}).Marshal()
			data = append(binary.AppendUvarint(data, uint64(len(entry))), entry...)
		}
		return data
	}
	log := nodes.StoredLog{Name: "A", Records: [][]byte{record(100, 400, 1001), record(3500, 3501, 3501)}}
	h := &history.History{Members: []history.Member{{ID: "a1"}}, Events: []history.Event{{Event: raftlog.Leads{Group: "A"}}}}
	new(LogMeter).Measure(h, 0, func(nodes.ID) []nodes.StoredLog { return []nodes.StoredLog{log} })
	if len(h.Logs) != 1 || h.Logs[0].Entries != 2500 {
		t.Errorf("measured %+v, want the 2500 entries from 1001 to 3500", h.Logs)
	}
}

func TestLongLogOnDiskMustBeCompacted(t *testing.T) {
	for _, c := range []struct {
		name                  string
		entries               [2]uint64 // at two measurements
		snapshotBytes, exempt int
		fails                 bool
	}{
		{"short", [2]uint64{1900, 2000}, 100, 0, false},
		{"long and growing", [2]uint64{2100, 2200}, 100, 0, true},
		{"compacted in time", [2]uint64{2100, 500}, 100, 0, false},
		{"the node is down", [2]uint64{2100, 2100}, 100, 0, false},
		{"smaller than its snapshot", [2]uint64{2100, 2200}, 10_000, 2, false},
	} {
		h := &history.History{Members: []history.Member{{ID: "a1"}}, Events: []history.Event{{Event: raftlog.Leads{Group: "A"}}}}
		var meter LogMeter
		for i, entries := range c.entries {
			log := nodes.StoredLog{Name: "A", Snapshot: make([]byte, c.snapshotBytes)}
			for commit := range entries {
				log.Records = append(log.Records, binary.AppendUvarint([]byte{1, 1}, commit))
			}
			meter.Measure(h, time.Duration(i)*time.Second, func(nodes.ID) []nodes.StoredLog { return []nodes.StoredLog{log} })
		}
		var tally exempt.Tally
		r := UncompactedLog(h, 1000, 1000, &tally)
		tally.AddTo(&r)
		if (r.Verdict == history.Fail) != c.fails || r.Exempt[LogOutweighsSnapshot.Name] != c.exempt {
			t.Errorf("%s: %s: %s; exempt %v", c.name, r.Verdict, r.Reason, r.Exempt)
		}
	}
}

func TestOnlyAPossibleDownloadPostponesCompaction(t *testing.T) {
	for _, c := range []struct {
		snapshotBytes int
		restarted     time.Duration
		exempt        int
	}{{2000, 58 * time.Second, 2}, {500, 58 * time.Second, 0}, {2000, 40 * time.Second, 0}} {
		h := &history.History{Windows: []history.Window{{Kind: "kill", End: c.restarted, Took: true}}}
		for i := range 2 {
			h.Logs = append(h.Logs, history.LongLog{
				At: time.Duration(60+i) * time.Second, Entries: 2100 + i, NewerBytes: 9000, SnapshotBytes: c.snapshotBytes,
			})
		}
		var tally exempt.Tally
		r := UncompactedLog(h, 1000, 1000, &tally)
		tally.AddTo(&r)
		if (r.Verdict == history.Fail) != (c.exempt == 0) || r.Exempt[NoDownload.Name] != c.exempt {
			t.Errorf("%+v: %s; exempt %v", c, r.Verdict, r.Exempt)
		}
	}
}
