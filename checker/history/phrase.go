package history

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// A Phrase is a part of a violation's reason, with the keys and times that it names. As an argument of [Refuted], it
// passes them on to the [Result].
type Phrase struct {
	Text  string
	Keys  []string
	Times []time.Duration
}

func (p Phrase) String() string { return p.Text }

// Seconds returns the phrase for a time in the run: "12.345 s".
func Seconds(d time.Duration) Phrase {
	return Phrase{Text: fmt.Sprintf("%.3f s", d.Seconds()), Times: []time.Duration{d}}
}

var (
	// verb matches a verb of a format, with the letters before it, as in "r%d".
	verb = regexp.MustCompile(`([A-Za-z]*)%[-+# .\d]*([A-Za-z])`)
	// identifier matches a name with a digit or a slash, such as "k7", "a1" or "eu/orders".
	identifier = regexp.MustCompile(`[\pL_@.-]*[\d/]([\pL\d/_@.-]*[\pL\d])?`)
)

// Phrasef formats a phrase. It has the keys and times of the arguments that are phrases. Of the other arguments, one
// that is formatted with %q is a key, and the rest add their identifiers: names with a digit or a slash.
func Phrasef(format string, args ...any) Phrase {
	const maxKeys = 32 // per argument
	p := Phrase{Text: fmt.Sprintf(format, args...)}
	verbs := verb.FindAllStringSubmatch(strings.ReplaceAll(format, "%%", " "), -1)
	for i, arg := range args {
		prefix, quoted := "", false
		if len(verbs) == len(args) {
			prefix, quoted = verbs[i][1], verbs[i][2] == "q"
		}
		if inner, ok := arg.(Phrase); ok {
			p.Keys, p.Times = append(p.Keys, inner.Keys...), append(p.Times, inner.Times...)
		} else if quoted {
			p.Keys = append(p.Keys, fmt.Sprint(arg))
		} else {
			p.Keys = append(p.Keys, identifier.FindAllString(prefix+fmt.Sprint(arg), maxKeys)...)
		}
	}
	return p
}
