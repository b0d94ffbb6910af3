package gosim

import (
	"bytes"
	"testing"
)

func TestOverlappingPartsHoldTextThatCrossesABoundary(t *testing.T) {
	text := []byte("boundary")
	for _, boundary := range []int{scanStep, 2 * scanStep} {
		for at := boundary - len(text); at <= boundary+2*len(text); at++ {
			data := append(make([]byte, at), text...)
			found := false
			for part := range overlappingParts(bytes.NewReader(data), len(text)) {
				found = found || bytes.Contains(part, text)
			}
			if !found {
				t.Errorf("no part has the text at offset %d", at)
			}
		}
	}
}
