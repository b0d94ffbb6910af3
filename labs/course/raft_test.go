package course_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/internal/rotation"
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
