package proofs

import (
	"fmt"
	"testing"
)

func TestCacheHoldsOnlySignedMessages(t *testing.T) {
	p := New()
	p.Note([]byte("key"), "token")
	for _, c := range []struct {
		key, token string
		has        bool
	}{{"key", "token", true}, {"other", "token", false}, {"key", "tokens", false}, {"", "", false}} {
		if p.Has([]byte(c.key), c.token) != c.has {
			t.Errorf("Has(%q, %q) = %v, want the opposite", c.key, c.token, !c.has)
		}
	}
	for i := range 2 * len(p.last) { // overfill the cache, so that new entries evict old ones
		p.Note([]byte("key"), fmt.Sprint(i))
		if !p.Has([]byte("key"), fmt.Sprint(i)) {
			t.Fatalf("token %d is not in the cache right after Note", i)
		}
	}
}
