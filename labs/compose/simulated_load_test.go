//go:build linux && (amd64 || arm64)

package compose

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/goprogram"
)

const mainPackage = "package main\n\nfunc main() {}\n"

// project has the programs that the tests of this file name.
var project = map[string]string{
	"go.mod":              "module acme.com/kv/v2\n\ngo 1.24\n\nrequire go.etcd.io/etcd/server/v3 v3.5.2\n",
	"main.go":             mainPackage,
	"cmd/store/main.go":   mainPackage,
	"cmd/tool/main.go":    mainPackage,
	"one/cmd/only/a.go":   mainPackage,
	"one/testdata/x/a.go": mainPackage,
	"library/a.go":        "package library\n",
	"broken/main.go":      "package main\n\nfunc main() { undefined() }\n",
	"cgo/main.go":         "package main\n\nfunc main() { inC() }\n",
	"cgo/c.go":            "package main\n\nimport \"C\"\n\nfunc inC() {}\n",
	"client.py":           "",
	"script":              "#!/bin/sh\n",
}

func projectWith(t *testing.T, compose string) string {
	files := map[string]string{"compose.yaml": compose}
	for name, text := range project {
		files[name] = text
	}
	return withBinaries(t, files)
}

func TestServiceDefinitionSelectsGoProgramAndArguments(t *testing.T) {
	const store = "x-lab-go: ./cmd/store, "
	for service, want := range map[string]string{
		"x-lab-go: .":                           ".: kv",
		"x-lab-go: cmd/store":                   "cmd/store: store",
		"x-lab-go: cmd/store/main.go":           "cmd/store/main.go: main",
		"x-lab-go: a.com/db/v2@v2.1.0":          "a.com/db/v2@v2.1.0: db",
		"x-lab-go: {package: ., dir: cmd/tool}": ".: tool",

		"image: ./cmd/store":                                    "./cmd/store: store",
		"image: bin/server, command: -v":                        "bin/server: server|-v",
		"image: go.etcd.io/etcd/server/v3":                      "go.etcd.io/etcd/server/v3: server",
		"build: one, command: serve":                            "./one/cmd/only: only|serve",
		"build: ., command: /app/tool -v":                       "./cmd/tool: /app/tool|-v",
		"image: a/b, command: /usr/bin/server -v":               "bin/server: /usr/bin/server|-v",
		"x-lab-go: go.etcd.io/etcd/server/v3, command: etcd -v": "go.etcd.io/etcd/server/v3: etcd|-v",

		store + "command: store serve":                  "./cmd/store: store|serve",
		store + "command: serve -v":                     "./cmd/store: store|serve|-v",
		store + "command: db -v, image: 'acme/db:1'":    "./cmd/store: db|-v",
		store + "command: ./app -v":                     "./cmd/store: ./app|-v",
		store + "command: /etc/app.yaml":                "./cmd/store: store|/etc/app.yaml",
		store + "command: /data/x, volumes: [/data]":    "./cmd/store: store|/data/x",
		store + "command: 'http://a/b'":                 "./cmd/store: store|http://a/b",
		store + "entrypoint: [app, -a], command: serve": "./cmd/store: app|-a|serve",
		store + "entrypoint: [], command: app -v":       "./cmd/store: app|-v",

		store + `command: [sh, -c, 'sleep 1.5 && exec app -v']`:               "./cmd/store: app|-v",
		store + `command: [sh, -c, 'exec app --id $$HOSTNAME "a b"']`:         "./cmd/store: app|--id|a|a b",
		"x-lab-go: {package: ./cmd/store, args: -a b}, command: sh -c 'a; b'": "./cmd/store: store|-a|b",
		"x-lab-go: {package: ./cmd/store, args: []}, command: serve":          "./cmd/store: store",
	} {
		f, err := file.Load(t.Context(), []string{projectWith(t, "services: {a: {"+service+"}}"+setClient)},
			file.Options{Simulated: true})
		if err != nil {
			t.Errorf("%s: %v", service, err)
			continue
		}
		s := &System{file: f, simulation: &simulation{}, options: Options{Note: func(string) {}}}
		if err := s.planServices(); err != nil {
			t.Fatalf("%s: %v", service, err)
		}
		if got := s.simulation.programs()[0].source.Label + ": " + strings.Join(s.simulation.services[0].Program.Args, "|"); got != want {
			t.Errorf("%s: got %s, want %s", service, got, want)
		}
	}
}

func TestAServiceWithoutOneUsableGoProgramRunsItsImage(t *testing.T) {
	for _, service := range []string{
		"image: redis", "build: cmd", "build: library", "build: one, x-lab-go: false", "build: one, entrypoint: /start.sh",
		"build: cgo",
	} {
		f, err := file.Load(t.Context(), []string{projectWith(t, "services: {a: {"+service+"}}"+setClient)},
			file.Options{Simulated: true})
		if err != nil {
			t.Fatalf("%s: %v", service, err)
		}
		s := &System{file: f, simulation: &simulation{}, options: Options{Note: func(string) {}}}
		if s.simulation.builder, err = goprogram.NewBuilder(func(string) {}); err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if err := s.planServices(); err != nil {
			t.Fatalf("%s: %v", service, err)
		}
		if s.tryInferredPrograms(t.Context()); !s.simulation.plans["a"].runsImage {
			t.Errorf("%s: the programs are %v", service, s.simulation.programs())
		}
	}
}

func TestSimulatorRefusesUnsupportedSettingsWithLineNumber(t *testing.T) {
	service := func(keys ...string) string {
		return "services:\n  a:\n    " + strings.Join(keys, "\n    ") + setClient
	}
	client := func(value string) string {
		return "services: {a: {command: server}, b: {command: server}}\nx-lab:\n  workload: set\n  client: " + value
	}
	const server = "x-lab-go: bin/server"
	for _, c := range [][2]string{
		{service("command: redis"), "2: services.a: the simulator needs the service's image or Go program:\nadd image"},
		{service("command: redis", "scale: 2"), "2: services.a: the simulator needs"},
		{service("x-lab-go: false"), "3: services.a.x-lab-go: the value must be a path or a Go package"},
		{service("x-lab-go: [a]"), "3: services.a.x-lab-go: the value must be a path or a Go package"},
		{service("x-lab-go:", "  pakage: a"), `4: services.a.x-lab-go.pakage: unknown field "pakage": did you mean`},
		{service("x-lab-go: {dir: a}"), `3: services.a.x-lab-go: the mapping needs "package"`},
		{service("x-lab-go: {package: ., args: [1]}"), "3: services.a.x-lab-go.args: the value must be a list of strings"},
		{service("x-lab-go: bin/missing"), "3: services.a.x-lab-go: there is no file or folder bin/missing"},
		{service("x-lab-go: ./cmd"), "the folder ./cmd has no main package: did you mean ./cmd/store?"},
		{service("x-lab-go: ./library"), "the folder ./library has no main package"},
		{service("x-lab-go: a.com/b:1"), `"a.com/b:1" is neither a path nor the import path`},
		{service("x-lab-go: ./cgo"), "can also run the service's image"},
		{service("x-lab-go: script"), "3: services.a.x-lab-go: script: is a script"},
		{service(server, "command: sh -c 'cd /; server'"), "4: services.a.command: a Go service has no shell"},
		{service(server, "entrypoint: /start.sh"), "4: services.a.entrypoint: a Go service has only its program"},
		{service(server, "network_mode: host"), "4: services.a.network_mode: in the simulator each service"},
		{service(server, `volumes: ["/proc:/host"]`), "4: services.a.volumes: the simulator cannot copy a mount of /proc"},
		{service(server, `volumes: ["v:/data"]`) + "volumes: {v: {external: true}}", "cannot read an external volume"},
		{service(server, "scale: 2", `volumes: ["v:/data"]`) + "volumes: {v: {}}",
			"5: services.a.volumes: a-1 and a-2 share the volume v"},
		{service(server) + "  upgrade: ./missing", "9: x-lab.upgrade: there is no file or folder ./missing"},
		{client("go run ./client"), "4: x-lab.client: the simulator builds a Go client itself"},
		{client("{service: b, command: client}"), "4: x-lab.client.service: b is a Go service, which has no image"},
		{client(""), "4: x-lab.client: no client is named"},
	} {
		_, err := Load(t.Context(), []string{projectWith(t, c[0])}, Options{Simulated: true})
		if !errors.As(err, new(*labs.Invalid)) || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s\ngot:  %v\nwant: %s", c[0], err, c[1])
		}
	}
}

func TestSimulatorRefusesOptionsThatNeedContainers(t *testing.T) {
	dir := withBinaries(t, map[string]string{"compose.yaml": "services: {a: {x-lab-go: bin/server}}" + setClient})
	for _, o := range []Options{{Command: []string{"true"}}, {Interactive: true}, {Manual: true}} {
		o.Automatic = true
		if _, err := Load(t.Context(), []string{dir}, o); err == nil || !strings.Contains(err.Error(), "needs containers") {
			t.Errorf("%+v: %v", o, err)
		}
	}
}

func TestLoadFailsOnCompileErrorOrUnresponsiveClient(t *testing.T) {
	for _, c := range [][3]string{
		{"./broken", "bin/client", "1: services.a.x-lab-go: cannot build ./broken:"},
		{"bin/server", "./broken", "the client ./broken does not compile"},
		{"bin/server", "bin/client sleep", "the client did not answer hello within 30s\n    a new process"},
	} {
		dir := withBinaries(t, map[string]string{
			"compose.yaml":   "services: {a: {x-lab-go: " + c[0] + "}}\nx-lab: {workload: set, client: " + c[1] + "}",
			"broken/main.go": project["broken/main.go"],
		})
		if _, err := Load(t.Context(), []string{dir}, Options{Simulated: true}); err == nil {
			t.Errorf("%v: no error", c)
		} else {
			expectText(t, err.Error(), c[2])
		}
	}
}

func TestTheSimulatorIsTheDefaultOnlyIfDockerCouldRunNoService(t *testing.T) {
	for services, want := range map[string]bool{
		"a: {x-lab-go: .}": true, "a: {image: ./cmd/store}": true, "a: {image: bin/server}": true,
		"a: {x-lab-go: ., image: x}": false, "a: {image: cmd/store}": false,
	} {
		dir := projectWith(t, "services: {"+services+"}")
		f, err := file.Load(t.Context(), []string{filepath.Join(dir, "compose.yaml")}, file.Options{Automatic: true})
		if err != nil || f.Simulated != want {
			t.Errorf("%s: want %v; error %v", services, want, err)
		}
	}
	dir := withBinaries(t, map[string]string{"compose.yaml": "services: {a: {x-lab-go: bin/server}}" + setClient})
	_, err := Load(t.Context(), []string{dir}, Options{})
	if !errors.As(err, new(*labs.Invalid)) || !strings.Contains(err.Error(), "runs only in the simulator") {
		t.Errorf("on containers: %v", err)
	}
}

func TestInitInAGoModuleWritesAFileForTheSimulator(t *testing.T) {
	dir := withBinaries(t, map[string]string{
		"go.mod": "module kv\n\ngo 1.24\n", "cmd/admin/main.go": mainPackage, "cmd/server/main.go": mainPackage,
	})
	if _, err := Init(dir, InitOptions{}); err != nil {
		t.Fatal(err)
	}
	f, err := file.Load(t.Context(), []string{dir}, file.Options{Automatic: true})
	if err != nil {
		t.Fatal(err)
	}
	if !f.Simulated || f.Programs["n3"].Package != "./cmd/server" || f.Settings.Client.Command[0] != "./client" {
		t.Errorf("simulated: %v, programs: %v, client: %v", f.Simulated, f.Programs, f.Settings.Client)
	}
	if again, err := Init(dir, InitOptions{}); err != nil || len(again.Written) > 0 || again.Settings != "" {
		t.Errorf("a second call: %+v, %v", again, err)
	}
}
