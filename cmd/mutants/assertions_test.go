package main

import (
	"bytes"
	"strings"
	"testing"
)

func TestWithoutAssertionsOnlyTheLabCatchesAMutant(t *testing.T) {
	for assertions, want := range map[bool]string{true: "panic: the sum is out of range", false: "\nsurvived: 1\n"} {
		var out bytes.Buffer
		m := tinyMeasure(t, &out)
		m.assertions, m.list = assertions, false
		m.at = []string{"cmd/mutants/testdata/tiny/tiny.go Sum: sum += n -> (dropped)"}
		if _, err := m.run(t.Context(), []subject{tiny}); err != nil {
			t.Fatal(err)
		}
		if said := out.String(); !strings.Contains(said, want) || !assertions && strings.Contains(said, "panic: ") {
			t.Errorf("assertions %v: want %q in\n%s", assertions, want, said)
		}
	}
}
