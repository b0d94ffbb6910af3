package audit

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"faultlab/nodes/designs/settlement"
)

// This file restores times that a tool has read as 64-bit floats. A time has 19 digits, so about 256 times round to the
// same float. Only the original one matches the hash or the signature.

const (
	maxExact    = 1 << 53 // a float holds every whole number up to this one
	maxRounding = 1 << 10 // the distance between floats at the highest int64
	roundedBy   = "rounded to 64-bit floats, as by jq or JavaScript"
)

// looksRounded reports whether n is a large float as tools print it: exactly, with 17 digits, or with the fewest digits.
func looksRounded(n int64) bool {
	return n > maxExact && slices.ContainsFunc([]int{18, 16, -1}, func(decimals int) bool {
		return plain(json.Number(strconv.FormatFloat(float64(n), 'e', decimals, 64))).String() == fmt.Sprint(n)
	})
}

// roundsTo reports whether a file that says written may have said exact before it was rounded.
func roundsTo(exact, written int64) bool {
	return exact == written || float64(exact) == float64(written) && looksRounded(written)
}

// originals returns the numbers that round to written, starting with written itself.
func originals(written int64) []int64 {
	all := []int64{written}
	for d := int64(-maxRounding); d <= maxRounding; d++ {
		if d != 0 && roundsTo(written+d, written) {
			all = append(all, written+d)
		}
	}
	return all
}

// originalPeriods returns the pairs of times that round to start and end. An end of 0 stays 0. Otherwise the period has
// a whole number of milliseconds, or is as written.
func originalPeriods(start, end int64) [][2]int64 {
	all := [][2]int64{{start, end}}
	length := int64(time.Duration(end - start).Round(time.Millisecond))
	for _, t := range originals(start) {
		if end == 0 {
			all = append(all, [2]int64{t, 0})
		} else if roundsTo(t+length, end) {
			all = append(all, [2]int64{t, t + length})
		}
	}
	return all
}

// restoreHead returns the head with the time that its signature covers, or unchanged if there is no such time.
func restoreHead(written settlement.Head) settlement.Head {
	head := written
	for _, t := range originals(written.Time) {
		head.Time = t
		if signed(head) {
			return head
		}
	}
	return written
}

// restoreEntry returns the entry with the times that the proof covers, or unchanged if there are no such times.
func restoreEntry(written settlement.Entry, p settlement.Proof) settlement.Entry {
	e, quotes := written, originalPeriods(written.Quote.Issued, written.Quote.Until)
	for _, payment := range originalPeriods(written.Time, written.Expires) {
		e.Time, e.Expires = payment[0], payment[1]
		for _, quote := range quotes {
			e.Quote.Issued, e.Quote.Until = quote[0], quote[1]
			if included(p, e) {
				return e
			}
		}
	}
	return written
}

// blameRounding adds a hint to the error of a proof, if the times of all its entries look rounded.
func blameRounding(err error, hint string, entries ...settlement.Entry) error {
	if err == nil || slices.ContainsFunc(entries, func(e settlement.Entry) bool { return !looksRounded(e.Time) }) {
		return err
	}
	return fmt.Errorf("%w; its \"time\" fields look %s, %s", err, roundedBy, hint)
}
