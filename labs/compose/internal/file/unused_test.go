package file

import "testing"

func TestUnusedSetVariableGetsAWarning(t *testing.T) {
	project := files{
		"compose.yaml": `services:
  a: {image: a, env_file: a.env, environment: {MODE: "${sync:-no}", PASSED: null}}
  b: {image: b, environment: [LISTED]}
x-lab: {client: client.py, set: {declared: 1}}
`,
		"a.env":     "A=${in_env:-}\n",
		"client.py": "import lab, util\nlevel = lab.set.get('isolation')\n",
		"util.py":   "import lab\nn = lab.set['retries']\nmode = 'SYNC'\n",
	}
	const warning = `: neither the compose file nor the client's source has this name`
	for name, want := range map[string][]string{
		"sync": nil, "PASSED": nil, "LISTED": nil, "declared": nil, "in_env": nil, "isolation": nil, "retries": nil,
		"synk":     {`--set "synk"` + warning + `: did you mean "sync"?`},
		"syn":      {`--set "syn"` + warning + `: did you mean "sync"?`},
		"isolaton": {`--set "isolaton"` + warning + `: did you mean "isolation"?`},
		"MODE":     {`--set "MODE"` + warning},
	} {
		equal(t, name, project.load(t, Options{Set: map[string]string{name: "1"}}).Warnings, want)
	}
}
