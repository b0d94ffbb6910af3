//go:build unix

package rollout_test

import (
	"io"
	"testing"

	"faultlab/labs"
	"faultlab/labs/tools/report"
)

// BenchmarkRun measures all the work of "lab run rollout --nemesis partition": the default run, its checks, its report
// and its run folder.
func BenchmarkRun(b *testing.B) {
	trial.Cost(b, labs.Options{Seed: 1, Nemesis: []string{"partition"}}, func(w io.Writer, run *labs.Run) error {
		return report.Write(w, run, report.Options{Files: labs.Files()})
	})
}
