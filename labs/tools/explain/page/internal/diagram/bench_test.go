package diagram

import (
	"fmt"
	"testing"

	"faultlab/labs/internal/browsertest"
)

const benchmarkMessages = 100_000

func BenchmarkHTML(b *testing.B) {
	s, size := busy(benchmarkMessages), 0
	for b.Loop() {
		size = len(fragment(b, s, pageLimits))
	}
	b.ReportMetric(float64(size)/1e6, "MB")
}

type metric struct {
	Name  string
	Value float64
}

// BenchmarkBrowser reports times that the page measures: from navigation to the first frame, for a frame at each level of
// detail, and for the switch to all events. A frame includes the rasterization of the canvas, which is done in software.
func BenchmarkBrowser(b *testing.B) {
	s := busy(benchmarkMessages)
	browser := browsertest.Start(b)
	browser.Call("Performance.enable", browsertest.Params{"timeDomain": "threadTicks"}, nil)
	v := view(b, browser, s, pageLimits)
	var result struct{ Metrics []metric }
	v.Call("Performance.getMetrics", nil, &result)
	for _, m := range result.Metrics {
		if m.Name == "TaskDuration" { // CPU time of the page's main thread, which other work on the machine does not inflate
			b.ReportMetric(m.Value*1000, "load-cpu-ms")
		}
	}
	report := func(unit, expression string) {
		var time float64
		v.Eval(expression, &time)
		b.ReportMetric(time, unit)
	}
	timed := func(code string) string {
		return "(() => { const start = performance.now(); " + code + "; return performance.now() - start })()"
	}
	report("load-ms", "performance.now()")
	report("show-all-ms", timed(`document.querySelector(".d-all").click()`))
	report("step-ms", timed(`for (let i = 0; i < 50; i++) document.querySelector(".d-on").click()`)+" / 50")
	v.Click(".d-fit")
	inView := len(s.Events)
	for _, zooms := range []int{0, 4, 4, 1, 2, 2} {
		for range zooms {
			v.Press("+")
			inView /= 2
		}
		report(fmt.Sprintf("frame-%d-events-ms", inView), `(async () => {
			const canvas = document.querySelector(".d-canvas"), times = [];
			for (let i = 0; i < 41; i++) {
				await new Promise(requestAnimationFrame);
				canvas.dispatchEvent(new WheelEvent("wheel", {deltaX: 5}));
				times.push(`+timed(`diagram.inspect(); canvas.getContext("2d").getImageData(0, 0, 1, 1)`)+`);
			}
			return times.sort((a, b) => a - b)[20];
		})()`)
	}
	b.ReportMetric(0, "ns/op")
}
