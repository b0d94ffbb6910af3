package diagram

import (
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/internal/browsertest"
	"faultlab/labs/tools/trace"
)

func TestDiagramWorksInBrowser(t *testing.T) {
	b := browsertest.Start(t)
	for _, test := range []struct {
		name  string
		check func(viewer)
	}{
		{"slice", checkSlice}, {"all events", checkAllEvents}, {"filters", checkFilters}, {"zoom", checkZoom}, {"keyboard", checkKeyboard},
		{"layout", checkLayout},
	} {
		t.Run(test.name, func(t *testing.T) { test.check(view(t, b, lostWrite(""), pageLimits)) })
	}
	for _, test := range []struct {
		name  string
		check func(*testing.T, *browsertest.Browser)
	}{
		{"markup", checkMarkup}, {"no slice", checkNoSlice}, {"large", checkLarge}, {"phone", checkPhone}, {"no scripts", checkNoScripts},
	} {
		t.Run(test.name, func(t *testing.T) { test.check(t, b.For(t)) })
	}
}

func checkSlice(v viewer) {
	v.wantShown("put", "request", "request in", "write", "ack", "ack in", "put ok", "crash", "lost")
	if lanes := v.frame().Lanes; !slices.Equal(lanes, []string{"client 1", "node c1"}) {
		v.t.Errorf("lanes: %q", lanes)
	}
	v.wantDrawn("early ack", "put: x=5", "leader of group G1", "down: power loss", "power-loss", "+1 s")
	v.wantText(".d-caption", "Step 1 of 5", "the client puts x")

	apart := func() float64 { return v.find("request in", true).X - v.find("request", true).X }
	if px := apart(); px < 30 {
		v.t.Errorf("events 5 µs apart are %.1f px apart", px)
	}
	if v.Click(".d-true"); apart() > 1 {
		v.t.Error("true time does not close a gap of 5 µs")
	}
	v.Click(".d-true")

	v.Click("#step")
	v.wantSelected("lost")
	v.wantText(".d-caption", "Step 4 of 5")
	v.wantText(".d-event", "c1 loses a write to wal (not synced)", "entry 7", "Written 1.000005 s")
	v.wantText(".d-here", "down (power loss)")
	v.Click(".d-step-back")
	v.wantText(".d-event", "the fault power-loss starts")
	v.wantText(".d-state", "during power-loss", "c1 up leader of group G1 1 unsynced write", "compacting", "clock 2.000 s ahead", "n3 paused")
	v.Click(".d-on")
	v.wantSelected("crash")
	v.Click(".d-back")
	v.wantText(".d-caption", "Step 3 of 5")

	v.Click("#event") // it is outside the slice
	v.wantSelected("log")
	v.find("log", true)
}

func checkAllEvents(v viewer) {
	v.Click(".d-all")
	v.Click(".d-fit")
	if shown := v.frame().Shown; len(shown) != len(v.s.Events)-3 || slices.Contains(shown, v.s.ids["tick"]) {
		v.t.Errorf("without heartbeats: %v", shown)
	}
	v.wantDrawn("lost: cut link", "delayed", "duplicate", "partition", "paused", "clock 2.000 s ahead")
	v.wantText(".d-legend", "message lost delayed duplicate", "fsync done", "lost write", "file operation", "connection", "log line")

	v.Hover(v.find("append", true))
	v.wantText(".d-tip", "c1 sends Append to n2")
	v.ClickAt(v.find("append", true))
	v.wantText(".d-event", "Sent 1.000005 s", "after 300 ms: delayed", "duplicate", "nodes/kv/leader.go:42", "n2 writes to wal")
	const body = "{\n  \"offset\": 18446744073709551615,\n  \"entries\": [\n" +
		"    {\"key\": \"x\", \"value\": \"a needle, in a {body}\"}\n  ],\n  \"term\": 2\n}"
	if got := v.Text(".d-body"); got != body {
		v.t.Errorf("body:\n%s", got)
	}
	v.wantText(".d-state", "cannot send to n3", "cannot receive from c1", "client 1 waits for")
	v.clickText(".d-event .d-link", "c1 receives put")
	v.wantSelected("request in")

	v.ClickAt(v.find("held", false))
	v.wantText(".d-event", "after it waited 4 ms for an fsync")
	v.wantText(".d-here", "1 unsynced write")
	v.ClickAt(v.find("synced", true)) // it does not cover the write to another file
	v.wantText(".d-here", "1 unsynced write", "write index")

	if v.Click(".d-heartbeats"); len(v.frame().Shown) != len(v.s.Events) {
		v.t.Errorf("with heartbeats: %v", v.frame().Shown)
	}
	if v.Click(".d-slice"); !slices.Equal(v.frame().Shown, v.s.Slice) {
		v.t.Errorf("back on the slice: %v", v.frame().Shown)
	}
}

func checkFilters(v viewer) {
	v.Click(".d-all")
	choose := func(menu, text string) {
		v.Click(menu + " summary")
		v.clickText(menu+" label", text)
	}
	choose(".d-types", "Append")
	v.wantText(".d-types", "Append 2", "put 1", "write 3")
	v.wantShown("append", "append 3", "drop", "late", "twice")
	choose(".d-lanes", "n3")
	v.wantShown("append 3", "drop")
	v.Click(".d-clear")
	choose(".d-keys", "y")
	v.wantShown("copy")
	v.clickText(".d-keys label", "G1")
	v.wantShown("leader", "append", "append 3", "drop", "late", "copy", "twice")
	v.Click(".d-clear")

	v.Click(".d-search")
	v.Type("NEEDLE, in a {")
	v.Until("diagram.inspect().count === 3")
	v.wantShown("append", "late", "twice")
	v.Type("(")
	v.Until("diagram.inspect().count === 0")
	v.Click(".d-clear")

	var left float64
	v.Eval(`document.querySelector(".d-canvas").getBoundingClientRect().left`, &left)
	v.ClickAt(browsertest.Point{X: left + 20, Y: v.find("put", false).Y}) // the name of the client, not of the node c1
	v.wantShown("put", "request", "request in", "ack", "ack in", "put ok")
}

func checkZoom(v viewer) {
	v.Click(".d-true")
	centre, last := v.Centre(".d-canvas"), v.frame()
	want := func(action string, holds func(now frame) bool) {
		v.t.Helper()
		now := v.frame()
		if !holds(now) {
			v.t.Errorf("%s: the window went from %.0f-%.0f to %.0f-%.0f", action, last.From, last.To, now.From, now.To)
		}
		last = now
	}
	narrower := func(now frame) bool { return now.span() < last.span()*0.9 }
	wider := func(now frame) bool { return now.span() > last.span()*1.1 }
	later := func(now frame) bool { return now.From > last.From && !narrower(now) && !wider(now) }
	whole := last
	v.Click(".d-in")
	want("zoom in", narrower)
	v.Drag(centre, browsertest.Point{X: centre.X - 100, Y: centre.Y})
	want("drag", later)
	v.Wheel(centre, 0, -200)
	want("wheel", narrower)
	v.Wheel(centre, 50, 0)
	want("sideways wheel", later)
	v.Press("+")
	want("+", narrower)
	v.Press("d")
	want("d", later)
	strip := v.Centre(".d-overview")
	v.ClickAt(browsertest.Point{X: strip.X * 0.6, Y: strip.Y})
	want("overview", later)
	v.Click(".d-out")
	want("zoom out", wider)
	v.Press("0")
	want("fit", func(now frame) bool { return now.From == whole.From && now.To == whole.To })
}

func checkKeyboard(v viewer) {
	tabTo := func(selector string) {
		for range 30 {
			if v.Press("Tab"); v.True(`document.activeElement.matches("` + selector + `")`) {
				return
			}
		}
		v.t.Fatalf("Tab does not reach %s", selector)
	}
	tabTo(".d-all")
	v.Press("Enter")
	tabTo(".d-lanes summary")
	v.Press("Enter", "Tab", " ", "Escape") // node c1
	if shown := v.frame().Shown; slices.Contains(shown, v.s.ids["copy"]) || !slices.Contains(shown, v.s.ids["log"]) {
		v.t.Errorf("shown: %v", shown)
	}
	tabTo(".d-canvas")
	v.Press("ArrowRight", "ArrowRight", "ArrowRight", "ArrowLeft")
	v.wantSelected("request in")
	v.Press("ArrowDown")
	v.wantSelected("ack")
	v.Press("c")
	v.wantSelected("request in")
	v.Press("End", "ArrowRight")
	v.wantSelected("boot")
	v.Press("Home", "ArrowLeft")
	v.wantSelected("leader")
}

// checkLayout checks that a switch moves the buttons at once. A click misses a button that moves only with the next frame.
func checkLayout(v viewer) {
	var top struct{ Before, AtOnce, Drawn float64 }
	v.Eval(`(async top => {
		const before = top();
		document.querySelector(".d-all").click();
		const atOnce = top();
		await new Promise(requestAnimationFrame);
		return {before, atOnce, drawn: top()};
	})(() => document.querySelector(".d-fit").getBoundingClientRect().top)`, &top)
	if top.Drawn == top.Before || top.Drawn != top.AtOnce {
		v.t.Errorf("the top of the button Fit: %+v", top)
	}
}

func checkMarkup(t *testing.T, b *browsertest.Browser) {
	const markup = `</script><img src=x.png onerror="window.ran=1"><!--`
	v := view(t, b, lostWrite(markup+"\u202e"), pageLimits)
	v.wantText(".d-notes", markup+`\u202e`)
	v.Click(".d-all")
	for _, menu := range []string{".d-lanes", ".d-keys", ".d-types"} {
		v.Click(menu + " summary")
		v.wantText(menu, markup)
	}
	v.Press("Escape")
	v.Click(".d-fit")
	v.ClickAt(v.find("append", true))
	v.wantText(".d-event h3", markup)
	v.wantText(".d-body", "</script><img src=x.png")
	v.wantText(".d-state", markup)
	if v.True(`Array.from({length: 40}, () => (document.querySelector(".d-on").click(), document.images.length)).some(Boolean) ||
		window.ran || diagram.textContent.includes("\u202e")`) {
		t.Error("text from the trace became markup, or reversed other text")
	}
}

func checkNoSlice(t *testing.T, b *browsertest.Browser) {
	s := &sample{ids: map[string]trace.ID{}, Trace: &trace.Trace{Source: trace.Containers}}
	view(t, b, s, pageLimits).wantText(".d-count", "0 of 0 events")

	s.Nodes, s.Clients, s.End = []string{"n1", "n2"}, []string{"c1"}, 5000*ms
	s.Faults = []history.Window{{Kind: "kill", Start: 2000 * ms, End: 3000 * ms, Nodes: []string{"n1"}}}
	get := s.add("get", 1000*ms, trace.Invoke, trace.Lane("c1"), trace.Event{Type: "get"})
	s.add("log", 1900*ms, trace.Log, "n1", trace.Event{Text: "slow fdatasync"})
	s.add("timeout", 4000*ms, trace.Return, trace.Lane("c1"), trace.Event{Peer: "n2", Ref: get, Detail: "unknown"})
	v := view(t, b, s, pageLimits)
	v.wantShown("get", "log", "timeout")
	v.wantDrawn("n2", "kill on n1", "get → unknown", "slow fdatasync")
	v.wantText(".d-state", "during kill", "slow fdatasync")
	v.ClickAt(v.find("get", false))
	v.wantText(".d-event", "Sent to n2")
	if tools := v.Text(".d-tools") + v.Text(".d-bar"); strings.Contains(tools, "Slice") || strings.Contains(tools, "Step") {
		t.Errorf("controls without a use: %s", tools)
	}
}

func checkLarge(t *testing.T, b *browsertest.Browser) {
	s := busy(3000)
	s.Slice = append(s.Slice, 2) // a receive that is far from the other events that the page keeps
	v := view(t, b, s, limits{packed: 1 << 20, unpacked: 200_000})
	v.wantText(".d-notes", "has events only for the slice and from", "has bodies only for the slice and from")
	if shown := v.frame().Shown; !slices.Equal(shown, []trace.ID{1, 2, s.Slice[0], s.Slice[0] + 1}) {
		t.Errorf("slice: %v", shown)
	}
	v.wantText(".d-body", `"index": 0`)
	v.Click(".d-all")
	v.Click(".d-fit")
	if f := v.frame(); !f.Dense || f.Count >= len(s.Events) {
		t.Fatalf("%d of %d events, dense: %t", f.Count, len(s.Events), f.Dense)
	}
	v.ClickAt(v.Centre(".d-canvas"))
	if f := v.frame(); f.Dense || f.Selected <= 2 {
		t.Errorf("after a click on the histogram: selected %d, dense: %t", f.Selected, f.Dense)
	}
	v.Press("Home", "ArrowRight", "ArrowRight", "ArrowRight", "ArrowRight")
	for i := 0; i < 4 && s.Event(v.frame().Selected).Body == ""; i++ {
		v.Press("ArrowRight")
	}
	v.wantText(".d-event", "left out to limit the size")
}

func checkPhone(t *testing.T, b *browsertest.Browser) {
	b.Viewport(390, 800)
	b.Dark(true)
	defer b.Viewport(1200, 900)
	defer b.Dark(false)
	v := view(t, b, lostWrite(strings.Repeat("long", 40)), pageLimits)
	if !v.True(`document.querySelector(".d-canvas").getContext("2d").getImageData(1, 1, 1, 1).data[0] < 64`) {
		t.Error("the canvas is not dark")
	}
	before := v.frame()
	if v.Pinch(v.Centre(".d-canvas"), 60, 200); v.frame().span() >= before.span() {
		t.Error("a pinch does not zoom in")
	}
	v.Click(".d-all")
	v.Click(".d-types summary")
	if !v.True("document.documentElement.scrollWidth <= 390") {
		t.Error("the page is wider than the phone")
	}
}

func checkNoScripts(t *testing.T, b *browsertest.Browser) {
	b.Scripts(false)
	defer b.Scripts(true)
	b.OpenHTML(page(t, lostWrite(""), pageLimits))
	if text := b.Text("body"); text != "step event" {
		t.Errorf("the page shows %q", text)
	}
}
