package edge

import (
	"bytes"
	"testing"

	"github.com/fxamacker/cbor/v2"
)

// A replica that replays an old log must agree with a replica that loads an old snapshot.
func TestOldEntriesStoreNoDigest(t *testing.T) {
	s := newCore("")
	s.Do(nil, Deploy{ID: "a"})
	s.Do(nil, releaseEntry{Deploy: &Deploy{ID: "a"}}) // a retry
	if answer := s.Do(nil, Write{Puts: []KVPut{{}}}); answer != (Put{1}) {
		t.Errorf("Write without a digest: got the reply %#v, want Put with index 1", answer)
	}
	if data, err := cbor.Marshal(s); err != nil || bytes.Contains(data, []byte("Digest")) {
		t.Errorf("got the encoded state %q and error %v, want no Digest field and no error", data, err)
	}
}
