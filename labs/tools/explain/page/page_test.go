package page

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/browsertest"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

const hostile = `</text></title></svg></pre></script><img src=x onerror="window.hit=1"><script>window.hit=1</script>]]>&` +
	"\x00\x1b\u202e\xff 漢字漢字漢字漢字"

func written(t *testing.T, x *explain.Explanation) string {
	t.Helper()
	var b strings.Builder
	if err := Write(&b, x, Options{Command: "lab run queue --bug " + bugName}); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestSameExplanationGivesSameBytes(t *testing.T) {
	first, second := lostWrite(""), lostWrite("")
	if written(t, first) != written(t, second) || !bytes.Equal(Picture(first), Picture(second)) {
		t.Error("two renderings differ")
	}
}

func TestFaultTableSaysWhereReplaysBranch(t *testing.T) {
	const remark = "until that fault starts"
	x := lostWrite("")
	if !strings.Contains(written(t, x), remark) {
		t.Error("the page lacks the remark")
	}
	for i := range x.Faults {
		x.Faults[i].Runs = 1
	}
	if strings.Contains(written(t, x), remark) {
		t.Error("the page has the remark, although no replay branched")
	}
}

func TestSequenceShowsOutcomeOfMessagesAndWrites(t *testing.T) {
	x := lostWrite("")
	s := newSequence(x.Story, x.Trace, false)
	if r := s.columns[0]; r.step != caption || r.label != "delay starts" || len(s.columns) != len(x.Story.Steps)+1 {
		t.Fatalf("only the fault without a step should get a caption; the columns are %+v", s.columns)
	}
	steps := s.columns[1:]
	if want := []arrow{{"n1", "n2", delayed, ms / 2}, {"n1", "c1", lost, 0}}; !slices.Equal(steps[2].arrows, want) {
		t.Errorf("arrows: got %v, want %v", steps[2].arrows, want)
	}
	got := []mark{steps[1].marks["n1"], steps[3].marks["n2"], steps[5].marks["n2"], steps[6].marks["n1"], steps[7].marks["n1"]}
	if want := []mark{writeMark, syncMark, faultMark, lossMark, eventMark}; !slices.Equal(got, want) {
		t.Errorf("marks: got %v, want %v", got, want)
	}
	isLeader := func(b trace.Band) bool { return b.Kind == trace.LeaderBand }
	if !slices.ContainsFunc(s.bands, isLeader) {
		t.Error("the leader of the story's group has no band")
	}
	x.Trace.Events[0].Group = "other"
	if bands := newSequence(x.Story, x.Trace, false).bands; bands[slices.IndexFunc(bands, isLeader)].Nodes[0] != "n2" {
		t.Error("the leader of another group has a band")
	}
}

// A trace of containers has operations and no messages.
func TestOperationsWithoutMessagesHaveArrows(t *testing.T) {
	client := trace.Lane("c1")
	tr := &trace.Trace{Events: []trace.Event{
		{ID: 1, Kind: trace.Invoke, Node: client},
		{ID: 2, Kind: trace.Return, Node: client, Peer: "n1", Ref: 1, Detail: string(history.OK)},
		{ID: 3, Kind: trace.Invoke, Node: client},
		{ID: 4, Kind: trace.Return, Node: client, Peer: "n2", Ref: 3, Detail: string(history.Unknown)},
	}}
	var story explain.Story
	for _, e := range tr.Events {
		story.Steps = append(story.Steps, explain.Step{Lanes: []string{client}, Events: []trace.ID{e.ID}})
	}
	want := [][]arrow{{{from: client, to: "n1"}}, {{from: "n1", to: client}}, {{from: client, to: "n2"}}, nil}
	for i, r := range newSequence(story, tr, false).columns {
		if !slices.Equal(r.arrows, want[i]) {
			t.Errorf("step %d: got %v, want %v", i+1, r.arrows, want[i])
		}
	}
}

func TestHeadlineOfRunThatDidNotFail(t *testing.T) {
	for replay, want := range map[history.Verdict]string{
		history.Pass: "No violation was found.", history.Undetermined: "the verdict is unknown", history.Fail: "its replay on this build fails",
	} {
		x := &explain.Explanation{Original: &labs.Run{Verdict: history.Undetermined}, Run: &labs.Run{Verdict: replay}}
		if got := Headline(x); !strings.Contains(got, want) {
			t.Errorf("the replay's verdict is %s: got %q", replay, got)
		}
	}
}

func TestFaultTextNamesATargetOnce(t *testing.T) {
	if got := laneNames([]string{"c1", trace.Lane("c1"), "a1"}); got != "nodes a1, c1 and client 1" {
		t.Errorf("the targets are %q", got)
	}
	for form, want := range map[string]string{"one": "kill:one on node n1", "n1": "kill:n1"} {
		if got := FaultText(history.Window{Kind: "kill", Form: form, Nodes: []string{"n1"}}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPageSaysThatNoFaultIsNeeded(t *testing.T) {
	x := lostWrite("")
	with := written(t, x)
	x.Faults = x.Faults[:1] // shrinking removed it
	if text := "No fault is needed"; strings.Contains(with, text) || !strings.Contains(written(t, x), text) {
		t.Error("only a run without faults should say so")
	}
}

func TestLongStoryIsReducedToKeyAndCitedSteps(t *testing.T) {
	x := lostWrite("")
	for range panelSteps {
		x.Story.Steps = append(x.Story.Steps, explain.Step{At: 5003 * ms, Kind: explain.NodeStep, Lanes: []string{"c1"}, Label: "timer"})
	}
	x.Story.Findings[0].Steps = []int{3}
	s := newSequence(x.Story, x.Trace, true)
	var steps []int
	for _, r := range s.columns {
		steps = append(steps, r.step)
	}
	if want := []int{caption, 0, 1, 3, 4, 5, 6, 9, 10}; !slices.Equal(steps, want) {
		t.Errorf("columns: got %v, want %v", steps, want)
	}
	if want := []string{trace.Lane("c1"), "n1", "n2", trace.Lane("c2")}; !slices.Equal(s.lanes, want) {
		t.Errorf("lanes: got %v, want %v", s.lanes, want)
	}
	if last := fmt.Sprintf(`href="#step-%d"`, len(x.Story.Steps)); !strings.Contains(written(t, x), last) {
		t.Error("the page has no picture with the last step")
	}
}

func TestCrashedNodeKeepsItsTraceback(t *testing.T) {
	x := lostWrite("")
	what := "exited; its last lines on standard error: Traceback: | KeyError: 7"
	x.Violation.ID, x.Run.Broken, x.Run.Reason = "", []*nodes.Broken{{Node: "n1", What: what}}, "n1 broke: "+what+", so the run ended"
	if page := written(t, x); !strings.Contains(page, "Traceback:\nKeyError: 7</pre>") || !strings.Contains(page, "are below, so the run ended.") {
		t.Error("the traceback should follow the reason, line by line")
	}
	x.Run.Broken[0].What += "."
	x.Run.Reason = "n1 broke: " + x.Run.Broken[0].What
	if !strings.Contains(written(t, x), "on standard error:</p>") {
		t.Error("a reason that ends with the output should end with a colon")
	}
}

func TestQuotedLinesStayApartAndEscaped(t *testing.T) {
	x := lostWrite("")
	if strings.Contains(written(t, x), "<samp") {
		t.Error("a story of single lines has a quotation")
	}
	const text = "n1 logs:\n  Traceback\n    <f>()\n"
	x.Story.Findings[0].Text, x.Story.Steps[0].Text = text, text
	if n := strings.Count(written(t, x), "<span>  Traceback\n</span><span>    &lt;f&gt;()\n</span></samp>"); n != 2 {
		t.Errorf("the page quotes the traceback %d times, want 2", n)
	}
}

func TestPictureIsWellFormedWithHostileText(t *testing.T) {
	d := xml.NewDecoder(bytes.NewReader(Picture(lostWrite(hostile))))
	for {
		token, err := d.Token()
		if err == io.EOF {
			return
		} else if err != nil {
			t.Fatal(err)
		}
		if e, ok := token.(xml.StartElement); ok && !slices.Contains(strings.Fields("svg style g a title rect path text"), e.Name.Local) {
			t.Errorf("the picture has the element %s", e.Name.Local)
		}
	}
}

// An interrupted explanation may lack any part.
func TestPartialExplanations(t *testing.T) {
	x := lostWrite("")
	x.Trace, x.Story.Lanes, x.Certainty.Points = nil, nil, x.Certainty.Points[:1]
	if page := written(t, x); !strings.Contains(page, `id="picture"`) || strings.Contains(page, "data-step") {
		t.Error("without a trace, the page should have the picture and no link to the diagram")
	}
	x = lostWrite("")
	x = &explain.Explanation{Original: x.Run, Run: x.Run, Trace: x.Trace}
	x.Run.Verdict = history.Pass
	page := written(t, x)
	if Picture(x) != nil || !strings.Contains(page, `id="diagram"`) || strings.Contains(page, `id="violation"`) {
		t.Error("a run that passed should get only the diagram")
	}
}

// overprinted is JavaScript for the texts of each picture that overlap another text or leave the page's pictures.
const overprinted = `[...document.querySelectorAll("svg.seq, svg.x-plot")].flatMap(svg => {
	const frame = (svg.matches(".seq") ? svg : document.body).getBoundingClientRect();
	const texts = [...svg.querySelectorAll("text")].map(e => [e.textContent, e.getBoundingClientRect()]);
	return texts.filter(([, a], i) => a.left < frame.left - 1 || a.right > frame.right + 1 || texts.slice(0, i).some(([, b]) =>
		a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1)).map(([text]) => text);
})`

func TestPageInBrowser(t *testing.T) {
	browser := browsertest.Start(t)
	for _, c := range []struct {
		width   int
		scripts bool
		suffix  string
	}{{1280, true, ""}, {390, false, ""}, {1280, false, hostile}, {390, true, hostile}} {
		t.Run(fmt.Sprintf("width %d, scripts %t", c.width, c.scripts), func(t *testing.T) {
			b := browser.For(t)
			b.Viewport(c.width, 800)
			b.Scripts(c.scripts)
			b.OpenHTML(written(t, lostWrite(c.suffix)))
			want := func(what, expression string) {
				t.Helper()
				if !b.True(expression) {
					t.Errorf("not true: %s", what)
				}
			}
			var texts []string
			if b.Eval(overprinted, &texts); len(texts) > 0 {
				t.Errorf("overprinted or cut off: %q", texts)
			}
			want("the page does not scroll sideways", fmt.Sprint("document.documentElement.scrollWidth <= ", c.width))
			want("both sides of the contrast are shown", `/With the bug.*write entry 57.*Without the bug.*does nothing/s.test(
				document.querySelector("#contrast").innerText)`)
			want("text stays text", `!window.hit && !document.querySelector("img")`)
			want("labels have no replacement character", `!document.querySelector(".seq")?.textContent.includes("\ufffd")`)
			picture := ".seq"
			if c.scripts {
				b.Until(`document.querySelector("#diagram[data-ready]")`)
				picture = ".d-canvas"
			}
			want("the diagram is the first picture", `[...document.querySelectorAll("svg, .d-canvas")].find(e =>
				e.checkVisibility()).matches("#space-time `+picture+`")`)
			want("the diagram starts on the first screen", `document.querySelector("`+picture+`").getBoundingClientRect().top < 700`)
			if !b.OnFirstScreen("#cause") || c.width > 1000 && !b.OnFirstScreen(picture) {
				t.Error("the first finding, or the diagram on a wide page, is not wholly on the first screen")
			}
			if !c.scripts {
				want("time runs to the right", `[...document.querySelectorAll("#picture .seq-number")].map(e =>
					e.getBoundingClientRect().left).every((x, i, all) => all.length > 1 && (i == 0 || x > all[i - 1]))`)
			}
			want("links lead to steps", `[...document.querySelectorAll('a[href^="#"]')].every(a =>
				document.querySelector(a.getAttribute("href")))`)
			want("the buttons need scripts", fmt.Sprint(`document.querySelector(".x-show").checkVisibility() == `, c.scripts))
			if c.scripts {
				b.Click("#step-7 .x-show")
				b.Until(`document.querySelector("#diagram").innerText.includes("In full: entry 57 is lost")`)
			}
			b.Eval(`document.querySelectorAll("#known-bug, #command").forEach(e => e.remove())`, nil)
			want("two elements hide the bug's name", `!document.documentElement.outerHTML.includes("`+bugName+`")`)
			if errors, requests := b.Errors(), b.Requests(); len(errors)+len(requests) > 0 {
				t.Errorf("errors %q, requests %q", errors, requests)
			}
		})
	}
}

func TestFaultTextNamesClients(t *testing.T) {
	for names, want := range map[string]string{"c1": "client 1", "c1 c2": "clients 1, 2", "a b c d e f": "6 clients"} {
		got := FaultText(history.Window{Kind: "client", Form: "conflict", Nodes: strings.Fields(names)})
		if got != "client:conflict on "+want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
