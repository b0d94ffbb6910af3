//go:build linux && (amd64 || arm64)

package compose

import (
	"bytes"
	"crypto/rand"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"faultlab/labs/compose/internal/image/imagetest"
	"faultlab/nodes"
)

// sights is an observer that keeps the lines that testdata/fields/folder/see.sh prints.
type sights struct{ lines []string }

func (*sights) Event(time.Duration, nodes.ID, any) {}
func (*sights) Reached(nodes.ID, string)           {}

func (s *sights) Log(_ time.Duration, _ nodes.ID, line string) {
	if line, is := strings.CutPrefix(line, "see "); is {
		s.lines = append(s.lines, line)
	}
}

func fieldsImage(t *testing.T) string {
	return imagetest.Busybox(t, v1.Config{Env: []string{"UNSET=set"}},
		map[string]string{"/seed/file": "", "/skipped/file": "", "/hidden/file": ""})
}

// expectSights starts compared.yaml, and compares what its services see with seen.txt.
func expectSights(t *testing.T, image string, simulated bool) {
	s, err := Load(t.Context(), []string{"testdata/fields/compared.yaml"},
		Options{Simulated: simulated, Set: map[string]string{"image": image}})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var got sights
	c, err := s.Start(t.Context(), nodes.Spec{Topology: s.about.ground().Topology, Observer: &got})
	if err == nil {
		err = c.Close()
	}
	text, unread := os.ReadFile("testdata/fields/seen.txt")
	if err != nil || unread != nil {
		t.Fatal(err, unread)
	}
	want := strings.Split(strings.TrimSpace(string(text)), "\n")
	for _, line := range slices.Concat(want, got.lines) {
		if !slices.Contains(got.lines, line) {
			t.Errorf("no service sees %s", line)
		} else if !slices.Contains(want, line) {
			t.Errorf("seen.txt lacks %s", line)
		}
	}
}

func TestImagesSeeTheFieldsAsContainersDo(t *testing.T) { expectSights(t, fieldsImage(t), true) }

func TestComposeContainersSeeTheFieldsAsImagesInTheSimulatorDo(t *testing.T) {
	if os.Getenv("LAB_DOCKER") != "1" {
		t.Skip("*** SKIPPED: LAB_DOCKER is not 1: make test-docker")
	}
	tag := "faultlab/fields-test:" + rand.Text()
	image, err := tarball.ImageFromPath(strings.TrimPrefix(fieldsImage(t), "docker-archive:"), nil)
	reference, invalid := name.NewTag(tag)
	if err != nil || invalid != nil {
		t.Fatal(err, invalid)
	}
	var archive bytes.Buffer
	if err := tarball.Write(reference, image, &archive); err != nil {
		t.Fatal(err)
	}
	load := exec.Command("docker", "load")
	load.Stdin = &archive
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	defer exec.Command("docker", "image", "rm", tag).Run()
	expectSights(t, tag, false)
}

func TestImagesKeepOneDiskAtTwoPathsThroughFaults(t *testing.T) {
	s, _ := loadSimulated(t, withImage(busybox(t), `
  b:
    image: IMAGE
    working_dir: /backup
    command: sh -c 'echo "in $$(/bin/pwd) found=$$(ls /data | xargs)"; touch synced; sync; touch unsynced; sleep 1h'
    volumes: ["v:/data", "v:/backup"]
    tmpfs: ["/data/t:size=1m"]
volumes: {v: {}}`)+"  ignore: [tmpfs.size, nested-mounts]", nil)
	log := logOf(mustSimulate(t, s, 4*time.Second, "power-loss:b"), "b")
	expectText(t, log, "in /backup found=t\n", "in /backup found=synced t")
	if log := logOf(mustSimulate(t, s, 4*time.Second, "wipe:b"), "b"); strings.Count(log, "found=t") < 2 {
		t.Errorf("a wipe kept files:\n%s", log)
	}
}
