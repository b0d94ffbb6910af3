package queue

import (
	"slices"

	q "faultlab/nodes/designs/queue"
)

// seenRecords holds consecutive records of each shard, as replies have shown them. About eight clients read each record.
// Their replies in the history share one list, so the garbage collector has less to scan in a long run.
type seenRecords map[q.Shard][]q.Record

// share returns a list that equals the records of a reply. The list is the reply's own if the reply differs from earlier ones.
func (all seenRecords) share(out q.Records) []q.Record {
	seen, n := all[out.Shard], len(out.Records)
	if n == 0 {
		return out.Records
	}
	first := out.Records[0].Seq
	if len(seen) == 0 || first > seen[0].Seq+uint64(len(seen)) { // no reply has shown the preceding record
		all[out.Shard] = slices.Clip(out.Records)
		return out.Records
	}
	if first < seen[0].Seq {
		return out.Records
	}
	from := int(first - seen[0].Seq)
	known := min(n, len(seen)-from)
	if !slices.Equal(seen[from:from+known], out.Records[:known]) {
		return out.Records
	}
	if from+n > cap(seen) { // earlier replies keep the old array, so the new one starts with the recent records only
		dropped := max(0, from-readMax)
		seen, from = seen[dropped:], from-dropped
		seen = append(make([]q.Record, 0, 3*(from+n)), seen...)
	}
	seen = append(seen, out.Records[known:]...)
	all[out.Shard] = seen
	return seen[from : from+n : from+n]
}
