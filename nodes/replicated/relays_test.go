package replicated

import "testing"

func TestRelaysAreRememberedForOneFullGeneration(t *testing.T) {
	var seen relaysSeen
	attempt := func(key uint64) Asker { return Asker{from: "a1", number: 64 * key} }
	for key := range uint64(2 * relayKeysMax) {
		seen.add(attempt(key))
	}
	if seen.add(attempt(0)) {
		t.Error("an attempt of the previous generation counts as new")
	}
	seen.add(attempt(2 * relayKeysMax))
	if !seen.add(attempt(0)) {
		t.Error("an attempt is remembered beyond two generations")
	}
}
