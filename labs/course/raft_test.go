package course_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/course"
)

// wantFullPointsWith grades the Go solution of a stage with another consensus file, in the rotation of that turn.
func wantFullPointsWith(t *testing.T, s projectStage, consensus []byte, turn int) {
	t.Run(s.design+"/"+s.number(), func(t *testing.T) {
		if os.Getenv("LAB_PROJECTS") == "" {
			t.Skip("make test-projects runs this test")
		}
		rotation.SkipUnlessDue(t, turn, rotation.Cycle)
		t.Parallel()
		if err := os.WriteFile(filepath.Join(s.solution("go"), "consensus.go"), consensus, 0o666); err != nil {
			t.Fatal(err)
		}
		wantFullPoints(t, s.grader(t, "go"), goProgram(t, s.solution("go")))
	})
}

func TestProjectsAcceptTheSolutionOfTheRaftProject(t *testing.T) {
	raft := courseFiles()["solutions/raft/go/4-snapshots/consensus.go"]
	for i, s := range projectStages(t, course.ConsensusNone) {
		if s.number() == "5" {
			wantFullPointsWith(t, s, raft, i)
		}
	}
}

// Unlike the reference solution, the library has pre-vote and check-quorum, and its followers commit before the leader.
func TestProjectsAcceptTheLibraryAsAStudentsRaft(t *testing.T) {
	raft := strings.Replace(string(courseFiles()["go/queue/2-replicated/consensus.go"]), "save() {", `save() {
		defer n.c.Report(RaftState{n.term, n.vote, n.leader, n.last(), n.log[n.last()].Term,
			n.settled, n.log[n.settled].Term})`, 1)
	raft = strings.NewReplacer(
		"type raftNode struct {", "type raftNode struct {\nsettled int // commit, once commitTo has returned",
		"commitTo(index int) {", "commitTo(index int) {\ndefer func() { n.settled = n.commit }()",
	).Replace(raft)
	for i, s := range projectStages(t, course.ConsensusNone) {
		if s.design == "raft" && s.number() <= "3" {
			wantFullPointsWith(t, s, []byte(raft), i)
		}
	}
}

func TestFalseReportsOfSnapshotsAreRefutedAlsoInASavedRun(t *testing.T) {
	stages := projectStages(t, course.ConsensusNone)
	s := stages[slices.IndexFunc(stages, func(s projectStage) bool { return s.name == "4-snapshots" })]
	lab := s.grader(t, "go").Lab
	p := goProgram(t, filepath.Join(s.root, "solutions", "raft", "wrong", "4-false-reports"))
	o := labs.Options{
		Seed: 1, Time: 2 * time.Second, Calm: 6 * time.Second, Nemesis: []string{"none"}, Rate: 20, Program: p.Command, On: p.On,
	}
	o.Start = p.Start(t.Context(), o)
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	saved, _, _, err := labs.Load(dir, []labs.Lab{lab})
	if err != nil {
		t.Fatal(err)
	}
	differs := map[string]history.Verdict{"B1": history.Fail, "F2": history.NotJudged, "A1": history.NotJudged}
	for i, j := range run.Judged {
		want, listed := differs[j.ID]
		if !listed {
			want = history.Pass
		}
		if again := saved.Judged[i]; j.Verdict != want || again.Verdict != want || again.Reason != j.Reason {
			t.Errorf("%s is %v (%s), and %v when saved (%s); want %v", j.ID, j.Verdict, j.Reason, again.Verdict, again.Reason, want)
		}
	}
}
