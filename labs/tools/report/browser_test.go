package report

import (
	"fmt"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/browsertest"
)

func TestFirstScreenInBrowser(t *testing.T) {
	browser := browsertest.Start(t)
	r := fake(40)
	r.Broken = nil
	r.History.Events = []history.Event{leads(0, "a2", "A1", 1), leads(42*time.Second, "a3", "A1", 2)}
	r.Judged[3].Ops = r.Judged[3].Ops[:1] // a timeline that needs little room
	page := write(t, r, given)
	for i := range r.History.Members {
		r.History.Members[i].Region = "A"
	}
	for i := range r.History.Ops {
		r.History.Ops[i].Region = "A"
	}
	oneRegion := write(t, r, given)
	for _, screen := range []struct{ width, height int }{{1280, 800}, {390, 900}} {
		t.Run(fmt.Sprint("width ", screen.width), func(t *testing.T) {
			b := browser.For(t)
			b.Viewport(screen.width, screen.height)
			b.OpenHTML(page)
			b.Eval(`window.all = s => [...document.querySelectorAll(s)]; window.box = s => all(s)[0].getBoundingClientRect()`, nil)
			for _, selector := range []string{"h1", "#why code", ".lanes a", ".node .cut", ".node .leads", ".violation a", "#throughput", "#latency", ".ticks"} {
				if !b.OnFirstScreen(selector) {
					t.Errorf("%s is not on the first screen", selector)
				}
			}
			for what, expression := range map[string]string{
				"the page does not scroll sideways": fmt.Sprint("document.documentElement.scrollWidth <= ", screen.width),
				"each node has a row":               `all(".node .name").map(e => e.innerText).join("") == "a1a2a3b1b2b3c1c2c3"`,
				"a fault is at the same place in all panels": `Math.abs(box(".node .cut").left - box('[href="#w-3"]').left) < 3 &&
					Math.abs(box("#latency .shade").left - box('[href="#w-1"]').left) < 3`,
				"failed comes before unknown, and unknown before passed": `box("#chart").bottom < box("#g-O5").top &&
					box("#g-O5").top < box("#g-O4").top && box("#g-O4").top < box("#g-O1").top`,
				"a passed guarantee takes one line": `all(".result").every(e => e.offsetHeight < 40)`,
				"the timeline fills the page":       `box(".timeline .axis").right > box("main").right - 2`,
			} {
				if !b.True(expression) {
					t.Errorf("not true: %s", what)
				}
			}
			b.Eval(`all("#g-O1 summary")[0].click()`, nil)
			if !b.True(`all("#g-O1 .statement")[0].checkVisibility()`) {
				t.Error("a click on a passed guarantee does not show its statement")
			}
			b.OpenHTML(oneRegion)
			if !b.True(`(e => e.innerText == "clients" && e.scrollWidth <= e.clientWidth)(document.querySelector(".clients .name"))`) {
				t.Error("the name of the clients' strip is cut off")
			}
			if logged := b.Logged(); len(logged) > 0 {
				t.Errorf("the browser logged %q", logged)
			}
		})
	}
}
