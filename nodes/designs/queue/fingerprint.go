package queue

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes/pack"
)

// This file tells a retry from a send that reuses its numbers for other records. The deduplication window has a
// fingerprint of each record, because the record itself may be dropped or in another group.
//
// Fingerprints only select the reply to a send that is not appended in either case. They must not affect any other
// state or the checksum: a replica that started from the snapshot of an earlier release lacks some of them.

const (
	fingerprintSize = 4 // bytes

	// maxFingerprints limits the fingerprints of one run, because a mirror merges consecutive sends into one.
	maxFingerprints = 2 * maxValues
)

func fingerprint(key, value string) uint32 { return fingerprintOf(pack.Hash(key), pack.Hash(value)) }

func fingerprintOf(keyHash, valueHash uint64) uint32 {
	return uint32(pack.Mix(pack.Mix(keyHash) ^ valueHash))
}

// addFingerprints stores the fingerprints of a shard's lines from..to-1, which have consecutive numbers, in the run that
// ends with them.
func (p *producer) addFingerprints(in *shard, from, to int) {
	last := in.Lines.at(to - 1)
	at, _ := p.find(last.Number + 1)
	if at == 0 {
		return
	}
	r := &p.own()[at-1]
	if r.Shard != in.Shard || r.Seq+r.Count-1 != last.Seq {
		return
	}
	keep := int(min(r.Count, maxFingerprints))
	from = max(from, to-keep)
	older := r.Fingerprints[max(0, len(r.Fingerprints)-fingerprintSize*(keep-(to-from))):]
	var all strings.Builder
	all.Grow(len(older) + fingerprintSize*(to-from))
	all.WriteString(older)
	for i := from; i < to; i++ {
		all.Write(binary.BigEndian.AppendUint32(make([]byte, 0, fingerprintSize), in.Lines.at(i).fingerprint))
	}
	r.Fingerprints = all.String()
}

// compare checks a record against the run's record with the same number. It returns taken, reused or forgotten.
func (r *run) compare(number uint64, fingerprint uint32) standing {
	at := len(r.Fingerprints) - fingerprintSize*int(r.Number+r.Count-number)
	switch {
	case at < 0 && len(r.Fingerprints) == fingerprintSize*maxFingerprints:
		return forgotten
	case at < 0: // an earlier release appended and dropped the record
		return taken
	case binary.BigEndian.Uint32([]byte(r.Fingerprints[at:at+fingerprintSize])) != fingerprint:
		return reused
	}
	return taken
}

// classify is like standing, but also compares the send's records with those that have its numbers. Beyond the
// deduplication window, it looks at the last maxLines records.
func (s *shard) classify(b *Send) (standing, run) {
	count := uint64(len(b.Values))
	how, where := s.standing(b.Producer, b.Number, count)
	for i := 0; how == taken && i < len(b.Values); i++ {
		how = where.compare(b.Number+uint64(i), fingerprint(b.Key, b.Values[i]))
	}
	for i := max(0, s.Lines.len-maxLines); how == forgotten && i < s.Lines.len; i++ {
		l := s.Lines.at(i)
		sameName := l.Number >= b.Number && l.Number-b.Number < count && l.Producer == b.Producer
		if sameName && (l.Key != b.Key || l.Value != b.Values[l.Number-b.Number]) {
			how = reused
		}
	}
	return how, where
}

// reuseRefusal returns the reply to a send that reuses a number.
func reuseRefusal(b *Send) Refused {
	return Refused{Why: fmt.Sprintf("producer %.40q has already used a number from %d to %d for another send; a retry "+
		"must have the same key and values", b.Producer, b.Number, b.Number+uint64(len(b.Values))-1)}
}

// packFingerprints encodes the fingerprints of producers whose runs have been encoded.
func packFingerprints(p *pack.Pack, producers ...*producer) {
	for _, of := range producers {
		for i := range of.Runs {
			p.Text(&of.Runs[i].Fingerprints)
		}
	}
}

// restoreFingerprints computes the fingerprints that the snapshot of an earlier release lacks, as far as the group
// retains the records.
func (m *machine) restoreFingerprints() {
	for _, s := range m.list {
		for _, p := range slices.Concat(s.base.list(), s.producers.list()) {
			for _, r := range p.Runs {
				in, last := m.shards[r.Shard], r.Seq+r.Count-1
				if in != nil && in.First <= last && last <= in.end() {
					p.addFingerprints(in, in.index(max(r.Seq, in.First)), in.index(last+1))
				}
			}
		}
	}
}
