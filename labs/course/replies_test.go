package course_test

import (
	"os"
	"path"
	"testing"
	"time"

	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/labstest"
)

func TestProjectsCheckTheirReplies(t *testing.T) {
	if os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test")
	}
	forPeople := map[string]string{"multi-master": "txn_aborted.reason", "queue": "refused.why"}
	for turn, s := range projectStages(t, "") {
		t.Run(path.Join(s.design, s.number()), func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, singleRunPeriod)
			t.Parallel()
			unchecked := map[string]string{"layout layout_ok": "the reply has no fields, and a node must send it to start"}
			if field := forPeople[s.design]; field != "" {
				unchecked[field] = "it is free text for people"
			}
			p := goProgram(t, s.solution("go"))
			faulty := labs.Options{Seed: 1, Time: 10 * time.Second, Program: p.Command, On: p.On}
			calm := faulty
			calm.Nemesis = []string{"none"}
			trial := labstest.Trial{Lab: s.grader(t, "go").Lab, Start: p.Start(t.Context(), faulty)}
			trial.Replies(t, unchecked, calm, faulty)
		})
	}
}
