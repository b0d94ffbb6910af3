package replicated

import "testing"

func TestRelayIsRememberedUntilTheSetHasFilledTwice(t *testing.T) {
	for later, want := range map[uint64]bool{2*relayKeysMax - 1: true, 2 * relayKeysMax: false} {
		var seen relaysSeen
		for key := range 1 + later {
			seen.add(Asker{from: "a1", number: 64 * key})
		}
		if remembered := !seen.add(Asker{from: "a1"}); remembered != want {
			t.Errorf("after %d other keys, remembered: %t, want %t", later, remembered, want)
		}
	}
}
