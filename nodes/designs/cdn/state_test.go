package cdn

import (
	"bytes"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
)

type noEvents struct{ nodes.Env }

func (noEvents) Emit(any) {}

// A replica that replays an old log must agree with a replica that loads an old snapshot.
func TestOldEntriesStoreNoDigest(t *testing.T) {
	s := newState("")
	s.Do(noEvents{}, Publish{ID: "a", Name: "x", Size: 1})
	s.Do(noEvents{}, Purge{ID: "b", Name: "x"})
	if data, err := cbor.Marshal(s); err != nil || bytes.Contains(data, []byte("Digest")) {
		t.Errorf("got the encoded state %q and error %v, want no Digest field and no error", data, err)
	}
}
