package databases

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

func TestAnImageIsDerivedFromAnUnpreparedOne(t *testing.T) {
	if os.Getenv("LAB_DOCKER") == "" {
		t.Skip("LAB_DOCKER is not set: make test-docker")
	}
	name := func(tag string) string {
		ref := fmt.Sprintf("lab-test-%d:%s", os.Getpid(), tag)
		t.Cleanup(func() { exec.Command("docker", "rmi", ref).Run() })
		return ref
	}
	system := Postgres().System
	installed, err := docker.Build(t.Context(), docker.Recipe{System: system, Tag: name("installed")})
	if errors.As(err, new(*docker.Cannot)) {
		t.Skipf("*** SKIPPED, THE IMAGE OF A DATABASE: %v", err)
	} else if err != nil {
		t.Fatal(err)
	}
	// The base has PostgreSQL's files, but no database, user, /tmp or entry point.
	base, recipe := name("base"), "FROM scratch\nENV PGPORT=6000\n"
	for _, folder := range []string{"/usr", "/bin", "/lib", "/lib64"} {
		if _, err := os.Stat(folder); err == nil {
			recipe += fmt.Sprintf("COPY --from=%s %s %[2]s\n", installed, folder)
		}
	}
	build := exec.Command("docker", "build", "--tag", base, "-")
	build.Stdin, build.Env = strings.NewReader(recipe), append(os.Environ(), "DOCKER_BUILDKIT=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	_, err = docker.Build(t.Context(), docker.Recipe{System: Redis().System, From: base, Tag: name("redis")})
	if !errors.As(err, new(*docker.BadImage)) || !strings.Contains(err.Error(), "redis-server") {
		t.Errorf("for an image without Redis: %v; want a BadImage that names redis-server", err)
	}

	derived, err := docker.Build(t.Context(), docker.Recipe{System: system, From: base, Tag: name("derived")})
	if err != nil {
		t.Fatal(err)
	}
	topology := nodes.Topology{Members: []nodes.Member{{ID: "n0"}}}
	c, err := docker.StartImage(nodes.Spec{System: system, Topology: topology}, derived)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var reply any
	answered := false
	c.Call(nodes.Member{ID: "c1"}, "n0", readAndAppend(), recoverWithin, func(r any, _ bool) { reply, answered = r, true })
	for !answered {
		if err := c.Run(c.Now() + dialAgain); err != nil {
			t.Fatal(err)
		}
	}
	if got := fmt.Sprint(reply); got != `{[["r" 1 null] ["append" 1 7]]}` {
		t.Errorf("the first transaction returned %s", got)
	}
}
