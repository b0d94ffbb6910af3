package pack

import (
	"bytes"
	"testing"
)

type pieces [][]byte

func (p *pieces) Write(data []byte) (int, error) {
	*p = append(*p, bytes.Clone(data))
	return len(data), nil
}

func TestStreamWritesSameBytesInPieces(t *testing.T) {
	numbers := make([]uint64, streamBytes/2)
	fill := func(p *Pack) { List(p, &numbers, func(n *uint64, p *Pack) { p.Sum(n) }) }
	var got pieces
	Stream(&got, fill)
	if len(got) < 4 || !bytes.Equal(bytes.Join(got, nil), Bytes(fill)) {
		t.Errorf("the %d pieces are too few, or differ from the whole", len(got))
	}
}
