package plural

import "testing"

func TestCountInflectsTheNoun(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{Count(0, "run"), "0 runs"}, {Count(1, "write"), "1 write"}, {Count(0, "retry"), "0 retries"},
		{Count(2, "key"), "2 keys"}, {Count(2, "batch"), "2 batches"}, {Count(2, "epoch"), "2 epochs"},
		{Count(2, "loss"), "2 losses"}, {Count(2, "log index"), "2 log indices"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}
