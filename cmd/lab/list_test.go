package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestTheListOfLabsFitsOnOneScreen(t *testing.T) {
	list := func(args ...string) string {
		out, err := exec.Command(program(t), append([]string{"list"}, args...)...).Output()
		if err != nil {
			t.Fatalf("lab list %v: %v", args, err)
		}
		return string(out)
	}
	overview := list()
	lines := strings.Split(strings.TrimSuffix(overview, "\n"), "\n")
	if len(lines) > 40 {
		t.Errorf("lab list prints %d lines:\n%s", len(lines), overview)
	}
	for _, line := range lines {
		if utf8.RuneCountInString(line) > 80 {
			t.Errorf("a line is wider than 80 columns: %s", line)
		}
	}
	names := regexp.MustCompile(`(?m)^[a-z-]+`).FindAllString(list("labs"), -1)
	if len(names) < 14 {
		t.Fatalf("lab list labs names only %v", names)
	}
	for _, name := range names {
		if !regexp.MustCompile(`\s` + name + `[\s,]`).MatchString(overview) {
			t.Errorf("lab list does not name %s", name)
		}
	}
}
