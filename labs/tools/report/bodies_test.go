package report

import "testing"

func TestParseStopsAtInvalidJSON(t *testing.T) {
	for text, want := range map[string]int{
		`[1`: 1, `[1,`: 1, `[1,]`: 1, `[1, x]`: 1, `{"a":1`: 1, `{"a":x}`: 0, `{"a"`: 0, `{1}`: 0, `[[1, {"a": [`: 1, `[1, "", {}]`: 3,
	} {
		if got := len(parse(text).parts); got != want {
			t.Errorf("%s has %d parts, want %d", text, got, want)
		}
	}
}
