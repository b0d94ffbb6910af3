package file

import (
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/cli"
)

func TestLoadAgreesWithTheLoaderOfDockerCompose(t *testing.T) {
	const service = "services: {a: {image: db, environment: {OWN: own, TAG: '${TAG:-none}', INHERITED: null}, env_file: [a.env, b.env]}}\n"
	const faster = "services: {a: {environment: {FAST: 'yes'}}}\n"
	for name, fs := range map[string]files{
		"a later file overrides an earlier one": {"a.env": "SYNC=on\n", "b.env": "SYNC=off\nOPTIONS=sync=${SYNC}\n"},
		"a later file uses an earlier one":      {"a.env": "SYNC=on\nBARE\n", "b.env": "OPTIONS=$SYNC $OWN\nSYNC=x$SYNC\nSYNC\n"},
		"the project has precedence":            {".env": "TAG=1\nTAG=2$TAG\nINHERITED=i\n", "a.env": "TAG=3\nSEEN=$TAG\nOWN=no\nB=$OWN\n"},
		"quotes":                                {"a.env": "A='x\n$y'\nexport B=\"1\\n$A\" # note\nC: d\n"},
		"the override file":                     {"compose.override.yml": faster},
		"COMPOSE_FILE":                          {".env": "COMPOSE_FILE=compose.yaml:fast.yaml\nCOMPOSE_PATH_SEPARATOR=:\n", "fast.yaml": faster},
		"COMPOSE_FILE and an override file":     {".env": "COMPOSE_FILE=compose.yaml\n", "compose.override.yml": faster},
	} {
		t.Run(name, func(t *testing.T) {
			fs["compose.yaml"] = service
			fs["a.env"], fs["b.env"] = fs["a.env"]+"\n", fs["b.env"]+"\n"
			ours := fs.load(t, Options{})
			options, err := cli.NewProjectOptions(nil, cli.WithName("p"), cli.WithOsEnv, cli.WithEnvFiles(), cli.WithDotEnv,
				cli.WithConfigFileEnv, cli.WithDefaultConfigPath)
			if err != nil {
				t.Fatal(err)
			}
			theirs, err := options.LoadProject(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			equal(t, "files", ours.Paths, theirs.ComposeFiles)
			equal(t, "variables", environment(ours, "a"), theirs.Services["a"].Environment.ToMapping())
		})
	}
}

func TestMissingFileOfComposeFileIsRefused(t *testing.T) {
	files{"compose.yaml": "services: {a: {image: db}}", ".env": "COMPOSE_FILE=gone.yaml"}.write(t)
	if _, err := Load(t.Context(), nil, Options{}); err == nil || !strings.Contains(err.Error(), `COMPOSE_FILE lists "gone.yaml"`) {
		t.Errorf("the error is %v", err)
	}
}
