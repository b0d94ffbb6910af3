package grading

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/grade"
)

// sample is a grade with all that one can have: partial points, an example, a task that is hidden and one that is not judged.
func sample() *grade.Grade {
	example := &grade.Example{Words: []string{"5 nodes, 2 clients", "<b>it</b> broke"}, Picture: `<svg xmlns="http://www.w3.org/2000/svg"/>`, Plan: "format: 1\n"}
	return &grade.Grade{
		Format: 1, Assignment: "broadcast", Title: "Gossip", Student: "Ada <script>", Points: 7.5, Most: 30,
		Tasks: []grade.Result{
			{Name: "calm", Points: 5, Most: 10, Done: true, Visibility: "visible", Earned: []grade.Earned{
				{ID: "B1", Name: "kept", Points: 5, Most: 5, Verdict: history.Pass, Why: "it held in all 8 runs"},
				{ID: "B2", Name: "everywhere", Most: 5, Verdict: history.Fail, Why: "it broke", Repeat: "lab run broadcast", Example: example},
			}},
			{Name: "cut", Points: 2.5, Most: 10, Done: true, Visibility: "after_due_date", Earned: []grade.Earned{
				{ID: "B1", Name: "kept", Points: 2.5, Most: 10, Verdict: history.Undetermined, Why: "it held in 2 of 8 runs"},
			}},
			{Name: "late", Most: 10, Visibility: "visible", Earned: []grade.Earned{{ID: "B1", Name: "kept", Most: 10}}},
		},
	}
}

func holds(t *testing.T, object map[string]any, where string, required []string, may map[string]func(any) bool) {
	t.Helper()
	for _, name := range required {
		if _, there := object[name]; !there {
			t.Errorf("%s has no %s", where, name)
		}
	}
	for name, value := range object {
		if fits, known := may[name]; !known || !fits(value) {
			t.Errorf("%s: %s is %v, which the published format does not have", where, name, value)
		}
	}
}

func isText(v any) bool   { _, ok := v.(string); return ok }
func isNumber(v any) bool { _, ok := v.(float64); return ok }
func isWhole(v any) bool  { n, ok := v.(float64); return ok && n >= 0 && n == float64(int(n)) }
func isList(v any) bool   { _, ok := v.([]any); return ok }
func oneOf(words ...string) func(any) bool {
	return func(v any) bool { s, ok := v.(string); return ok && slices.Contains(words, s) }
}
func like(pattern string) func(any) bool {
	return func(v any) bool { s, ok := v.(string); return ok && regexp.MustCompile(pattern).MatchString(s) }
}

func printed(t *testing.T, format string, g *grade.Grade) []byte {
	t.Helper()
	for _, f := range formats {
		if f.name == format {
			var b bytes.Buffer
			if err := f.write(&b, terminal.Screen{Width: 80}, g); err != nil {
				t.Fatal(err)
			}
			return b.Bytes()
		}
	}
	t.Fatalf("no format %s", format)
	return nil
}

// The fields, types and words are those of "Autograder Specifications" in Gradescope's documentation.
func TestGradescopeReadsResults(t *testing.T) {
	var doc map[string]any
	if err := json.Unmarshal(printed(t, "gradescope", sample()), &doc); err != nil {
		t.Fatal(err)
	}
	formats, visibilities := oneOf("text", "html", "simple_format", "md", "ansi"), oneOf("hidden", "after_due_date", "after_published", "visible")
	holds(t, doc, "results.json", []string{"tests"}, map[string]func(any) bool{
		"score": isNumber, "execution_time": isNumber, "output": isText, "output_format": formats, "test_output_format": formats, "test_name_format": formats,
		"visibility": visibilities, "stdout_visibility": visibilities, "extra_data": func(any) bool { return true }, "tests": isList,
	}) // and no "leaderboard"
	var scores, most float64
	var seen []string
	for i, x := range doc["tests"].([]any) {
		x := x.(map[string]any)
		holds(t, x, fmt.Sprintf("test %d", i+1), []string{"score"}, map[string]func(any) bool{
			"score": isNumber, "max_score": isNumber, "status": oneOf("passed", "failed"), "name": isText, "name_format": formats, "number": isText,
			"output": isText, "output_format": formats, "tags": isList, "visibility": visibilities, "extra_data": func(any) bool { return true },
		})
		scores, most = scores+x["score"].(float64), most+x["max_score"].(float64)
		seen = append(seen, x["visibility"].(string))
		if x["output_format"] == "html" && (strings.Contains(x["output"].(string), "<b>") || !strings.Contains(x["output"].(string), "data:image/svg+xml;base64,")) {
			t.Errorf("what a student wrote is no longer text, or there is no picture: %s", x["output"])
		}
	}
	if scores != 7.5 || most != 30 || !reflect.DeepEqual(seen, []string{"visible", "visible", "after_due_date", "visible"}) {
		t.Errorf("%v of %v points, seen %v", scores, most, seen)
	}
}

// The fields, types and patterns are those of schemas/result-v1.schema.json of Classroom 50, which has no others.
func TestClassroom50ReadsTheResult(t *testing.T) {
	if err := checkClassroom50(); err == nil || !strings.Contains(err.Error(), "CLASSROOM, ASSIGNMENT, SUBMISSION_TAG") {
		t.Errorf("outside of its runner: %v", err)
	}
	for name, value := range map[string]string{
		"CLASSROOM": "cs", "ASSIGNMENT": "gossip", "OWNER": "ada", "SUBMISSION_TAG": "submit/2026-06-01T14-32-05Z-a1b2c3d",
		"COMMIT_URL": "https://localhost/commit/1", "RELEASE_URL": "https://localhost/release/1",
	} {
		t.Setenv(name, value)
	}
	var doc map[string]any
	if err := json.Unmarshal(printed(t, "classroom50", sample()), &doc); err != nil {
		t.Fatal(err)
	}
	instant := like(`^\d{4}-\d{2}-\d{2}T([01]\d|2[0-3]):[0-5]\d:[0-5]\dZ$`)
	required := []string{"schema", "classroom", "assignment", "assignment_type", "owner", "submission", "commit", "release", "review", "datetime", "score", "max-score", "tests"}
	holds(t, doc, "result.json", required, map[string]func(any) bool{
		"schema": oneOf("classroom50/result/v1"), "classroom": like("."), "assignment": like("."), "assignment_type": oneOf("individual", "group", "team"),
		"owner": like("."), "submission": like("^submit/"), "commit": like("."), "release": like("."), "review": like("."), "datetime": instant, "graded_at": instant,
		"score": isWhole, "max-score": isWhole, "tests": isList,
	})
	var score, most float64
	for i, x := range doc["tests"].([]any) {
		x := x.(map[string]any)
		holds(t, x, fmt.Sprintf("test %d", i+1), []string{"test-name", "passed", "score", "max-score"}, map[string]func(any) bool{
			"test-name": like("."), "passed": func(v any) bool { _, ok := v.(bool); return ok }, "score": isWhole, "max-score": isWhole, "output": isText,
		})
		if score, most = score+x["score"].(float64), most+x["max-score"].(float64); x["score"].(float64) > x["max-score"].(float64) {
			t.Errorf("test %d has more than all points", i+1)
		}
	}
	if doc["score"] != score || doc["max-score"] != most || score != 7 || most != 30 {
		t.Errorf("%v of %v points, and tests come to %v of %v", doc["score"], doc["max-score"], score, most)
	}
}

func TestStudentTextIsEscaped(t *testing.T) {
	page := string(printed(t, "html", sample()))
	if strings.Contains(page, "<script>") || strings.Contains(page, "<b>it</b>") || !strings.Contains(page, "Ada &lt;script&gt;") {
		t.Errorf("%s", page)
	}
	var suite junit.Suite
	if err := xml.Unmarshal(printed(t, "junit", sample()), &suite); err != nil || suite.Tests != 4 || suite.Failures != 2 {
		t.Errorf("%+v: %v", suite, err)
	}
	if got := escapeCells([]string{"=1+1", "-2", "Ada", ""}); !reflect.DeepEqual(got, []string{"'=1+1", "'-2", "Ada", ""}) {
		t.Errorf("%q", got)
	}
	taken := map[string]bool{}
	for _, tc := range [][2]string{{"../../etc/passwd", "-..-etc-passwd"}, {"Ada", "Ada"}, {"ADA", "ADA-2"}, {"...", "-"}, {"Zoë Müller", "Zoë Müller"}, {"Zoe\u0308 Müller", "Zoe\u0308 Müller-2"}} {
		if got := fileName(tc[0], taken); got != tc[1] || !filepath.IsLocal(got) {
			t.Errorf("%q is %q", tc[0], got)
		}
	}
}

func TestAGradeThatCannotBeWrittenLeavesNoFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "results.json")
	o, err := Open([]string{"gradescope=" + path, "json=" + t.TempDir()}, io.Discard, terminal.Screen{}, false)
	if err != nil {
		t.Fatal(err)
	}
	if err := o.Write(sample()); err == nil {
		t.Error("a folder was replaced")
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("a grade is left that nobody gave")
	}
	for _, tc := range [][2]string{{"gradscope=x", `did you mean gradescope?`}, {"json=", "the file name is missing"}, {"json=/nowhere/x", "there is no folder /nowhere"}} {
		if _, err := Open([]string{tc[0]}, io.Discard, terminal.Screen{}, false); err == nil || !strings.Contains(err.Error(), tc[1]) {
			t.Errorf("%s: %v", tc[0], err)
		}
	}
}

// hostile is text that would control a terminal, a workflow or a page. The repeated command lands at the start of a
// line wherever the text is wrapped.
var hostile = "<img src=x>]]>\x1b[32mpass\x1b]0;title\a\r\n::error::forged\n```\n##[error]forged \x00\u009b\u202e\r" +
	strings.Repeat(" ::error::forged", 8)

var active = regexp.MustCompile(`[\x00-\x08\x0b-\x1f\x7f-\x9f\x{202e}]|##\[|(?m:^\s*::error::)`)

func TestSubmissionTextIsEscapedInEveryFormat(t *testing.T) {
	g := sample()
	g.Student, g.Note, g.Tasks[0].Earned[1].Why = hostile, hostile+"\xff", hostile
	for _, f := range formats {
		var out bytes.Buffer
		path := t.TempDir() + "/file"
		o := Writer{out: &out, sinks: []sink{{format: f, path: path}}}
		if err := o.Write(g); err != nil {
			t.Fatal(err)
		}
		text, _ := os.ReadFile(path)
		if !bytes.Contains(text, []byte("forged")) || active.Match(text) || !utf8.Valid(text) {
			t.Errorf("%s omits the text, or does not escape it: %q", f.name, text)
		}
		var back struct{ Student, Output string }
		if json.Unmarshal(text, &back); f.name == "json" && back.Student != hostile {
			t.Errorf("JSON changed the name to %q", back.Student)
		}
		if f.name == "gradescope" && strings.ContainsAny(back.Output, "\x00\x1b\u202e") {
			t.Errorf("Gradescope would show %q", back.Output)
		}
	}
}

func TestFormatsGiveTheExplainCommandAndTheResemblance(t *testing.T) {
	g := sample()
	g.Resembles, g.Tasks[0].Earned[1].Explain = "90% of store.go", "lab explain --check B2"
	for _, format := range []string{"text", "json", "html", "gradescope", "classroom50"} {
		text := string(printed(t, format, g))
		if !strings.Contains(text, g.Resembles) || !strings.Contains(text, "lab explain --check B2") {
			t.Errorf("%s:\n%s", format, text)
		}
	}
}

func TestTextGivesASharedReasonOnce(t *testing.T) {
	g := sample()
	twin := g.Tasks[1].Earned[0]
	twin.ID = "B7"
	g.Tasks[1].Earned = append(g.Tasks[1].Earned, twin)
	if text := string(printed(t, "text", g)); strings.Count(text, twin.Why) != 1 || !strings.Contains(text, "B7") {
		t.Error(text)
	}
}
