package file

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLoadRefusesMultiplyingVariables(t *testing.T) {
	// chain defines A0 to An. Each variable is ten times as long as the one before it.
	chain := func(n int) string {
		text := "A0=xxxxxxxxxx\n"
		for i := range n {
			text += fmt.Sprintf("A%d=%s\n", i+1, strings.Repeat(fmt.Sprintf("${A%d}", i), 10))
		}
		return text
	}
	const service = "services:\n  a:\n    image: a\n"
	many := strings.Repeat("$A5", 10_000)
	for _, c := range []struct{ compose, dotEnv, want string }{
		{service, chain(12), ".env:8: "},
		{service, strings.NewReplacer("=", `="`, "\n", `" `).Replace(chain(12)), ".env:1: "},
		{service, chain(5) + `B="` + strings.Repeat(`\0044{A5}`, 1000) + `"`, ".env:7: "},
		{service + "    env_file: .env\n", chain(5) + "B=\"first line\n" + many + "\"\n", ".env:7: "},
		{service + "    command: " + many + "\n", chain(5), "compose.yaml:4: "},
		{service + "x-lab: {set: {b: " + many + "}}\n", chain(5), "compose.yaml:4: "},
		{service + "    command: " + strings.Repeat("${B:-x}", 20_000) + "\n", "", "compose.yaml:4: "},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"compose.yaml": c.compose, ".env": c.dotEnv} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		_, err := Load(t.Context(), []string{dir}, Options{})
		if want := c.want + errExpansion.Error(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: error %v, want %q", c.compose, err, want)
		}
	}
}

func TestEnvFileMayHaveALongQuotedValue(t *testing.T) {
	value := strings.Repeat(`"name": "a line of a JSON document",`+"\n", 2000)
	path := filepath.Join(t.TempDir(), ".env")
	if err := os.WriteFile(path, []byte("A='"+value+"'\nB=${A}\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	variables := map[string]string{}
	if err := newLoading(Options{}).readEnv(path, variables, nil); err != nil || variables["B"] != value {
		t.Errorf("B has %d bytes, want %d; error %v", len(variables["B"]), len(value), err)
	}
}
