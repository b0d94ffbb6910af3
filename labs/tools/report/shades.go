package report

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// This file draws the faults of a timeline.

// A shade is the shaded area that marks one fault in a timeline. The fault's name is drawn at (NameX, Y), and is empty
// if no row has room for it.
type shade struct {
	X, W, NameX, Y int
	Name, Title    string
	Open           bool // the fault outlasts the picture
}

const (
	rowTall      = 14 // of a row of fault names
	maxFaultRows = 5
)

// faultsNear returns the indexes of the faults that were active between first and last. If there is none, it returns
// the last fault before that period and the first one after it.
func faultsNear(h *history.History, first, last time.Duration) []int {
	var during []int
	before, after := -1, -1
	for i, w := range h.Windows {
		switch {
		case !w.Took:
		case w.End < first:
			if before < 0 || w.End > h.Windows[before].End {
				before = i
			}
		case w.Start > last:
			if after < 0 || w.Start < h.Windows[after].Start {
				after = i
			}
		default:
			during = append(during, i)
		}
	}
	if during != nil {
		return during
	}
	return slices.DeleteFunc([]int{before, after}, func(i int) bool { return i < 0 })
}

// shade adds the faults to the picture and returns the height of the rows that hold their names.
func (f *failure) shade(h *history.History, w *warp, faults []int) int {
	var free []int // for each row, the x at which its last name ends
	for _, i := range faults {
		win := h.Windows[i]
		from, to := w.at(win.Start), w.at(win.End)
		if win.Start < w.times[0] {
			from = 0
		}
		name := Number(i+1) + " " + faultName(win.Kind, win.Form)
		s := shade{X: from, W: max(to-from, 2), NameX: from + 3, Title: "fault " + name + ", " + at(win.Start) + " – " + at(win.End)}
		s.Open = win.End > w.times[len(w.times)-1]
		row := slices.IndexFunc(free, func(x int) bool { return x <= from })
		if row < 0 && len(free) < maxFaultRows {
			row, free = len(free), append(free, 0)
		}
		if row >= 0 {
			s.Name, s.Y = name, 11+row*rowTall
			free[row] = s.NameX + letter*runes(name) + 4
		}
		f.Shades = append(f.Shades, s)
	}
	for _, x := range free {
		f.Width = max(f.Width, x)
	}
	return 4 + rowTall*len(free)
}
