//go:build linux

package examples_test

import (
	"encoding/json"
	"maps"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/internal/conviction"
	"faultlab/labs/examples"
)

// containerPackages has, for each example with images and regression files and for some systems in testdata, the
// Debian packages of its stand-in image and of its client's driver.
var containerPackages = map[string][]string{
	"go-libraries":     {"valkey-server"},
	"haproxy":          {"haproxy", "iproute2", "python3"},
	"rabbitmq":         {"rabbitmq-server", "python3-pika"},
	"mariadb-galera":   {"mariadb-server", "python3-pymysql"},
	"postgres-patroni": {"patroni", "python3-etcd", "postgresql", "etcd-server", "python3-psycopg"},
	"postgres-replica": {"postgresql", "gosu", "python3-psycopg"},
	"redis-sentinel":   {"redis-server", "gosu", "python3-redis"},
}

// TestComposeTheTrackRecord checks that each regression file fails with its symptom, and holds with its control.
func TestComposeTheTrackRecord(t *testing.T) {
	skipIfBrief(t)
	for _, name := range examples.Names() {
		if slices.Contains(moduleExamples(), name) {
			continue
		}
		for _, file := range slices.Sorted(maps.Keys(examples.Files(name))) {
			if path.Dir(file) != "regress" || strings.Contains(string(examples.Files(name)[file]), "on: sim") {
				continue
			}
			t.Run(name+"/"+strings.TrimSuffix(path.Base(file), ".yaml"), func(t *testing.T) {
				skipWithoutPackagesOf(t, name)
				p := newExample(t, name)
				symptom, control := p.commentValue(file, "symptom"), p.commentValue(file, "control")

				if reason := p.regressUntilFailure(file); !regexp.MustCompile(symptom).MatchString(reason) {
					t.Errorf("the reason does not match %q: %s", symptom, reason)
				}
				p.lab(passed, "regress", file, "--set", control)
			})
		}
	}
}

// regressUntilFailure repeats a regression file until it fails, for about [conviction.Attempts] runs. It returns the reason.
func (p *project) regressUntilFailure(file string) string {
	p.Helper()
	runs := 0
	for runs < conviction.Attempts() {
		status := p.start("regress", file, "--format", "json=regress.json").expectOneOf(failed, passed, unknown)
		var result struct {
			Regressions []struct {
				Reason string
				Runs   int
			}
		}
		p.must(json.Unmarshal([]byte(p.read("regress.json")), &result))
		if status == failed {
			return result.Regressions[0].Reason
		}
		runs += max(1, result.Regressions[0].Runs)
	}
	p.Fatalf("%s failed in none of %d runs", file, runs)
	return ""
}

// skipWithoutPackagesOf skips the test if a package that the example needs is not installed.
func skipWithoutPackagesOf(t *testing.T, example string) {
	t.Helper()
	if containerPackages[example] == nil {
		t.Fatalf("containerPackages has no entry for %s", example)
	}
	var missing []string
	for _, name := range containerPackages[example] {
		status, _ := exec.Command("dpkg-query", "--show", "--showformat=${Status}", name).Output()
		if !strings.HasSuffix(string(status), "ok installed") {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		t.Skipf("*** SKIPPED, THE TEST OF %s: apt-get install %s", example, strings.Join(missing, " "))
	}
}

// commentValue returns the value of the line "# key: value" in a file.
func (p *project) commentValue(file, key string) string {
	p.Helper()
	match := regexp.MustCompile(`(?m)^# ` + key + `: (.+)`).FindStringSubmatch(p.read(file))
	if match == nil {
		p.Fatalf("%s has no comment line %q", file, key)
	}
	return match[1]
}
