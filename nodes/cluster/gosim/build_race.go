package gosim

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/overlay"
)

// This file turns the flags -race and -racepkg into flags of go build. The go command never gets -race, which needs cgo.

// RaceEffects is the value of -race that lets races happen.
const RaceEffects = "effects"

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
func (b *builder) readRace(ctx context.Context) error {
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
	if mode == RaceEffects {
		b.flags = append(b.flags, buildFlag{"ldflags", strings.TrimSpace(b.all.value("ldflags") + " " + overlay.RaceEffects)})
	}
	if patterns != "" {
		b.raced = strings.Split(patterns, ",")
		return nil
	}
	// By default, these are the modules of the workspace and those of the named packages.
	listed, err := listAs[listedTest](ctx, b, "", "Module")
	b.raced = []string{"work"}
	for _, p := range listed {
		pattern := p.Module.Path + "/..."
		if p.Module.Path == "" {
			pattern = "" // a list of files
		}
		if !p.DepOnly && !p.Standard && !p.Module.Main && !slices.Contains(b.raced, pattern) {
			b.raced = append(b.raced, pattern)
		}
	}
	return err
}
