package file

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
)

// Releases of lab have accepted these files with these meanings. compose-go v2.18.0 or yaml v4.0.0 refuses or
// reinterprets each of them, which is why go.mod names earlier releases.
func TestUnusualValuesKeepTheirReleasedMeaning(t *testing.T) {
	home, err := os.UserHomeDir()
	if err != nil {
		t.Skip(err)
	}
	memory := func(s types.ServiceConfig) any { return int64(s.MemLimit) }
	variables := func(s types.ServiceConfig) any { return strings.Join(s.Environment.ToMapping().Values(), " ") }
	command := func(s types.ServiceConfig) any { return strings.Join(s.Command, " ") }
	source := func(s types.ServiceConfig) any { return s.Volumes[0].Source }
	for _, test := range []struct {
		settings string
		others   files
		got      func(types.ServiceConfig) any
		want     any
	}{
		{settings: "command: [wget, -O, -, a]", got: command, want: "wget -O - a"},
		{settings: "command: [get, a:]", got: command, want: "get a:"},
		{settings: "command: [cat, <<]", got: command, want: "cat <<"},
		{settings: `command: ["it\'s"]`, got: command, want: "it's"},
		{settings: "command: ['a'#comment\n    ]", got: command, want: "a"},
		{settings: "mem_limit: -1", got: memory, want: int64(-1)},
		{settings: "mem_limit: '100000000.5'", got: memory, want: int64(100000000)},
		{settings: "mem_limit: 1e9", got: memory, want: int64(0)},
		{settings: "mem_swappiness: 200", got: func(s types.ServiceConfig) any { return int64(s.MemSwappiness) }, want: int64(200)},
		{settings: "volumes: [{type: bind, source: ~name, target: /a}]", got: source, want: filepath.Join(home, "name")},
		{
			settings: "volumes: [{type: bind, source: '', target: /a}]", want: true,
			got: func(s types.ServiceConfig) any { return isFile(filepath.Join(s.Volumes[0].Source, "compose.yaml")) },
		},
		{settings: "environment: [A=$A]", others: files{".env": "=1\nA=2\n"}, got: variables, want: "A=2"},
		{
			settings: "environment: [A=1]", got: variables, want: "A=1",
			others: files{"compose.override.yaml": "services:\n  s: {environment: {A: !reset null}}\n"},
		},
	} {
		t.Run(test.settings, func(t *testing.T) {
			project := files{"compose.yaml": "services:\n  s: {image: x, " + test.settings + "}\n"}
			maps.Copy(project, test.others)
			f := project.load(t, Options{AllowHostAccess: true})
			equal(t, "value", test.got(f.Project.Services["s"]), test.want)
		})
	}
}
