package dockerfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/mattn/go-shellwords"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
)

// This file interprets the commands of RUN.

// harmless has the commands that change neither a Go program nor its settings.
var harmless = strings.Fields(`apk apt apt-get dnf microdnf yum update-ca-certificates adduser addgroup useradd groupadd
	chmod chown setcap strip upx set echo ls pwd true`)

var (
	// harmlessOutput matches the redirections that a Go program does not notice.
	harmlessOutput = regexp.MustCompile(`\s[12&]?>>?\s*(&[12]|/dev/null|/etc/(passwd|group|timezone)\b)`)
	withDefault    = regexp.MustCompile(`\$\{\w+:?[-+][^}]*\}`)
	substitution   = regexp.MustCompile("\\$\\(|`")
	assignment     = regexp.MustCompile(`^[A-Za-z_]\w*=`)
)

// A script is the state of the shell of one RUN.
type script struct {
	*reader
	dir string
	env types.Mapping
}

// run applies RUN.
func (r *reader) run(n *parser.Node, words []string) error {
	image := r.current()
	for _, flag := range n.Flags {
		options, isMount := strings.CutPrefix(flag, "--mount=")
		mount := types.NewMapping(strings.Split(options, ","))
		if !isMount || cmp.Or(mount["type"], "bind") != "bind" {
			continue
		}
		before := maps.Clone(image.files)
		source := cmp.Or(mount["source"], mount["src"], ".")
		target := cmp.Or(mount["target"], mount["dst"], mount["destination"])
		if err := r.copyFrom(mount["from"], []string{source}, target); err != nil {
			return err
		}
		mounted := maps.Clone(image.files)
		defer maps.DeleteFunc(image.files, func(name string, e entry) bool {
			_, existed := before[name]
			was, isMounted := mounted[name]
			return !existed && isMounted && was == e
		})
	}
	s := &script{reader: r, dir: image.WorkingDir, env: r.variables()}
	switch {
	case n.Attributes["json"]:
		return s.execute(words)
	case len(n.Heredocs) == 1 && len(strings.Fields(words[0])) == 1:
		return s.interpret(n.Heredocs[0].Content)
	}
	return s.interpret(words[0])
}

// interpret runs simple commands that are separated by &&, semicolons or line breaks.
func (s *script) interpret(text string) error {
	text = harmlessOutput.ReplaceAllString(strings.ReplaceAll(text, "\\\n", " "), "")
	for line := range strings.Lines(text) {
		for rest := strings.TrimSpace(line); rest != "" && rest[0] != '#'; {
			var err error
			rest = withDefault.ReplaceAllStringFunc(rest, func(reference string) string {
				value, invalid := s.expand(reference, s.env)
				err = cmp.Or(err, invalid)
				return value
			})
			p := shellwords.Parser{ParseEnv: true, Getenv: func(name string) string { return s.env[name] }}
			words, invalid := p.Parse(rest)
			if err := cmp.Or(err, invalid); err != nil {
				return fmt.Errorf("lab cannot read the script: %w", err)
			}
			operator := ";"
			if p.Position >= 0 {
				operator = string([]rune(rest)[p.Position:])
			}
			if operator[0] != ';' && !strings.HasPrefix(operator, "&&") {
				return errors.New("lab cannot apply a pipe, a redirection or a condition")
			}
			rest = strings.TrimLeft(operator, ";& \t")
			if err := s.execute(words); err != nil {
				return err
			}
		}
	}
	return nil
}

// execute runs one command.
func (s *script) execute(words []string) error {
	env := s.env.Clone()
	computed := slices.ContainsFunc(words, substitution.MatchString)
	for len(words) > 0 && (words[0] == "export" || words[0] == "env" || assignment.MatchString(words[0])) {
		if name, value, assigns := strings.Cut(words[0], "="); assigns {
			env[name] = value
		}
		words = words[1:]
	}
	switch {
	case len(words) > 0 && slices.Contains(harmless, path.Base(words[0])):
		return nil
	case computed:
		return errors.New("lab cannot compute the output of a command")
	case len(words) == 0:
		s.env = env
		return nil
	}
	image, name := s.current(), path.Base(words[0])
	operands := slices.DeleteFunc(slices.Clone(words[1:]), func(word string) bool { return strings.HasPrefix(word, "-") })
	switch {
	case name == "go" && len(words) > 1:
		return s.goCommand(words[1], words[2:], env)
	case name == "cd" && len(operands) == 1:
		s.dir = resolve(s.dir, operands[0])
	case name == "mkdir":
		image.makeFolders(s.dir, operands...)
	case name == "rm":
		maps.DeleteFunc(image.files, func(file string, e entry) bool {
			return slices.ContainsFunc(operands, func(pattern string) bool {
				_, covered := match(resolve(s.dir, pattern), file, e)
				return covered
			})
		})
	case (name == "cp" || name == "ln") && len(operands) == 2 && operands[1] == "/etc/localtime":
	case (name == "cp" || name == "mv") && len(operands) == 2 && image.files[resolve(s.dir, operands[0])] != (entry{}):
		from := resolve(s.dir, operands[0])
		moved := image.files[from]
		if name == "mv" {
			delete(image.files, from)
		}
		image.place(map[string]entry{"": moved}, path.Base(from), s.dir, operands[1])
	default:
		return fmt.Errorf("lab cannot apply the command %s", name)
	}
	return nil
}
