package docker_test

import (
	"strings"
	"testing"

	"faultlab/nodes/cluster/docker"
)

func TestComposeNamesResolveAsUnderDockerCompose(t *testing.T) {
	needShell(t, false)
	s := up(t, t.TempDir(), `
services:
  a: *idle
  web-1: {<<: *web, networks: {default: {aliases: [web, test-web-1]}}}
  web-2: {<<: *web, networks: {default: {aliases: [web, test-web-2]}}}
`, docker.ComposeOptions{})
	hosts := s.Hosts()
	a, one, two := hosts["a"].String(), hosts["web-1"].String(), hosts["web-2"].String()
	answers := func(query, want string) bool {
		got, _ := s.sh("a", "busybox nslookup "+query)
		return strings.Contains(got+" ", " "+want+" ")
	}
	for query, want := range map[string]string{
		"-type=a web.test_default": two, "-type=a test-a-1.test_default": a,
		one: "test-web-1.test_default", a: "test-a-1.test_default",
	} {
		if !answers(query, want) {
			t.Errorf("nslookup %s does not answer %s", query, want)
		}
	}
	must(t, s.Kill(t.Context(), "web-1"))
	s.until("web-1 leaves web", func() bool { return !answers("-type=a web", one) })
	if !answers("-type=a web", two) || !answers("-type=a web-1", one) {
		t.Error("a name has lost its last address")
	}
	must(t, s.Boot(t.Context(), "web-1"))
	s.until("web-1 returns", func() bool { return answers("-type=a web", one) })
}
