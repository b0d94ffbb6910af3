//go:build linux && (amd64 || arm64)

package compose

import (
	"slices"
	"testing"
	"time"
)

func TestOmittedNoticeIsReportedOnlyAfterAFailedStart(t *testing.T) {
	const neverStarts = "\n  b: {command: server, depends_on: {a: {condition: service_completed_successfully}}}"
	for others, want := range map[string][]string{"": nil, neverStarts: {"the simulator ignores cpus"}} {
		var notes []string
		text := "services:\n  a: {command: server, cpus: 1}" + others + "\n" + setClient
		s, err := Load(t.Context(), []string{withBinaries(t, map[string]string{"compose.yaml": text})}, Options{
			Simulated: true, OmitIgnored: true, Note: func(text string) { notes = append(notes, text) },
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Close() })
		if _, err := simulate(s, 1, time.Second, "none"); (err != nil) != (want != nil) || !slices.Equal(notes, want) {
			t.Errorf("the error is %v, and the notes are %q, for:\n%s", err, notes, text)
		}
	}
}
