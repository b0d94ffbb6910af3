package cli

import (
	"bytes"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"faultlab/cmd/internal/store"
)

func TestARequestRunsOnlyProgramsThatTheCommandLineAllows(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the marker program is a shell script")
	}
	t.Setenv(nodeArgs, "typed")
	dir := t.TempDir()
	program, mark := filepath.Join(dir, "marker"), filepath.Join(dir, "ran")
	if err := os.WriteFile(program, []byte("#!/bin/sh\n: > '"+mark+"'\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	// A stored run that names the program, as one copied from another machine may.
	lab(t, "run", "register", "--nemesis", "none", "--time", "1s", "--calm", "1s", "--store", dir)
	folder, err := store.Store{Dir: dir}.Find(nil)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(folder, "run.json"))
	if err == nil {
		text = bytes.Replace(text, []byte(`"on": "sim"`), []byte(`"on": "process", "program": [`+strconv.Quote(program)+`]`), 1)
		err = os.WriteFile(filepath.Join(folder, "run.json"), text, 0o666)
	}
	if err != nil {
		t.Fatal(err)
	}
	again := "/again/register/" + filepath.Base(folder)

	address, end := serving(t, "--store", dir)
	post(t, address+"/hand", url.Values{"lab": {"register"}, "on": {"sim"}, "seed": {"1"}})
	servedPage(t, address+"/hand/1", "Client success rate")
	for _, c := range []struct {
		route string
		form  url.Values
	}{
		{"/new", url.Values{"lab": {"register"}, "on": {"process"}, "nemesis": {"upgrade:bin=" + program}}},
		{"/hand/1", url.Values{"do": {"fault"}, "fault": {"upgrade:bin=" + program}}},
		{again, url.Values{"do": {"replay"}}},
		{again, url.Values{"do": {"shrink"}}},
	} {
		answer, err := browser.PostForm(address+c.route, c.form)
		if err != nil {
			t.Fatal(err)
		}
		page, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		if answer.StatusCode < 400 || !strings.Contains(string(page), "with --allow") {
			t.Errorf("%s %v: status %d", c.route, c.form, answer.StatusCode)
		}
	}
	end()
	if _, err := os.Stat(mark); err == nil {
		t.Fatal("the program ran without --allow")
	}

	t.Chdir(dir)
	address, end = serving(t, "--store", dir, "--allow", "./marker")
	defer end()
	post(t, address+again, url.Values{"do": {"replay"}})
	servedPage(t, address+"/job/1", "Open the report")
	if _, err := os.Stat(mark); err != nil {
		t.Errorf("the allowed program did not run: %v", err)
	}
}
