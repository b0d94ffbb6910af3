package host

import (
	"context"
	"io"
	"testing"
)

func TestStalledReaderIsAbandoned(t *testing.T) {
	_, out := io.Pipe()
	w := newWriter(out)
	line := make([]byte, 1<<20)
	for range unreadMax >> 19 {
		if !w.Write(line) {
			w.close(context.Background())
			return
		}
	}
	t.Error("it takes more than it may")
}
