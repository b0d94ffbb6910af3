package compose

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs/compose/internal/goprogram"
	"faultlab/nodes/cluster/gosim"
)

// This file turns the entry point and the command of a service into the arguments of its Go program.

// A commandLine is the entry point and the command of a service, without a shell.
type commandLine struct {
	words []string
	delay time.Duration // of a sleep that precedes the program
	named bool          // the first word is definitely the name of the program
}

var (
	shells   = []string{"sh", "bash", "ash", "dash"}
	wrappers = []string{"tini", "dumb-init", "env", "gosu", "su-exec", "go", "wait-for", "wait-for-it", "dockerize"}

	shellFlags   = regexp.MustCompile(`^-[eux]*c[eux]*$`)
	shellSyntax  = regexp.MustCompile("[|&;<>()$`*~#\n]|^\\w+=")
	leadingSleep = regexp.MustCompile(`^\s*sleep +(\d{1,6}(?:\.\d+)?)([smh]?) *(?:&&|;|\n)`)
	variable     = regexp.MustCompile(`\$([A-Za-z_]\w*|\{[A-Za-z_]\w*\})`)
)

// readCommand returns the command line of a service. It accepts a shell only if the shell starts one program,
// possibly after a sleep.
func readCommand(service types.ServiceConfig, env map[string]string) (commandLine, error) {
	const advice = ":\nwrite the program's arguments as a list, or in x-lab-go as {package: ..., args: [...]},\n" +
		"or run the service's image with x-lab-go: false"
	line := commandLine{words: slices.Concat(service.Entrypoint, service.Command), named: service.Entrypoint != nil}
	if len(line.words) == 0 {
		return line, nil
	}
	if words := line.words; slices.Contains(shells, path.Base(words[0])) {
		plain := false
		if len(words) == 3 && shellFlags.MatchString(words[1]) {
			var script string
			line.delay, script = cutSleep(words[2])
			line.words, plain = splitScript(script, env)
		}
		if line.named = true; !plain {
			return line, fmt.Errorf("a Go service has no shell, and this script does more than start a program%s", advice)
		}
	}
	if first := path.Base(line.words[0]); slices.Contains(wrappers, first) || path.Ext(first) == ".sh" && first[0] != '-' {
		return line, fmt.Errorf("a Go service has only its program, so it cannot run %s%s", first, advice)
	}
	return line, nil
}

// cutSleep splits a script such as "sleep 3 && exec server" into the duration of the sleep and the rest.
func cutSleep(script string) (delay time.Duration, rest string) {
	match := leadingSleep.FindStringSubmatch(script)
	if match == nil {
		return 0, script
	}
	delay, _ = time.ParseDuration(match[1] + cmp.Or(match[2], "s")) // the pattern admits only valid durations
	return delay, script[len(match[0]):]
}

// splitScript returns the words of a script such as "exec server --id $HOSTNAME". ok is false for any other script.
func splitScript(script string, env map[string]string) (words types.ShellCommand, ok bool) {
	script = strings.TrimSpace(strings.ReplaceAll(script, "\\\n", ""))
	ok = !strings.Contains(script, "$") || !strings.ContainsAny(script, `'\`) // which could make the $ literal
	script = variable.ReplaceAllStringFunc(script, func(reference string) string {
		value := os.Expand(reference, func(name string) string { return env[name] })
		ok = ok && !strings.ContainsAny(value, `"'\`)
		return value
	})
	if !ok || shellSyntax.MatchString(script) || words.DecodeMapstructure(script) != nil {
		return nil, false
	}
	if len(words) > 0 && words[0] == "exec" {
		words = words[1:]
	}
	return words, len(words) > 0
}

// arguments returns the command line with the name of the program as its first word.
func (line commandLine) arguments(source goprogram.Source, image string, mounts []gosim.Mount) []string {
	if len(line.words) > 0 && (line.named || namesProgram(line.words[0], source, image, mounts)) {
		return line.words
	}
	return append([]string{source.Name}, line.words...)
}

// namesProgram reports whether the first word of a command is the program, and not an argument for the image's entry
// point. The word is the program if it is the name of the package, the binary or the image, or if it looks like the
// path of an executable.
func namesProgram(word string, source goprogram.Source, image string, mounts []gosim.Mount) bool {
	name := path.Base(word)
	mounted := func(m gosim.Mount) bool { return strings.HasPrefix(word+"/", m.Target+"/") }
	switch {
	case strings.HasPrefix(word, "-") || strings.ContainsAny(word, ":="):
		return false
	case name != word:
		return !slices.ContainsFunc(mounts, mounted) && (path.Ext(name) == "" || name == source.Name)
	}
	repository, _, _ := strings.Cut(path.Base(strings.Split(image, "@")[0]), ":")
	unversioned := versionSuffix.ReplaceAllString(source.Name, "")
	return slices.Contains(append(strings.Split(source.ImportPath, "/"), source.Name, unversioned, repository), name)
}

var versionSuffix = regexp.MustCompile(`[-_.]v?\d.*`)
