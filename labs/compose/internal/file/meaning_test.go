package file

import (
	"maps"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
)

// Earlier releases of compose-go, go-shellwords and the YAML parser lose or refuse each of these values.
func TestValuesMeanWhatDockerComposeReads(t *testing.T) {
	memory := func(s types.ServiceConfig) any { return int64(s.MemLimit) }
	variables := func(s types.ServiceConfig) any { return s.Environment.ToMapping() }
	restart := func(s types.ServiceConfig) any { return s.Restart }
	for _, test := range []struct {
		settings string
		others   files
		got      func(types.ServiceConfig) any
		want     any
	}{
		{settings: "mem_limit: 5e7", got: memory, want: int64(50_000_000)},
		{settings: "deploy: {resources: {limits: {memory: '4e9'}}}", got: memory, want: int64(4_000_000_000)},
		{
			settings: `command: --header a\tb\n`, want: []string{"--header", "a\tb\n"},
			got: func(s types.ServiceConfig) any { return []string(s.Command) },
		},
		{
			settings: "environment: [A=1, B=2]", got: variables, want: types.Mapping{"B": "2"},
			others: files{"compose.override.yaml": "services:\n  s: {environment: {A: !reset null}}\n"},
		},
		{
			settings: "volumes: [{type: tmpfs, target: /a, tmpfs: {mode: '1777'}}]", want: uint32(0o1777),
			got: func(s types.ServiceConfig) any { return uint32(s.Volumes[0].Tmpfs.Mode) },
		},
		{
			settings: "configs: [{source: c, mode: '0o440'}]\nconfigs: {c: {content: x}}", want: types.FileMode(0o440),
			got: func(s types.ServiceConfig) any { return *s.Configs[0].Mode },
		},
		{settings: "restart: always\n    deploy: {restart_policy: {condition: none}}", got: restart, want: "no"},
		{settings: "restart: on-failure\n    deploy: {restart_policy: {max_attempts: 2}}", got: restart, want: "on-failure:2"},
	} {
		t.Run(test.settings, func(t *testing.T) {
			project := files{"compose.yaml": "services:\n  s:\n    image: x\n    " + test.settings + "\n"}
			maps.Copy(project, test.others)
			equal(t, "value", test.got(project.load(t, Options{}).Project.Services["s"]), test.want)
		})
	}
}

func TestNestedIncludeReadsItsEnvFileFromAnyFolder(t *testing.T) {
	f := files{
		"project/compose.yaml":          "include: [stack/compose.yaml]\n",
		"project/stack/compose.yaml":    "include: [{path: db/compose.yaml, project_directory: db}]\n",
		"project/stack/db/compose.yaml": "services: {db: {image: x, environment: ['FSYNC=${FSYNC:-off}']}}\n",
		"project/stack/db/.env":         "FSYNC=always\n",
	}.load(t, Options{}, "project")
	equal(t, "FSYNC", environment(f, "db")["FSYNC"], "always")
}
