package main

import "slices"

// A Send is a request to append a record.
type Send struct {
	Shard    string `json:"shard"`
	Producer string `json:"producer"`
	Number   int    `json:"number"`
	Value    string `json:"value"`
}

// A Read is a request for records.
type Read struct {
	Shard string `json:"shard"`
	After int    `json:"after"`
	Max   int    `json:"max"`
}

// A Record is an entry of a shard.
type Record struct {
	Seq      int    `json:"seq"`
	Producer string `json:"producer"`
	Number   int    `json:"number"`
	Value    string `json:"value"`
}

type recordID struct {
	producer string
	number   int
}

// A Shard is one FIFO log. Its two maps are derived from its records.
type Shard struct {
	records []Record
	seqs    map[recordID]int
	highest map[string]int // the highest number of each producer
}

// Shards holds the shards by name.
type Shards map[string]*Shard

// Get returns a shard, which starts empty.
func (all Shards) Get(name string) *Shard {
	if all[name] == nil {
		all[name] = &Shard{seqs: map[recordID]int{}, highest: map[string]int{}}
	}
	return all[name]
}

// End returns the position of the last record.
func (s *Shard) End() int { return len(s.records) }

// Add appends a record whose Seq is End()+1.
func (s *Shard) Add(r Record) {
	s.records = append(s.records, r)
	s.seqs[recordID{r.Producer, r.Number}] = r.Seq
	s.highest[r.Producer] = r.Number
}

// Send executes a send and returns the reply.
func (s *Shard) Send(r Send) Body {
	if seq, stored := s.seqs[recordID{r.Producer, r.Number}]; stored {
		return Body{"type": "send_ok", "seq": seq}
	}
	if r.Number < s.highest[r.Producer] {
		return refused("the shard has a higher number of this producer")
	}
	s.Add(Record{s.End() + 1, r.Producer, r.Number, r.Value})
	return Body{"type": "send_ok", "seq": s.End()}
}

// After returns a copy of at most limit records that follow a position.
func (s *Shard) After(after, limit int) []Record {
	return slices.Clone(s.records[min(after, s.End()):min(after+limit, s.End())])
}

// Read executes a read and returns the reply.
func (s *Shard) Read(r Read) Body {
	return Body{"type": "records", "records": s.After(r.After, r.Max), "end": s.End()}
}

func refused(why string) Body { return Body{"type": "refused", "why": why} }
