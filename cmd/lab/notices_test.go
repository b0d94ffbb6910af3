package main

import (
	"debug/buildinfo"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

func TestAnArchiveHasTheLicenceOfEveryLinkedModule(t *testing.T) {
	if testing.Short() || runtime.GOOS != "linux" {
		t.Skip("it builds a package, which needs GNU tar")
	}
	clone := newSnapshot(t).repository
	info, err := buildinfo.ReadFile(program(t))
	if err != nil || len(info.Deps) == 0 {
		t.Fatal("the program lists no modules: ", err)
	}
	// With a docker command that always fails, no image is left behind.
	c := exec.Command("bash", "-euc", `
		cp "$LAB" lab && mkdir stub && ln -s /bin/false stub/docker
		PATH=$PWD/stub:$PATH docker/package 0 >&2
		(cd dist && grep -F .tar.gz SHA256SUMS | sha256sum --check >&2)
		tar xzOf dist/lab-0-linux-*.tar.gz --wildcards '*/THIRD_PARTY_NOTICES'`)
	var stderr strings.Builder
	c.Dir, c.Env, c.Stderr = clone, append(os.Environ(), "LAB="+program(t)), &stderr
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &stderr)
	}
	sections := map[string]string{}
	for section := range strings.SplitSeq(string(out), "\n======== ") {
		title, text, _ := strings.Cut(section, "\n")
		sections[title] = strings.ToLower(text)
	}
	titles := []string{"Go " + info.GoVersion}
	for _, m := range info.Deps {
		titles = append(titles, m.Path+" "+m.Version)
	}
	for _, title := range titles {
		if text := sections[title]; !strings.Contains(text, "permission") && !strings.Contains(text, "warrant") {
			t.Errorf("no licence text for %s", title)
		}
	}
}
