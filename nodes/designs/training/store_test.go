package training

import (
	"testing"

	"faultlab/nodes"
)

// A storedLog is a Log that can only be read.
type storedLog struct {
	nodes.Log
	snapshot []byte
	records  [][]byte
}

func (l storedLog) Read() ([]byte, uint64, [][]byte, error) { return l.snapshot, 2, l.records, nil }

func TestStoreRecoversChunkThatReplacedOneInItsSnapshot(t *testing.T) {
	chunk := func(data string) []byte { return marshal(record{Chunk: &Chunk{"j1", 10, 0, []byte(data)}}) }
	s := &store{log: storedLog{snapshot: chunk("old"), records: [][]byte{chunk("newer"), chunk("newest")}}}
	if err := s.read(); err != nil {
		t.Fatal(err)
	}
	if got := string(s.find("j1", 10, 0).Data); got != "newest" || len(s.chunks) != 1 {
		t.Errorf("got the %s chunk among %d, want only the newest", got, len(s.chunks))
	}
}
