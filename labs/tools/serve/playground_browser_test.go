package serve

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/internal/browsertest"
)

// A screen is the page of a playground in a browser.
type screen struct {
	*browsertest.Browser
	*session
}

func openPlayground(t *testing.T, b *browsertest.Browser, lab labs.Lab, bug string) screen {
	s := screen{b.For(t), startPlayground(t, lab, labs.Options{Seed: 1, Bug: bug}, Start{Idle: true})}
	web := httptest.NewServer(s.session)
	t.Cleanup(func() {
		if logged := s.Logged(); len(logged) > 0 {
			t.Errorf("the browser logged %q", logged)
		}
		s.Open("about:blank")
		web.CloseClientConnections()
		web.Close()
	})
	s.Viewport(1280, 800)
	s.Open(web.URL + "/?token=secret")
	return s
}

// click clicks an element, and waits until the server has accepted its command.
func (s screen) click(selector string) {
	s.t.Helper()
	s.Until(fmt.Sprintf("document.querySelector(%q)", selector))
	s.Click(selector)
	s.Eval("answered", nil)
	if said := s.Text("[data-said]"); said != "" {
		s.t.Fatalf("%s: %s", selector, said)
	}
}

// do performs a step in the syntax of [session.try]. A step that names a node uses that node's menu.
func (s screen) do(step string) {
	s.t.Helper()
	button, request, types := strings.Cut(step, ": ")
	if types {
		s.Eval(`document.querySelector("[name=request]").select()`, nil)
		s.Type(request)
	}
	if _, node, found := strings.Cut(button, " "); found {
		s.click("[href='#menu-node-" + node + "']")
	}
	s.click(fmt.Sprintf("button[value=%q]", button))
}

// shows waits until the text of a visible element matches a regular expression.
func (s screen) shows(selector, pattern string) {
	s.t.Helper()
	matches := fmt.Sprintf(`Array.from(document.querySelectorAll(%q)).some(e => e.checkVisibility() && RegExp(%q).test(e.innerText))`,
		selector, pattern)
	for start := time.Now(); !s.True(matches); time.Sleep(30 * time.Millisecond) {
		if time.Since(start) > 30*time.Second {
			s.t.Fatalf("no %s matches %s in:\n%s", selector, pattern, s.Text("body"))
		}
	}
}

// checkLayout checks that the page fits a laptop and the width of a phone, and that no labels overlap or are clipped.
func (s screen) checkLayout() {
	s.t.Helper()
	for _, width := range []int{390, 1280} {
		s.Viewport(width, 800)
		var problems []string
		s.Eval(`(() => {
			const all = Array.from(document.querySelectorAll(".cluster .node, .cluster .area text"));
			const frame = document.querySelector(".cluster").getBoundingClientRect();
			return all.filter(e => {
				const a = e.getBoundingClientRect();
				const overlaps = b => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
				return a.left < frame.left || a.right > frame.right || a.top < frame.top || a.bottom > frame.bottom ||
					all.some(other => other !== e && overlaps(other.getBoundingClientRect()));
			}).map(e => e.textContent);
		})()`, &problems)
		if len(problems) > 0 {
			s.t.Errorf("at width %d, these labels overlap or are clipped: %q", width, problems)
		}
		if s.True(fmt.Sprint("document.documentElement.scrollWidth > ", width)) {
			s.t.Errorf("the page is wider than %d", width)
		}
	}
	for _, selector := range []string{"body", ".cluster", "[name=request]", "[data-live=replicas]", "[type=range]"} {
		if !s.OnFirstScreen(selector) {
			s.t.Errorf("%s needs scrolling", selector)
		}
	}
}

// The steps are those of docs/guides/playground.md.
func TestExercisesCauseTheBugOnlyIfItIsOn(t *testing.T) {
	const lastReply = ".operations li:first-child b"
	b := browsertest.Start(t)
	for _, c := range []struct {
		lab            labs.Lab
		bug            string
		steps          []string
		buggy, correct map[string]string // patterns by selector
	}{
		{
			multimaster.Lab(), "read-local-no-quorum",
			[]string{"isolate a3", "request a1: append A1/l0", "step", "request a3: read A1/l0", "step"},
			map[string]string{
				".status p": `^O1 .* read the list \[\]`, "[popovertarget=groups]": "A1", lastReply: "committed$",
				"[data-node=a1]": `^\[1\]$`, "[data-node=a2]": `^\[1\]$`, "[data-node=a3]": "^empty$",
				".committed[colspan='2']": "append 1 to A1/l0", ".committed + .missing": "missing",
			},
			map[string]string{lastReply: "timeout|no reply"},
		},
		{
			queue.Lab(), "ack-before-quorum",
			[]string{"isolate a1", "request a1: send A/mine", "step", "step", "request a2: send A/mine", "step"},
			map[string]string{
				".status p": "^Q2 ", "[popovertarget=groups]": "A4", lastReply: "offset 1",
				"[data-node=a1]": "no records", "[data-node=a2]": "offset 1: p1-by-hand/2",
				".diverged .uncommitted": "p1-by-hand/1", ".committed[colspan='2']": "p1-by-hand/2",
			},
			map[string]string{".operations li:last-child b": "timeout"},
		},
		{
			settlement.Lab(), "balance-from-replica",
			[]string{
				"isolate l2", "request l1: pay EU1/@issue/EUR EU1/me/EUR 100", "step", "request l1: balance EU1/me/EUR", "step",
				"request l2: balance EU1/me/EUR", "step",
			},
			map[string]string{
				".status p": "^L9 ", "[popovertarget=groups]": "EU1", "[data-node=l1]": "^balance 100$", "[data-node=l2]": "^balance 0$",
				lastReply: "has 0 posted", ".committed": "pay 100",
			},
			map[string]string{".operations li:first-child:not(.ok)": "via l2"},
		},
	} {
		t.Run(c.lab.Name, func(t *testing.T) {
			s := openPlayground(t, b, c.lab, c.bug)
			for _, step := range c.steps {
				s.shows(".status", "^No safety")
				s.do(step)
			}
			for i := range 2 {
				if i > 0 {
					s.click(".top > [value='bug " + c.bug + "']")
				}
				for selector, pattern := range c.buggy {
					s.shows(selector, pattern)
				}
				s.checkLayout()
				if s.True(`(e => e.scrollHeight > e.clientHeight)(document.querySelector(".replicas").parentNode)`) {
					t.Error("the replicas need scrolling")
				}
				s.do("bug")
				s.shows(".status", "^No safety")
				for selector, pattern := range c.correct {
					s.shows(selector, pattern)
				}
			}
			s.do("end")
			if run := s.judged(); run.Verdict != history.Pass || run.Options.Bug != "" {
				t.Errorf("without the bug: %s %s, violations %v", run.Verdict, run.Reason, run.Signatures())
			}
		})
	}
}

func TestEveryDesignFitsTheScreen(t *testing.T) {
	b := browsertest.Start(t)
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) { openPlayground(t, b, lab, "").checkLayout() })
	}
}

func TestPictureOffersActionsToMouseAndKeyboard(t *testing.T) {
	s := openPlayground(t, browsertest.Start(t), settlement.Lab(), "")
	count := func(selector string, n int) {
		t.Helper()
		s.Until(fmt.Sprintf("document.querySelectorAll(%q).length === %d", selector, n))
	}
	s.click(".area text")
	s.click("[value='partition region EU']")
	count(".link.cut", 5*8)
	s.click(".area text")
	s.click(":popover-open [value^=heal]")
	count(".link.cut", 0)

	// The first link follows the three regions.
	s.Eval(`document.querySelector(".area").focus()`, nil)
	s.Press("ArrowRight", "ArrowRight", "ArrowRight", "Enter")
	s.shows(":popover-open", "Link between l1 and l2")
	s.Press("Enter")
	count(".link.cut", 1)
	s.Press("Enter", "Enter") // the focus has returned to the link
	count(".link.cut", 0)

	var onLink browsertest.Point
	s.Eval(`(e => {
		const {x, y} = e.getPointAtLength(60).matrixTransform(e.getScreenCTM());
		return {x, y};
	})(document.querySelector(".link:last-child path"))`, &onLink)
	s.ClickAt(onLink)
	s.click(":popover-open [value='cut compliance-ap fx']")
	count(".link.cut", 1)

	s.do("request l1: balance EU1/me/EUR")
	s.click(".operations [value^=follow]")
	s.shows(".following", "^Following")
	s.click(".message:not(.routine)")
	s.click(":popover-open [value='drop clients l1 1']")
	s.shows(".following", "^Following")
	s.click(".following [value=next]")
	s.shows(".for-steps", "timeout")

	s.click("[href='#menu-node-l3']")
	s.click(":popover-open [value='kill zone azure']")
	count(".node.down", 2)
	s.click("[aria-label='Region AP'] text")
	s.click("[value='kill region AP']")
	count(".node.down", 5)
	s.click(".replicas [value='raw l1']")
	s.shows(".raw", " = ")

	s.click("[popovertarget=examples]")
	s.click("#examples p:last-child button")
	s.Until(fmt.Sprintf(`document.querySelector("[name=request]").value === %q`, s.hand.Requests[len(s.hand.Requests)-1]))
	s.do("request: balance EU1/you/EUR")
	s.shows(".operations li", "via l1: .*EU1/you/EUR")

	s.click("[type=range]")
	s.Until(`document.querySelector("[name=time]").value === "10.0000"`)
	s.Press("Home")
	count(".node.down", 0)
}

func TestTypedTimeSurvivesUpdatesUntilGoIsPressed(t *testing.T) {
	s := openPlayground(t, browsertest.Start(t), multimaster.Lab(), "")
	s.Eval(`document.querySelector("[name=time]").select()`, nil)
	s.Type("0.5")
	s.Eval(`document.querySelector("[value=go]").focus()`, nil)
	s.press("go 9")
	s.Until(`document.querySelector("[type=range]").value === "9"`)
	s.do("go")
	if got := s.press().Time; got != 500*time.Millisecond {
		t.Errorf("the time is %s", got)
	}
}
