package report

import (
	"cmp"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/labs"
)

// A failure is a violated guarantee, with a timeline of the operations around it. The time axis keeps the order of events but is
// not to scale. The operations that show a failure may be a millisecond or a minute apart, and what matters is which ended
// before which started.
type failure struct {
	ID, Name string

	Width, Height int
	Names         []laneName
	Bars          []bar
	Ticks         []tick
	Breaks        []tick
	Shades        []shade
	Axis          int // y of the time axis
	Ops           []opRow
	More          int  // cited operations that are not drawn
	Around        int  // operations that are drawn only for context
	Told          bool // some word in Ops is highlighted
}

type laneName struct {
	Client, Region string
	Top            int
}

// A bar shows one operation in the timeline.
type bar struct {
	X, Y, W, H int
	Tail       int // x at which the dotted line of an unknown outcome ends; 0 if there is none
	Named      bool
	Outcome    string
	Tag        string // "#12"
	Via        string // "via node n1"
	Title      string
	In, Out    string
	InX, InY   int
	OutY       int
	TagY, MidY int
}

// ViaX returns the horizontal offset of the label b.Via from the start of the label b.Tag.
func (b bar) ViaX() int { return (letter+1)*len(b.Tag) + 6 }

// Percent returns a horizontal position or length as a share of the timeline's width. The timeline thus stretches to the
// width of the page, while its text keeps its size.
func (f failure) Percent(x int) string { return percentOf(x*10000/f.Width) + "%" }

// LanesEnd returns the y of the bottom of the last lane.
func (f failure) LanesEnd() int { return f.Axis - rowTall }

// TicksEnd returns the y of the bottom of the axis's ticks.
func (f failure) TicksEnd() int { return f.Axis + 5 }

type tick struct {
	X     int
	Label string
	End   bool // the label is right-aligned at X
}

// An opRow is an operation as a row of text.
type opRow struct {
	Index                 int
	Client, Node, Region  string
	Call, Return, Outcome string
	In, Out               []piece
	FullIn, FullOut       string
}

const (
	maxNamed  = 12
	maxAside  = 24  // letters of the label of an operation that is not cited
	maxAround = 6   // operations that are drawn only for context
	nearby    = 80  // they are chosen from this many before and after a cited one
	maxWidth  = 950 // pixels that a picture has on a desktop screen
	maxIndent = 120 // pixels before the first cited bar, so that a phone shows it
	laneTall  = 50
	barTall   = 20
	letter    = 7 // width of a letter, rounded up
)

func newFailure(run *labs.Run, j labs.Judged) (failure, bool) {
	h := run.History
	named := slices.Clone(j.Ops)
	named = slices.DeleteFunc(named, func(i int) bool { return i < 0 || i >= len(h.Ops) })
	slices.Sort(named)
	named = slices.Compact(named)
	if len(named) == 0 {
		return failure{}, false
	}
	requested := highlights{} // a number in a cited request is a key or a value, even if it is also an index
	for _, i := range named {
		maps.Copy(requested, newHighlights(full(h.Ops[i].In)))
	}
	indices := slices.DeleteFunc(slices.Clone(named), func(i int) bool { return requested[strconv.Itoa(i)] })
	say := newNotation(run, j.Reason, len(named), indices...)
	f := failure{ID: j.ID, Name: j.Name}
	if cited := len(named); cited > maxNamed {
		named = choose(h, named, j.Times)
		f.More = cited - len(named)
	}
	for _, i := range named {
		r := row(&h.Ops[i], say)
		f.Ops = append(f.Ops, r)
		f.Told = f.Told || slices.ContainsFunc(append(slices.Clone(r.In), r.Out...), func(p piece) bool { return p.Tell })
	}
	// Drop context operations as needed to keep the operations that the failure cites in view.
	others := around(h, named, say)
	for {
		g := f
		g.Around = len(others)
		g.draw(h, slices.Sorted(slices.Values(slices.Concat(named, others))), named, say)
		first := slices.IndexFunc(g.Bars, func(b bar) bool { return b.Named })
		switch {
		case first > 0 && g.Bars[first].X > maxIndent:
			earliest := slices.Min(others)
			others = slices.DeleteFunc(others, func(i int) bool { return i == earliest })
		case len(others) > 0 && g.Width > maxWidth:
			others = others[:len(others)-1]
		default:
			return g, true
		}
	}
}

// choose selects the operations to draw when a failure cites more than [maxNamed]. It returns those whose times
// the failure names. If that leaves fewer than two, or still too many, it returns the first and the
// last cited operations.
func choose(h *history.History, cited []int, times []time.Duration) []int {
	mentioned := slices.DeleteFunc(slices.Clone(cited), func(i int) bool {
		op := &h.Ops[i]
		return !slices.Contains(times, op.Call) && !slices.Contains(times, op.Return)
	})
	if len(mentioned) >= 2 && len(mentioned) <= maxNamed {
		return mentioned
	}
	return slices.Delete(cited, maxNamed/2, len(cited)-maxNamed/2)
}

func row(op *history.Op, say notation) opRow {
	in, out := say.long(op)
	if late := op.Late; late != nil {
		out = strings.TrimSpace(fmt.Sprintf("%s (late reply from %s at %s: %s)", out, late.Node, at(late.At), words(late.Out, say.tell)))
	}
	r := opRow{
		Index: op.Index, Client: spelling.ClientNumber(op.Client), Node: op.Node, Region: op.Region, Call: at(op.Call), Outcome: string(op.Outcome),
		Return: at(op.Return), In: say.tell.mark(cut(in, 600)), Out: say.tell.mark(cut(out, 800)),
		FullIn: cut(full(op.In), 3000), FullOut: cut(full(op.Out), 3000),
	}
	if op.Outcome == history.Unknown {
		r.Return = "no answer by " + r.Return
	}
	return r
}

// around chooses the operations to draw as context, divided evenly among the operations that the failure cites. It
// prefers operations with the same subject, such as a key, and then concurrent operations.
func around(h *history.History, named []int, say notation) []int {
	taken := map[int]bool{}
	for _, i := range named {
		taken[i] = true
	}
	said := map[int][]string{}
	speaks := func(i int) []string {
		ws, ok := said[i]
		if !ok {
			ws = say.subjects(&h.Ops[i])
			said[i] = ws
		}
		return ws
	}
	near := make([][]int, len(named))
	for k, n := range named {
		near[k] = neighbours(h, n, speaks)
	}
	var out []int
	for left := true; left; {
		left = false
		for k := range near {
			for len(near[k]) > 0 && taken[near[k][0]] {
				near[k] = near[k][1:]
			}
			if len(near[k]) > 0 && len(out) < maxAround {
				taken[near[k][0]], left = true, true
				out = append(out, near[k][0])
			}
		}
	}
	return out
}

// neighbours returns the operations near operation n that share a subject with it or overlap it, the most relevant first.
func neighbours(h *history.History, n int, speaks func(int) []string) []int {
	from, to := max(0, n-nearby), min(len(h.Ops), n+nearby+1)
	common := map[string]int{}
	for i := from; i < to; i++ {
		for _, w := range speaks(i) {
			common[w]++
		}
	}
	type candidate struct{ index, rank, distance int }
	var cs []candidate
	for i := from; i < to; i++ {
		related := slices.ContainsFunc(speaks(n), func(w string) bool {
			return 3*common[w] <= to-from && slices.Contains(speaks(i), w) // ignore words that most operations have
		})
		overlaps := !h.Ops[i].Before(&h.Ops[n]) && !h.Ops[n].Before(&h.Ops[i])
		rank := 0
		switch {
		case related && overlaps:
		case related:
			rank = 1
		case overlaps:
			rank = 2
		default:
			continue
		}
		cs = append(cs, candidate{i, rank, max(i-n, n-i)})
	}
	slices.SortFunc(cs, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.distance, b.distance), cmp.Compare(a.index, b.index))
	})
	var out []int
	for _, c := range cs {
		out = append(out, c.index)
	}
	return out
}

// A warp maps times to x coordinates. The distance between two consecutive starts or ends grows with the logarithm of the time
// between them.
type warp struct {
	times []time.Duration
	x     []int
}

func newWarp(times []time.Duration) warp {
	slices.Sort(times)
	w := warp{times: slices.Compact(times)}
	x := 16
	for i, t := range w.times {
		if i > 0 {
			x += 8 + 2*bits.Len64(uint64((t-w.times[i-1])/(50*time.Microsecond)))
		}
		w.x = append(w.x, x)
	}
	return w
}

// widen stretches the time axis so that the two given times are at least the distance room apart.
func (w *warp) widen(from, to time.Duration, room int) {
	i, _ := slices.BinarySearch(w.times, from)
	j, _ := slices.BinarySearch(w.times, to)
	lack := room - (w.x[j] - w.x[i])
	if lack <= 0 || i == j {
		return
	}
	for k := i + 1; k < len(w.x); k++ {
		w.x[k] += lack * (min(k, j) - i) / (j - i)
	}
}

// at returns the x coordinate of any time.
func (w *warp) at(t time.Duration) int {
	i, found := slices.BinarySearch(w.times, t)
	switch {
	case found:
		return w.x[i]
	case i == 0:
		return w.x[0] - 12
	case i == len(w.times):
		return w.x[i-1] + 12
	}
	span := w.times[i] - w.times[i-1]
	return w.x[i-1] + int((t-w.times[i-1])*time.Duration(w.x[i]-w.x[i-1])/span)
}

func (w *warp) end() int { return w.x[len(w.x)-1] }

// end returns the time at which the bar of an operation ends.
func end(op *history.Op) time.Duration { return max(op.Return, op.Call+1) }

// lane returns the number or name of the client that ran an operation, without the suffix of its identity.
func lane(op *history.Op) string {
	client, _, _ := strings.Cut(op.Client, ".")
	return spelling.ClientNumber(client)
}

// via names the node to which an operation was last sent.
func via(op *history.Op) string {
	if op.Node == "" {
		return ""
	}
	return "via node " + op.Node
}

// layOut returns the time axis for the operations, with room for their labels, and the faults to draw.
func layOut(h *history.History, shown, named []int, say notation) (warp, []int) {
	var times []time.Duration
	for _, i := range shown {
		times = append(times, h.Ops[i].Call, end(&h.Ops[i]))
	}
	first, last := slices.Min(times), slices.Max(times)
	faults := faultsNear(h, first, last)
	for _, i := range faults {
		if win := h.Windows[i]; win.End < first || win.Start > last {
			times = append(times, win.Start, win.End)
		}
	}
	w := newWarp(times)
	starts := map[int]int{} // the number of faults that start in each interval
	for _, i := range faults {
		if k, _ := slices.BinarySearch(w.times, h.Windows[i].Start); k > 0 {
			starts[k]++
			w.widen(w.times[k-1], w.times[k], min(30*starts[k], 240))
		}
	}
	for k, i := range shown {
		op := &h.Ops[i]
		if slices.Contains(named, i) {
			in, out := say.brief(op)
			room := max(min(max(runes(in), runes(out)+2), say.room), runes(fmt.Sprintf("#%d %s", i, via(op))))
			w.widen(op.Call, end(op), 10+letter*room)
		} else if next := slices.IndexFunc(shown[k+1:], func(j int) bool { return lane(&h.Ops[j]) == lane(op) }); next >= 0 {
			room := max(min(runes(say.aside(op)), maxAside), runes(via(op)))
			w.widen(op.Call, h.Ops[shown[k+1+next]].Call, 6+letter*room)
		}
	}
	return w, faults
}

func (f *failure) draw(h *history.History, shown, named []int, say notation) {
	w, faults := layOut(h, shown, named, say)
	f.Width = max(w.end()+16, 320)
	top := f.shade(h, &w, faults)
	lanes := map[string]int{}
	var last []int // the last bar of each lane

	// The lanes of the cited operations are at the top.
	for _, i := range slices.Concat(named, shown) {
		op := &h.Ops[i]
		if _, ok := lanes[lane(op)]; !ok {
			f.Names = append(f.Names, laneName{lane(op), say.region(op), top + len(lanes)*laneTall})
			lanes[lane(op)], last = len(lanes), append(last, -1)
		}
	}
	for _, i := range shown {
		op := &h.Ops[i]
		lane := lanes[lane(op)]
		x, y := w.at(op.Call), top+lane*laneTall+14
		in, out := say.brief(op)
		request, _ := say.long(op)
		b := bar{
			X: x, Y: y, W: max(w.at(end(op))-x, 3), H: barTall, Named: slices.Contains(named, i), Outcome: string(op.Outcome), Tag: indices([]int{i}, 1),
			InX: x + 5, InY: y + 14, OutY: y + barTall + 12, TagY: y - 4, MidY: y + barTall/2, In: in, Via: via(op),
		}
		b.Title = fmt.Sprintf("%s %s %s, %s: %s → %s", b.Tag, strings.TrimSpace(spelling.Client(op.Client)+" "+b.Via), at(op.Call),
			op.Outcome, cut(request, 160), cut(out, 200))
		if b.Named {
			b.In, b.Out = fit(b.In, b.W-8), fit("→ "+out, b.W+letter)
		} else {
			b.Y, b.H, b.InX, b.InY = y+6, barTall-12, x, b.OutY-4
			b.In = cut(say.aside(op), maxAside)
		}
		if op.Outcome == history.Unknown {
			b.Tail = x + b.W + 16
		}
		if l := last[lane]; l >= 0 && f.Bars[l].Tail+12 > x { // The tail would run into this bar.
			f.Bars[l].Tail = 0
		}
		last[lane] = len(f.Bars)
		f.Bars = append(f.Bars, b)
	}
	f.Axis = top + len(lanes)*laneTall + rowTall // The extra row holds the lengths of breaks.
	f.Height = f.Axis + 20
	for _, b := range f.Bars {
		f.Width = max(f.Width, b.InX+letter*max(runes(b.In), runes(b.Via))+4, b.Tail+12)
	}
	for i := range f.Shades {
		if s := &f.Shades[i]; s.Open {
			s.W = f.Width - s.X
		}
	}
	f.mark(h, &w, named)
}

func runes(s string) int { return utf8.RuneCountInString(s) }

// fit truncates text to a width in pixels. It returns "" if fewer than 4 letters fit.
func fit(text string, width int) string {
	n := width / letter
	if n < 4 {
		return ""
	}
	return cut(text, n)
}

// mark labels the axis with the starts and ends of the cited operations, and marks the long periods that are compressed.
func (f *failure) mark(h *history.History, w *warp, named []int) {
	var times []time.Duration
	for _, i := range named {
		times = append(times, h.Ops[i].Call, end(&h.Ops[i]))
	}
	slices.Sort(times)
	free := 0
	for _, t := range times {
		x, wide := w.at(t), letter*len(at(t))+8
		k := tick{x, at(t), x+wide > f.Width}
		if k.End {
			x -= wide
		}
		if x >= free {
			f.Ticks = append(f.Ticks, k)
			free = x + wide
		}
	}
	free = 0
	for i := 1; i < len(w.times); i++ {
		if d := w.times[i] - w.times[i-1]; d >= time.Second {
			k := tick{X: (w.x[i] + w.x[i-1]) / 2}
			if half := letter * runes(short(d)) / 2; k.X-half >= free {
				k.Label, free = short(d), k.X+half
			}
			f.Breaks = append(f.Breaks, k)
		}
	}
}
