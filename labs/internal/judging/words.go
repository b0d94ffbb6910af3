package judging

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Seconds formats a moment of a run, or a measured duration, for a reason: "12.345 s".
func Seconds(d time.Duration) history.Phrase { return history.Seconds(d) }

// Limit formats a round bound for a statement: "3 s", "1.5 s", "40 ms".
func Limit(d time.Duration) string {
	if d >= time.Second {
		return strconv.FormatFloat(d.Round(time.Millisecond).Seconds(), 'f', -1, 64) + " s"
	}
	return strconv.FormatFloat(float64(d.Microseconds())/1000, 'f', -1, 64) + " ms"
}

// Percent formats a share that is given per mille: "99%", "99.9%".
func Percent(perMille int) string {
	return strconv.FormatFloat(float64(perMille)/10, 'f', -1, 64) + "%"
}

// List joins up to three items for a reason, and counts the rest: "a1, a2, a3 and 4 more".
func List[S ~string](items []S) string {
	const shown = 3
	var words []string
	for _, item := range items[:min(shown, len(items))] {
		words = append(words, string(item))
	}
	if len(items) > shown {
		words = append(words, fmt.Sprint(len(items)-shown, " more"))
	}
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}

// Difference describes where two lists first differ: "after 64 equal values, the first has 7 and 9, and the second ends".
func Difference[T comparable](first, second []T) string {
	same := 0
	for same < min(len(first), len(second)) && first[same] == second[same] {
		same++
	}
	rest := func(list []T) string {
		var words []string
		for _, v := range list[same:] {
			words = append(words, fmt.Sprint(v))
		}
		switch {
		case len(list) == 0:
			return "is empty"
		case len(words) == 0:
			return "ends"
		}
		return "has " + List(words)
	}
	text := fmt.Sprintf("the first %s, and the second %s", rest(first), rest(second))
	if same > 0 {
		text = fmt.Sprintf("after %s, %s", plural.Count(same, "equal value"), text)
	}
	return text
}
