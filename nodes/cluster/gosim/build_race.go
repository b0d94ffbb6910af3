package gosim

import (
	"cmp"
	"strconv"
	"strings"

	"faultlab/internal/warning"
	"faultlab/nodes/cluster/gosim/internal/overlay"
)

// This file turns the flags -race and -racepkg into flags of go build. The go command never gets -race, which needs cgo.

// RaceEffects is the value of -race that lets races happen.
const RaceEffects = "effects"

// RaceLimitMark starts the line that a program prints when its race detector reaches a limit. The reason follows.
const RaceLimitMark = overlay.RaceLimitMark

// RaceLimit is the event of a line with [RaceLimitMark].
type RaceLimit struct {
	Why string `json:"why"`
}

// Warning describes the event in one line for the run's report.
func (l RaceLimit) Warning() string {
	return "reported that " + RaceLimitMark + l.Why + "; use a shorter run or -racepkg"
}

// WarningKind returns warning.Inconclusive.
func (RaceLimit) WarningKind() warning.Kind { return warning.Inconclusive }

// ParseRace returns "true", "false" or [RaceEffects] for a value of -race. The empty text means false.
func ParseRace(text string) (value string, valid bool) {
	text = strings.ToLower(strings.TrimSpace(text))
	on, err := strconv.ParseBool(text)
	if text == RaceEffects {
		return text, true
	}
	return strconv.FormatBool(on), err == nil || text == ""
}

// readRace replaces the two flags. It must precede the first go list, whose result depends on the build tag.
func (b *builder) readRace() error {
	mode, valid := ParseRace(b.all.value("race"))
	patterns := b.all.value("racepkg")
	switch {
	case !valid:
		return buildErrorf("-race=%s: expected true, false or %s", b.all.value("race"), RaceEffects)
	case mode == "false" && patterns != "":
		return buildErrorf("-racepkg needs -race")
	}
	b.flags = b.flags.without("race", "racepkg")
	if b.all.value("race") != "" {
		b.flags = append(b.flags, buildFlag{"race", "false"}) // overrides GOFLAGS
	}
	if mode == "false" {
		return nil
	}
	tags := strings.FieldsFunc(b.all.value("tags"), func(r rune) bool { return r == ',' || r == ' ' })
	b.flags = append(b.flags, buildFlag{"tags", strings.Join(append(tags, "race"), ",")})
	b.raced = strings.Split(cmp.Or(patterns, "all"), ",")
	return nil
}

// raceLinkerFlags repeats each -ldflags with the flags of the detector. The linker's -race allows larger nosplit frames.
func (b *builder) raceLinkerFlags() buildFlags {
	added := "-race"
	if mode, _ := ParseRace(b.all.value("race")); mode == RaceEffects {
		added += " " + overlay.RaceEffects
	}
	flags := buildFlags{{"ldflags", added}}
	if b.tests {
		flags[0].value += " -w" // as without -race
	}
	for _, flag := range b.all.only("ldflags") {
		flags = append(flags, buildFlag{"ldflags", flag.value + " " + added})
	}
	return flags
}
