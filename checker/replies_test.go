package checker_test

import (
	"fmt"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

// A reply must be to the steps that were asked for; what it says beyond that is judged, and nothing else passes.
func TestTransactionReplyMustMatchRequestedSteps(t *testing.T) {
	const write = `{:process 0, :type :invoke, :f :txn, :value [[%[1]s :cup 1]]} {:process 0, :type :ok, :f :txn, :value [[%[1]s :cup 1]]}`
	for _, c := range []struct {
		model, asked, answered string
		want                   history.Verdict
	}{
		{"list-append", "[[:r :cup nil]]", "[[:r :cup [1]]]", history.Pass},
		{"list-append", "[[:r :cup nil]]", "[[:append :cup [1 7]]]", history.Fail},
		{"list-append", "[[:r :cup nil]]", "[]", history.Fail},
		{"list-append", "[[:r :cup nil]]", "nil", history.Fail},
		{"list-append", "[[:r :cup nil]]", "[[:r :pot [1]]]", history.Fail},
		{"list-append", "[[:r :cup nil]]", "[[:r :cup [1]] [:r :cup [1]]]", history.Fail},
		{"list-append", "[[:r :cup nil] [:append :cup 2]]", "[[:r :cup [1]]]", history.Fail},
		{"list-append", "[[:r :cup nil] [:append :cup 2]]", "[[:r :cup [1]] [:append :cup 3]]", history.Fail},
		{"list-append", "[[:r :cup nil] [:append :cup 2]]", "[[:r :cup [1]] [:append :cup 2]]", history.Pass},
		{"rw-register", "[[:r :cup nil]]", "[[:r :cup 1]]", history.Pass},
		{"rw-register", "[[:r :cup nil]]", "[[:w :cup 1]]", history.Fail},
		{"rw-register", "[[:r :cup nil] [:w :cup 2]]", "[[:w :cup 2] [:r :cup 1]]", history.Fail},
	} {
		f := map[string]string{"list-append": ":append", "rw-register": ":w"}[c.model]
		text := fmt.Sprintf(write+` {:process 1, :type :invoke, :f :txn, :value %s} {:process 1, :type :ok, :f :txn, :value %s}`, f, c.asked, c.answered)
		j, err := judge(t, c.model, text, checker.Question{})
		if err != nil || j.Verdict != c.want || c.want == history.Fail && !strings.Contains(j.Reason, "does not match its request") {
			t.Errorf("%s answered %s: %s, %v: %s", c.asked, c.answered, j.Verdict, err, j.Reason)
		}
	}
}
