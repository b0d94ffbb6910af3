package cli

import (
	"strings"
	"testing"
)

func TestFailFastEndsSingleLongRun(t *testing.T) {
	t.Chdir(t.TempDir())
	status, out, _ := lab(t, strings.Fields("run register --nemesis none --bug panic-at-1000 --time 1h --fail-fast")...)
	out = strings.Join(strings.Fields(out), " ")
	for _, want := range []string{"of 1h0m0s, because --fail-fast found a broken node", "./lab run register --fail-fast"} {
		if status != Failed || !strings.Contains(out, want) {
			t.Errorf("status %d, and the output lacks %q:\n%s", status, want, out)
		}
	}
	if status, out, _ := lab(t, "replay", "--exact"); status != Failed || !strings.Contains(out, "the same bytes") {
		t.Errorf("the replay has status %d:\n%s", status, out)
	}
}
