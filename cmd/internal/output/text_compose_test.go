package output

import "testing"

func TestALongExceptionIsShortenedBetweenWords(t *testing.T) {
	const text = `OperationalError: connection to server at "primary", port 5432 failed: Connection refused`
	if got, want := elided(text, 60), "OperationalError: connection to ... Connection refused"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
