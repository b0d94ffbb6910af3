package file

import (
	"strings"
	"testing"
)

func TestUnusedSetVariableIsRefused(t *testing.T) {
	project := files{
		"compose.yaml": `services:
  a: {image: a, env_file: a.env, environment: {MODE: "${sync:-no}", PASSED: null}}
  b: {image: b, environment: [LISTED]}
x-lab: {client: client.py, set: {declared: 1}}
`,
		"a.env":     "A=${in_env:-}\n",
		"client.py": "import lab, util\nlevel = lab.set.get('isolation')\n",
		"util.py":   "import lab\nn = lab.set['retries']\nmode = 'SYNC'\n",
		"server.py": "import os\nmode = os.environ['MODE']\n",
	}
	for name := range strings.FieldsSeq("sync PASSED LISTED declared in_env isolation retries COMPOSE_PROFILES") {
		project.load(t, Options{Set: map[string]string{name: "1"}})
	}
	for name, hint := range map[string]string{
		"synk": `: did you mean "sync"?`, "isolaton": `: did you mean "isolation"?`, "MODE": "", "level": "", "COMPOSE_FILES": "",
	} {
		got := project.refusal(t, Options{Set: map[string]string{name: "1"}})
		if !strings.HasPrefix(got, `--set "`+name+`": the compose file has no such variable`+hint) {
			t.Errorf("%s: got the error %s", name, got)
		}
	}
}

func TestClientWithoutSourceGetsOnlyDeclaredVariables(t *testing.T) {
	project := files{"compose.yaml": service + "x-lab: {client: java -jar client.jar, set: {level: 1}}\n"}
	project.load(t, Options{Set: map[string]string{"level": "2"}})
	if got := project.refusal(t, Options{Set: map[string]string{"other": "2"}}); !strings.Contains(got, "a default in x-lab.set") {
		t.Errorf("got the error %s", got)
	}
}

func TestUnknownProfileIsRefused(t *testing.T) {
	const text = service + "  b: {image: b, profiles: [replica]}\n"
	equal(t, "flag", files{"compose.yaml": text}.refusal(t, Options{Profiles: []string{"replicas"}}),
		`--profile: unknown profile "replicas": did you mean "replica"?`)
	equal(t, "field", files{"compose.yaml": text + "x-lab: {profiles: [other]}"}.refusal(t, Options{}),
		`compose.yaml:5: x-lab.profiles: unknown profile "other": choose from replica`)
}

func TestSettingsOfAnIncludedFileAreRefusedUnlessIgnored(t *testing.T) {
	project := files{"compose.yaml": "include: [db.yaml]\n", "db.yaml": service + "x-lab: {quorums: [a]}\n"}
	if got := project.refusal(t, Options{}); !strings.HasPrefix(got, "db.yaml:4: lab does not read x-lab in an included file") {
		t.Errorf("got the error %s", got)
	}
	project["compose.yaml"] += "x-lab: {ignore: [include]}\n"
	project.load(t, Options{})
}

func TestDeclaredVariableThatLooksMisspeltCanBeWaived(t *testing.T) {
	const text = "services: {a: {image: a, user: '${node:-}'}}\nx-lab: {client: java -jar client.jar, set: {mode: 1}"
	if got := (files{"compose.yaml": text + "}"}).refusal(t, Options{}); !strings.Contains(got, "add set.mode to x-lab.ignore") {
		t.Errorf("got the error %s", got)
	}
	files{"compose.yaml": text + ", ignore: [set.mode]}"}.load(t, Options{})
}
