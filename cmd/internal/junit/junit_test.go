package junit

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestEachVerdictHasItsElementAndItsShareOfTheTime(t *testing.T) {
	var s Suite
	for _, v := range []history.Verdict{history.Pass, history.Fail, history.Undetermined, history.NotJudged} {
		s.Add("lab", "check", v, v.String(), "<\x00>")
	}
	s.SetDuration(2 * time.Second)
	var out strings.Builder
	if err := s.Write(&out); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`tests="4" failures="1" errors="1" skipped="1" time="2.000"`, `time="0.500"`,
		`<failure message="fail">fail`, `<error message="unknown">`, `<skipped `, `&lt;\x00&gt;`,
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s is missing in:\n%s", want, &out)
		}
	}
}
