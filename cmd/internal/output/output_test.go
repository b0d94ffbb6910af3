package output

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

func TestUnknownResultStaysWarningBesideFailedGuarantee(t *testing.T) {
	run := &labs.Run{Lab: "x", Verdict: history.Fail, Whole: history.Undetermined, Reason: "kill never took effect", Judged: []labs.Judged{
		{ID: "X1", Verdict: history.Fail, Reason: "lost"},
	}}
	set := &labs.Set{Lab: "x", Verdict: history.Fail, Runs: []labs.Line{{Seed: 1, Verdict: history.Fail, Whole: run.Whole, Reason: run.Reason}}}
	var junitOne, junits, github, githubs bytes.Buffer
	all := Set{Set: set, Command: func(uint64) string { return "" }}
	for _, err := range []error{
		junitRun(&junitOne, terminal.Screen{}, Run{Run: run}), junitSet(&junits, terminal.Screen{}, all),
		githubRun(&github, terminal.Screen{}, Run{Run: run}), githubSet(&githubs, terminal.Screen{}, all),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct{ text, want string }{
		{junitOne.String(), `failures="1" errors="1"`}, {junits.String(), `failures="0" errors="1"`},
		{github.String(), "::warning title=x seed 0::kill never"}, {githubs.String(), "::warning title=x seed 1::kill never"},
	} {
		if !strings.Contains(test.text, test.want) {
			t.Errorf("there is no %s in\n%s", test.want, test.text)
		}
	}
}

func TestAFileAppearsOnlyIfItsResultIsPrinted(t *testing.T) {
	t.Chdir(t.TempDir())
	for printed := range 2 {
		o := Writer{Formats: []string{"json", "junit=lab.xml"}}
		var stdout bytes.Buffer
		if err := o.Open(escape.NewWriter(&stdout), terminal.Screen{Width: 80}); err != nil {
			t.Fatal(err)
		}
		o.Say("this line would corrupt the JSON")
		if printed == 1 {
			err := o.PrintRegressions([]regression.Result{{File: "x.yaml"}}, history.Pass, time.Second)
			if err != nil || !json.Valid(stdout.Bytes()) {
				t.Errorf("error %v, output:\n%s", err, &stdout)
			}
		}
		o.Discard()
		if files, _ := os.ReadDir("."); len(files) != printed {
			t.Errorf("got the files %v, want %d", files, printed)
		}
	}
}

func TestARejectedFormatLeavesNoTemporaryFile(t *testing.T) {
	t.Chdir(t.TempDir())
	o := Writer{Formats: []string{"json=lab.json", "bogus"}}
	err := o.Open(new(bytes.Buffer), terminal.Screen{})
	if files, _ := os.ReadDir("."); err == nil || len(files) > 0 {
		t.Errorf("got the error %v and the files %v; want an error and no file", err, files)
	}
}
