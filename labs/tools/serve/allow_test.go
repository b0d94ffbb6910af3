package serve

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func TestAListOfFaultsNamesOnlyAllowedPrograms(t *testing.T) {
	allowed := allowList{"/opt/new"}
	for value, want := range map[string]string{ // "": refused
		"kill, slow:delay=200ms":              `kill," slow:delay=200ms"`,
		"all":                                 "all",
		"upgrade:one:bin=/opt/new":            "upgrade:one:bin=/opt/new",
		"kill\nupgrade:bin=/opt/x":            "kill",
		"upgrade:bin=/opt/x":                  "",
		"kill, upgrade:one:for=1s:bin=/opt/x": "",
		`kill,"upgrade:bin=/opt/x"`:           "",
		`"upgrade:bin=/opt/new,x"`:            "",
		"upgrade:bin=/opt/new:bin=/opt/x":     "",
		"upgrade:bin=/opt/link/../new":        "",
		"upgrade:BIN=/opt/x":                  "",
	} {
		if got, err := allowed.nemesis(value); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q, %v; want %q", value, got, err, want)
		}
	}
}

func TestAStoredRunNamesOnlyWhatIsAllowed(t *testing.T) {
	allowed := allowList{"/bin/python3", "/opt/node.py", "store:1", "sync=7s"}
	sync := nodes.Setting{Name: "sync", Values: []string{"2m", "always"}, Open: true}
	lab := labs.Lab{System: nodes.System{Server: &nodes.Server{Settings: []nodes.Setting{sync}}}}
	set := func(value string) labs.Options {
		return labs.Options{Settings: labs.NewSettings(map[string]string{"sync": value})}
	}
	for _, c := range []struct {
		run     labs.Run
		refused string
	}{
		{labs.Run{Options: labs.Options{Program: []string{"/bin/python3", "/opt/node.py"}}}, ""},
		{labs.Run{Options: labs.Options{Program: []string{"/bin/python3", "/opt/x.py"}}}, "/opt/x.py"},
		{labs.Run{Options: labs.Options{Program: []string{"/opt/x"}}}, "/opt/x"},
		{labs.Run{Options: labs.Options{Image: "store:1"}}, ""},
		{labs.Run{Options: labs.Options{Image: "store:2"}}, "store:2"},
		{labs.Run{Schedule: nemesis.Schedule{{Kind: "upgrade", Bin: "/opt/x"}}}, "/opt/x"},
		{labs.Run{Options: set("always")}, ""},
		{labs.Run{Options: set("7s")}, ""},
		{labs.Run{Options: set("1s\ninclude x")}, "sync=1s\ninclude x"},
	} {
		got := &forbidden{}
		if err := allowed.run(&c.run, lab); err != nil && !errors.As(err, &got) || got.name != c.refused {
			t.Errorf("got %v, want %q refused", err, c.refused)
		}
	}
}

func TestAPageIsNotMadeFromFilesOutsideTheStore(t *testing.T) {
	dir, lab := t.TempDir(), register.Lab()
	o := labs.Options{Seed: 1, Time: time.Second, Calm: time.Second, On: "sim", Start: simulated, Nemesis: []string{"none"}}
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	web := served(t, Options{Store: dir})
	for name, linked := range map[string]string{"a": "history.jsonl", "b": "nodes/n1/log", "c": "nodes"} {
		folder, err := run.Save(filepath.Join(dir, "register", name), labs.Origin{}, lab.System, nil)
		if err != nil {
			t.Fatal(err)
		}
		page := web.URL + "/run/register/" + name + "/"
		if status, _ := get(t, page); status != http.StatusOK {
			t.Fatalf("without a link: status %d", status)
		}
		inside, outside := filepath.Join(folder, linked), filepath.Join(t.TempDir(), "moved")
		if err := errors.Join(os.Rename(inside, outside), os.Symlink(outside, inside)); err != nil {
			t.Skip(err)
		}
		if status, text := get(t, page); status != http.StatusNotFound || !strings.Contains(text, "inside the store") {
			t.Errorf("%s is a link out of the store: status %d", linked, status)
		}
	}
}
