package compose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestContainersRefuseUpgradeThatHasNoImage(t *testing.T) {
	const services = "services: {a: {x-lab-go: ./v1}, b: {image: db}}\n"
	for _, c := range []struct{ upgrade, fault, want string }{
		{"a: ./v2, b: 'db:2'", "upgrade:a:image=./v2", ""},
		{"a: ./v2", "upgrade:a:image=./v3", `"./v3" is not a valid image`},
		{"a: A B", "kill", `"A B" is not a valid image`},
		{"b: ./v2", "kill", `"./v2" is not a valid image`},
	} {
		path := filepath.Join(t.TempDir(), "compose.yaml")
		if err := os.WriteFile(path, []byte(services+"x-lab: {upgrade: {"+c.upgrade+"}}"), 0o666); err != nil {
			t.Fatal(err)
		}
		s, err := Load(t.Context(), []string{path}, Options{PlanOnly: true, Command: []string{"true"}})
		if err == nil {
			_, err = s.Faults([]string{c.fault})
			s.Close()
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
