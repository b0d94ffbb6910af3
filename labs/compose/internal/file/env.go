package file

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/types"
)

// dotenvLine matches the position in an error of package dotenv.
var dotenvLine = regexp.MustCompile(`line \d+: `)

// readEnv adds the variables of an env file to the mapping "into". Variable references in values are looked up first in
// the mapping "outer", and then in "into".
func (l *loading) readEnv(path string, into, outer types.Mapping) error {
	text, err := l.readText(path)
	if err != nil {
		return err
	}
	text += "\n"
	missed := map[string]bool{}
	peek := func(name string) (string, bool) {
		if value, ok := outer[name]; ok {
			return value, true
		}
		return into.Resolve(name)
	}
	lookup := func(name string) (string, bool) {
		value, ok := outer[name]
		missed[name] = !ok
		return value, ok // the parser then looks in the mapping "into"
	}
	// Each entry is parsed by itself, so that its size is known before it is expanded. A quoted value may span lines.
	lines := slices.Collect(strings.Lines(text))
	start := 0
	for end, line := range lines {
		last := end == len(lines)-1
		if end == start && strings.HasPrefix(strings.TrimSpace(line), "#") {
			start++
			continue
		}
		if end > start && !last && !mayCloseQuote(lines[start], line) {
			continue
		}
		at, entry := position{path, start + 1}, strings.Join(lines[start:end+1], "")
		if err := l.checkEntry(at, entry, peek); err != nil {
			return err
		}
		if err := dotenv.ParseWithFormat(strings.NewReader(entry), path, into, lookup, ""); err == nil {
			start = end + 1
		} else if last {
			return at.errorf("%s", dotenvLine.ReplaceAllString(firstLine(errors.Unwrap(err).Error()), ""))
		}
	}
	l.inEnv = slices.AppendSeq(l.inEnv, maps.Keys(missed))
	for i, line := range lines {
		if !strings.HasPrefix(strings.TrimSpace(line), "#") {
			l.warnUnset(position{path, i + 1}, line, func(name string) bool {
				_, defined := into[name]
				return missed[name] && !defined
			})
		}
	}
	return nil
}

// mayCloseQuote reports whether line has the quote that the line first opened.
func mayCloseQuote(first, line string) bool {
	i := strings.IndexAny(first, `"'`)
	if i < 0 {
		return false
	}
	quote := first[i : i+1]
	return strings.Contains(strings.NewReplacer(`\\`, "", `\`+quote, "").Replace(line), quote)
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// variable matches an escaped dollar sign, or a reference to a variable that has no default.
var variable = regexp.MustCompile(`\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})`)

// warnUnset adds one warning for each unset variable in text, unless the variable already has a warning.
func (l *loading) warnUnset(at position, text string, unset func(name string) bool) {
	for _, m := range variable.FindAllStringSubmatch(text, -1) {
		if name := m[1] + m[2]; name != "" && !l.unset[name] && unset(name) {
			l.unset[name] = true
			l.warn(at, "the variable %s is not set, so it is empty; write $$ for a literal $", name)
		}
	}
}

// resolveEnvironment adds the variables of a service's env files to its environment. The environment has precedence.
func (l *loading) resolveEnvironment(s *types.ServiceConfig, variables types.Mapping) {
	own := s.Environment.Resolve(variables.Resolve)
	all, outer := types.Mapping{}, own.ToMapping()
	maps.Copy(outer, variables)
	for _, f := range s.EnvFiles {
		var err error
		switch f.Format {
		case "":
			err = l.readEnv(f.Path, all, outer)
		case "raw":
			err = readRawEnv(f.Path, all)
		default:
			err = fmt.Errorf(`unknown format %q: the only format is "raw"`, f.Format)
		}
		if err != nil && (bool(f.Required) || !errors.Is(err, fs.ErrNotExist)) {
			l.reject("services."+s.Name+".env_file", filepath.Base(f.Path), "%w", err)
		}
	}
	s.Environment, s.EnvFiles = all.ToMappingWithEquals().OverrideBy(own), nil
}

// readRawEnv reads lines of NAME=VALUE, without quoting or interpolation.
func readRawEnv(path string, into types.Mapping) error {
	text, err := ReadText(path)
	for line := range strings.SplitSeq(text, "\n") {
		if name, value, ok := strings.Cut(strings.TrimLeft(line, " \t"), "="); ok && !strings.HasPrefix(name, "#") {
			into[name] = value
		}
	}
	return err
}
