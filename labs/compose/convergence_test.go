//go:build linux && (amd64 || arm64)

package compose

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestReplicasMustConvergeUnlessTheFileOptsOut(t *testing.T) {
	const file = `services:
  a: &node {x-lab-go: bin/server, command: "-peers a,b"}
  b: *node
  c: *node # no node sends it a value
x-lab:
  workload: set
  client: bin/client
  rate: 20
  recover_within: 3s
  options: {settle: 2s}
`
	for setting, want := range map[string]history.Verdict{"": history.Fail, "  every_node: false": history.Pass} {
		s, _ := loadSimulated(t, file+setting, nil)
		run := mustSimulate(t, s, 2*time.Second, "none")
		saved, err := restore(run.Description)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if run.Verdict != want {
				t.Errorf("with %q, the verdict is %s:\n%s", setting, run.Verdict, rowsOf(run))
			}
			run.Judge(saved)
		}
		if want == history.Fail {
			expectText(t, rowsOf(run), "replicas-agree fail", "on c lacked")
		}
	}
}
