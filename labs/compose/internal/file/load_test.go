package file

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"
)

// files are the texts of a project by file name.
type files map[string]string

// write writes the files into a new working directory.
func (fs files) write(t *testing.T) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range fs {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func (fs files) load(t *testing.T, options Options, paths ...string) *File {
	t.Helper()
	fs.write(t)
	f, err := Load(context.Background(), paths, options)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s:\n got %+v\nwant %+v", what, got, want)
	}
}

func environment(f *File, service string) types.Mapping {
	return f.Project.Services[service].Environment.ToMapping()
}

const sample = `version: "3.8"
name: shop
x-node: &node
  image: db:${TAG:-15}
  environment: &env
    MODE: sync
  labels: {team: a}
  logging: {driver: json-file}
services:
  primary:
    <<: *node
    volumes: ["p:/data", "./init.sh:/init.sh:ro"]
    healthcheck: {test: "ready -h primary", interval: 1s}
    ports: ["5432:5432"]
  replica:
    <<: *node
    command: sh -c 'exec db $$HOME'
    environment:
      <<: *env
      ROLE: replica
    deploy: {replicas: 2}
    depends_on:
      primary: {condition: service_healthy}
      init: {condition: service_completed_successfully}
  init:
    image: db:15
    environment: [A=1]
volumes:
  p:
x-lab:
  workload: stock.star
  client: node client.js --fast
  options: {keys: 3, mode: "7"}
  set: {level: 010}
  timeout: 1500 ms
  concurrency: 8
  roles: {db: [primary, replica]}
  nodes: db
  quorums: [db]
  nemesis: [kill, failover]
  upgrade: {replica: "db:16"}
  events:
    commit: {on: primary, fsync: "*.wal"}
  faults:
    failover:
      - {fault: partition, on: leader, for: 8s, once: true}
      - {after: 2s, on: replica-1, exec: ctl promote, undo: a && b, user: db}
    crash: {kind: kill, nodes: [primary], permanent: yes}
`

func TestLoadParsesSampleSettings(t *testing.T) {
	f := files{"compose.yaml": sample}.load(t, Options{})
	dir, db := filepath.Dir(f.Paths[0]), []string{"primary", "replica-1", "replica-2"}
	equal(t, "settings", f.Settings, Settings{
		Workload:    filepath.Join(dir, "stock.star"),
		Client:      Client{Command: []string{"node", "client.js", "--fast"}, Dir: dir},
		Options:     map[string]json.RawMessage{"keys": []byte("3"), "mode": []byte(`"7"`)},
		Set:         map[string]string{"level": "010"},
		Timeout:     1500 * time.Millisecond,
		Concurrency: 8,
		Roles:       map[string][]string{"db": db, "replica": db[1:]},
		Nodes:       db,
		Spare:       []string{"init"},
		Quorums:     [][]string{db},
		Nemesis:     []string{"kill", "failover"},
		Upgrade:     map[string]string{"replica-1": "db:16", "replica-2": "db:16"},
		Events:      map[string]Event{"commit": {On: db[:1], Fsync: "*.wal"}},
		Faults: map[string][]Step{
			"failover": {
				{Fault: "partition", On: []string{"leader"}, For: 8 * time.Second, Once: true},
				{
					After: 2 * time.Second, On: db[1:2], User: "db",
					Exec: []string{"ctl", "promote"}, Undo: []string{"sh", "-c", "a && b"},
				},
			},
			"crash": {{Fault: "kill", On: db[:1], Permanent: true}},
		},
	})
	equal(t, "warnings", f.Warnings, nil)
}

func TestAnchorsAndReplicasAreExpanded(t *testing.T) {
	f := files{"compose.yaml": sample}.load(t, Options{})
	equal(t, "services", f.Project.ServiceNames(), []string{"init", "primary", "replica-1", "replica-2"})
	replica := f.Project.Services["replica-2"]
	equal(t, "name", replica.Name, "replica-2")
	equal(t, "image", replica.Image, "db:15")
	equal(t, "command", replica.Command, types.ShellCommand{"sh", "-c", "exec db $HOME"})
	equal(t, "environment", environment(f, "replica-2"), types.Mapping{"MODE": "sync", "ROLE": "replica"})
	equal(t, "aliases", replica.Networks["default"].Aliases, []string{"replica", "shop-replica-2", "shop_replica_2"})
	equal(t, "bind", f.Project.Services["primary"].Volumes[1].Source, filepath.Join(f.Project.WorkingDir, "init.sh"))
}

func encodeUTF16(text string, bigEndian bool) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		if data = append(data, byte(unit), byte(unit>>8)); bigEndian {
			slices.Reverse(data[len(data)-2:])
		}
	}
	return string(data)
}

func TestEncodingsAndLineEndsDoNotChangeTheResult(t *testing.T) {
	crlf := func(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }
	for name, encode := range map[string]func(string) string{
		"CRLF":              crlf,
		"CR":                func(text string) string { return strings.ReplaceAll(text, "\n", "\r") },
		"BOM":               func(text string) string { return "\ufeff" + text },
		"UTF-16":            func(text string) string { return encodeUTF16("\ufeff"+crlf(text), false) },
		"UTF-16 big-endian": func(text string) string { return encodeUTF16("\ufeff"+text, true) },
		"no final line end": strings.TrimSpace,
	} {
		t.Run(name, func(t *testing.T) {
			f := files{
				"compose.yaml": encode("services:\n  a:\n    image: a:$TAG\n    env_file: a.env\nx-lab:\n  rate: 5\n"),
				".env":         encode("TAG=7\n"),
				"a.env":        encode("CITY=Zürich\nB=2\n"),
			}.load(t, Options{})
			equal(t, "image", f.Project.Services["a"].Image, "a:7")
			equal(t, "environment", environment(f, "a"), types.Mapping{"CITY": "Zürich", "B": "2"})
			equal(t, "rate", f.Settings.Rate, 5)
		})
	}
}

func TestVariablesHaveAnOrderOfPrecedence(t *testing.T) {
	t.Setenv("LAB_B", "shell")
	t.Setenv("LAB_C", "shell")
	t.Setenv("LAB_D", "shell")
	f := files{
		"compose.yaml": `services:
  a:
    image: a
    env_file: [a.env, {path: absent.env, required: false}, {path: raw.env, format: raw}]
    environment: [ALL=$LAB_A $LAB_B $LAB_C $LAB_D, LAB_B, OWN=own]
x-lab:
  set: {LAB_C: x-lab, LAB_D: x-lab}
  options: {keys: $KEYS}
`,
		".env":    "LAB_A=dotenv\nLAB_B=dotenv\nKEYS=4\n",
		"a.env":   "OWN=file\nFILE=${LAB_A}\n",
		"raw.env": "RAW='$x'\n",
	}.load(t, Options{Set: map[string]string{"LAB_D": "flag"}})
	equal(t, "environment", environment(f, "a"), types.Mapping{
		"ALL": "dotenv shell x-lab flag", "LAB_B": "shell", "OWN": "own", "FILE": "dotenv", "RAW": "'$x'",
	})
	equal(t, "set", f.Settings.Set, map[string]string{"LAB_C": "x-lab", "LAB_D": "flag"})
	equal(t, "option", string(f.Settings.Options["keys"]), "4")
}

func TestWarningsAreReturnedAndNotLogged(t *testing.T) {
	var logged bytes.Buffer
	defer logrus.SetOutput(logrus.StandardLogger().Out)
	logrus.SetOutput(&logged)
	f := files{
		"compose.yaml": "version: '2'\nservices:\n  a:\n    image: a\n    command: x $$KEPT ${LAB_X:-} ${LAB_UNSET}\n" +
			"x-lab: {client: c, set: {level: 1}}\n",
		".env": "# $COMMENT\nQUOTED='a$b'\nPASSWORD=se$cret\n",
	}.load(t, Options{})
	equal(t, "warnings", f.Warnings, []string{
		".env:3: the variable cret is not set, so it is empty; write $$ for a literal $",
		"compose.yaml:5: the variable LAB_UNSET is not set, so it is empty; write $$ for a literal $",
	})
	equal(t, "log", logged.String(), "")
	if logrus.StandardLogger().Out != &logged {
		t.Error("the output of logrus was not restored")
	}
}

func TestOverridesAreMerged(t *testing.T) {
	project := files{
		"docker-compose.yml": "services:\n  a: {image: a, privileged: true, environment: [A=1]}\n" +
			"x-lab: {rate: 1, client: [x, y], set: {a: 1}}\n",
		"docker-compose.override.yml": "services:\n  a: {privileged: !reset null, environment: {B: 2}}\n" +
			"x-lab: {client: [z], set: {b: 2}}\n",
		"other.yaml": "services:\n  a: {image: other, privileged: false}\nx-lab: {rate: !reset null}\n",
	}
	f := project.load(t, Options{}, "docker-compose.yml")
	equal(t, "environment", environment(f, "a"), types.Mapping{"A": "1", "B": "2"})
	equal(t, "client", f.Settings.Client.Command, []string{"z"})
	equal(t, "set", f.Settings.Set, map[string]string{"a": "1", "b": "2"})
	equal(t, "warnings", f.Warnings, []string{"docker-compose.override.yml: this file overrides docker-compose.yml"})

	f = project.load(t, Options{}, "docker-compose.yml", "other.yaml")
	equal(t, "environment without the automatic override", environment(f, "a"), types.Mapping{"A": "1"})
	equal(t, "image", f.Project.Services["a"].Image, "other")
	equal(t, "rate", f.Settings.Rate, 0)
}

func TestExtendsAndIncludeResolvePathsFromTheirOwnFolders(t *testing.T) {
	f := files{
		"compose.yaml":   "include: [sub/more.yaml]\nservices:\n  a:\n    extends: {file: base/base.yaml, service: db}\n",
		"base/base.yaml": "services:\n  db: {image: db, env_file: db.env}\n  unused: {image: x, gpus: all}\n",
		"base/db.env":    "A=1\n",
		"sub/more.yaml":  "services:\n  b: {image: 'b:${TAG}', volumes: ['./conf:/conf']}\n",
		"sub/.env":       "TAG=2\n",
	}.load(t, Options{})
	equal(t, "services", f.Project.ServiceNames(), []string{"a", "b"})
	equal(t, "environment", environment(f, "a"), types.Mapping{"A": "1"})
	equal(t, "image", f.Project.Services["b"].Image, "b:2")
	equal(t, "bind", f.Project.Services["b"].Volumes[0].Source, filepath.Join(f.Project.WorkingDir, "sub", "conf"))
	equal(t, "warnings", f.Warnings, nil)
}

func TestProfilesSelectServices(t *testing.T) {
	project := files{"compose.yaml": `services:
  a: {image: a, depends_on: {b: {condition: service_started, required: false}}}
  b: {image: b, profiles: [more]}
  gpu: {image: c, profiles: [gpu], gpus: all}
  none: {image: d, scale: 0}
  tests: {image: e, profiles: [test]}
x-lab:
  client: {service: tests, command: python client.py}
`}
	f := project.load(t, Options{})
	equal(t, "services", f.Project.ServiceNames(), []string{"a", "tests"})
	equal(t, "dependencies", len(f.Project.Services["a"].DependsOn), 0)
	equal(t, "spare", f.Settings.Spare, []string{"tests"})
	f = project.load(t, Options{Profiles: []string{"more"}})
	equal(t, "services with the option", f.Project.ServiceNames(), []string{"a", "b", "tests"})
	project[".env"] = "COMPOSE_PROFILES=x,more\n"
	equal(t, "services with the variable", project.load(t, Options{}).Project.ServiceNames(),
		[]string{"a", "b", "tests"})
}

func TestLoadNormalizesEquivalentKeys(t *testing.T) {
	f := files{"compose.yaml": `services:
  db:
    image: db
    scale: 2
    network_mode: bridge
    volumes: ["data:/data"]
    deploy:
      resources: {limits: {cpus: "0.5", memory: 1M}}
      restart_policy: {condition: on-failure, max_attempts: 3}
  app: {image: app, links: ["db:store"]}
volumes:
  data: {driver_opts: {type: none, o: bind, device: ./data}}
`}.load(t, Options{})
	db := f.Project.Services["db-1"]
	equal(t, "limits", []any{db.CPUS, db.MemLimit, db.Restart},
		[]any{float32(0.5), types.UnitBytes(1 << 20), "on-failure:3"})
	equal(t, "mount", []string{db.Volumes[0].Type, db.Volumes[0].Source},
		[]string{"bind", filepath.Join(f.Project.WorkingDir, "data")})
	equal(t, "alias of the link", slices.Contains(db.Networks["default"].Aliases, "store"), true)
	equal(t, "dependencies", f.Project.GetDependentsForService(f.Project.Services["db-2"]), []string{"app"})
}

func TestClientCommandAcceptsStringListOrMapping(t *testing.T) {
	for form, want := range map[string][]string{
		"client.py":                 {"client.py"},
		"my client.py":              {"my client.py"},
		`java -cp "a b.jar" Client`: {"java", "-cp", "a b.jar", "Client"},
		"[node, a b.js, 1]":         {"node", "a b.js", "1"},
		"{command: ./client}":       {"./client"},
		"A=1 ./client":              {"sh", "-c", "A=1 ./client"},
	} {
		f := files{"compose.yaml": "services: {a: {image: a}}\nx-lab:\n  client: " + form,
			"my client.py": ""}.load(t, Options{})
		equal(t, form, f.Settings.Client.Command, want)
	}
}

func TestErrorfNamesTheLineOfAField(t *testing.T) {
	f := files{"compose.yaml": sample}.load(t, Options{})
	for field, line := range map[string]string{
		"x-lab.client":                 "32",
		"x-lab.faults.failover.1.exec": "47",
		"x-lab.rate":                   "30",
		"services.primary.image":       "4",
	} {
		equal(t, field, f.Errorf(field, "bad %d", 1).Error(), "compose.yaml:"+line+": "+field+": bad 1")
	}
}

func TestAVolumeNameOfOneLetterIsNotADrive(t *testing.T) {
	f := files{"compose.yaml": "services: {a: {image: a, volumes: ['p:/a', 'q:/b/:ro']}}\nvolumes: {p: , q: }"}.load(t, Options{})
	var mounts []string
	for _, v := range f.Project.Services["a"].Volumes {
		mounts = append(mounts, v.Type+" "+v.String())
	}
	equal(t, "mounts", mounts, []string{"volume p:/a:rw", "volume q:/b:ro"})
	equal(t, "volumes", f.Project.VolumeNames(), []string{"p", "q"})
}
