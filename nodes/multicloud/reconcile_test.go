package multicloud

import (
	"testing"
	"time"
)

func TestTokenExpiresWhileTheLogCountsNoSeconds(t *testing.T) {
	first := time.Unix(1000, 0)
	s := &state{Resources: []Resource{{Number: 1, Made: []Made{{Generation: 1}}}}}
	s.Do(nil, Try{Key: Key{1, 1}, Clock: first.Unix()})
	for after, want := range map[time.Duration]bool{time.Second: true, tokenFor: false} {
		if got := s.made(Key{1, 1}).hasToken(s.Seconds, first.Add(after)); got != want {
			t.Errorf("after %s: got %v, want %v", after, got, want)
		}
	}
}
