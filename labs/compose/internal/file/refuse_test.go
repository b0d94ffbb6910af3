package file

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func (fs files) refusal(t *testing.T, options Options) string {
	t.Helper()
	fs.write(t)
	_, err := Load(context.Background(), nil, options)
	if err == nil {
		t.Fatalf("the project was accepted:\n%s", fs["compose.yaml"])
	}
	return err.Error()
}

// service is the start of a file. The next line is line 4, and belongs to the service if it is indented.
const service = "services:\n  a:\n    image: a\n"

func TestLoadErrorNamesTheLine(t *testing.T) {
	const lab = service + "x-lab:\n  "
	bomb := "x-0: &x0 [a, a, a, a]\n"
	for i := range 20 {
		bomb += fmt.Sprintf("x-%d: &x%[1]d [*x%[2]d, *x%[2]d, *x%[2]d]\n", i+1, i)
	}
	for _, c := range [][2]string{
		// YAML
		{"", "1: the file is empty"},
		{"- a\n", "1: a compose file must be a mapping"},
		{service + "\tuser: x\n", "4: the line is indented with a tab"},
		{service + "   user: x\n",
			"4: invalid YAML: did not find expected key (while parsing a block mapping that starts on line 2)"},
		{service + "    dns: [a\n    tty: true\n    user: x\n", "5: invalid YAML: did not find expected ',' or ']' (while parsing a flow sequence that starts on line 4)"},
		{"services: {a: {image: a}}\n- b\n", "2: invalid YAML: did not find expected key"},
		{service + "    user: 'x\n    tty: true\n", "5: invalid YAML: found unexpected end of stream (while scanning a quoted scalar that starts on line 4)"},
		{service + "    <<: *nothing\n    tty: true\n", "4: invalid YAML: unknown anchor"},
		{service + "    image: b\n", `4: the key "image" is already on line 3`},
		{"x-a: &a {}\n" + service + "    <<: *a\n    <<: *a\n", "6: << is already on line 5"},
		{"x-a: &a {b: *a}\n", `1: the anchor "a" contains itself`},
		{bomb, "1: with aliases expanded, the file has more than the limit"},
		{service + "  \u00a0\u00a0user: x\n", "4: the key \"\\u00a0\\u00a0user\" has a special space"},
		{service + "    user: \xe9\n", "4: the line is not valid UTF-8"},
		{encodeUTF16(service, false), "1: the text has a zero byte, as in UTF-16 without a byte order mark"},
		{"```yaml\n" + service, "1: the line is a Markdown code fence"},
		{service + "    environment: {1: x}\n", `4: the key "1" must be in quotes`},
		{service + "    command: [wget, -O, -, a]\n", `4: invalid YAML: found character that cannot start any token: put the dash in quotes`},
		{service + `    command: ["it\'s"]`, "4: invalid YAML: found unknown escape character: between double quotes, write '"},
		{service + "    command: [get, a:]\n", `4: services.a.command: YAML reads the item with "a:" as a mapping`},
		{strings.Repeat("#", maxFileMiB<<20+1), " the file is larger than the limit of 1 MiB"},

		// Settings that would have no effect
		{service + "x-labs: {client: c}\n", "4: lab would ignore x-labs: did you mean x-lab?"},
		{service + "    x-lab-g: .\n", "4: services.a.x-lab-g: lab would ignore this key: did you mean x-lab-go?"},
		{lab + "failover_within: 5s\n", "5: x-lab.failover_within: lab can check a failover only with x-lab.quorums"},
		{service + "    user: ${bug:-}\nx-lab: {client: c, set: {bugs: 1}}\n", `5: x-lab.set.bugs: nothing uses this variable: did you mean "bug"?`},
		{service + "networks: {default: {enable_ipv4: false}}\n", "4: networks.default.enable_ipv4: lab connects the services over IPv4"},
		{service + "    deploy: {restart_policy: {condition: on_failure}}\n", "4: services.a.deploy.restart_policy.condition: lab does not support"},

		// The compose specification
		{service + "    mem_limit: -1\n", "4: services.a.mem_limit: invalid value -1"},
		{service + "    mem_limit: '100000000.5'\n", "4: services.a.mem_limit: invalid size"},
		{service + "    enviroment: {}\n", `4: unknown key "services.a.enviroment": did you mean "environment"?`},
		{service + "    healthcheck:\n      intervall: 1s\n",
			`5: unknown key "services.a.healthcheck.intervall": did you mean "interval"?`},
		{service + "xlab: {}\n", `4: unknown key "xlab": did you mean "x-lab"?`},
		{"db:\n  image: a\n", `1: unknown key "db": indent services under "services:"`},
		{"version: '3'\n", "1: empty compose file"},
		{"services: []\n", "1: services must be a mapping"},
		{service + "  b:\n", "4: services.b must be a mapping"},
		{service + "    ports: 80\n", "4: services.a.ports must be a list"},
		{service + "    ports:\n      - 80\n      - 1:2:3:4\n", "6: services.a.ports: "},
		{service + "    volumes:\n      - /a\n      - 'a::'\n", "6: services.a.volumes: "},
		{service + "    healthcheck:\n      test: x\n      interval: soon\n",
			"6: services.a.healthcheck.interval: time: invalid duration"},
		{service + "    command: [a, 1]\n", "4: an item of services.a.command must be a string"},
		{service + "    environment:\n      - A: 1\n",
			`5: services.a.environment: write an item of the list as "- NAME=VALUE"`},
		{service + "    mem_limit: much\n", "4: services.a.mem_limit: invalid size"},
		{service + "    command: a 'b\n", "4: services.a.command: invalid command line"},
		{service + "    tty: maybe\n", "4: error while interpolating services.a.tty"},
		{service + "    user: ${LAB_UNSET:?set it}\n",
			"4: error while interpolating services.a.user: required variable LAB_UNSET"},
		{service + "    user: ${\n", "4: invalid interpolation format"},
		{service + "    depends_on:\n      b: {condition: up}\n",
			"5: services.a.depends_on.b.condition value must be one of"},
		{service + "  b: {user: x}\n", `4: services.b: the service needs "image" or "build"`},
		{service + "  b: {image: 'b:'}\n", `4: services.b.image: "b:" is not a valid image name`},
		{service + "  b: {image: 'oci-archive:b.tar'}\n", "4: services.b.image: only the simulator reads an archive"},
		{service + "    restart: sometimes\n", "4: services.a.restart: unknown policy"},
		{service + "    volumes:\n      - /x\n      - dta:/data\nvolumes: {data: }\n",
			`6: services.a.volumes: "dta" is not declared under the top-level key "volumes": did you mean "data"?`},
		{service + "    networks: [net]\n", `4: services.a.networks: "net" is not declared`},
		{service + "    depends_on:\n      - db\n", `5: services.a.depends_on: unknown service "db"`},
		{service + "    links: ['db:x']\n", `4: services.a.links: unknown service "db"`},
		{service + "    depends_on: [b]\n  b: {image: b, profiles: [p]}\n",
			"4: services.a.depends_on: the service b is disabled: add p"},
		{service + "    depends_on: [b]\n  b: {image: b, depends_on: [a]}\n",
			"5: services.b.depends_on: the dependencies form a cycle: a -> b -> a"},
		{service + "    env_file: no.env\n", "4: services.a.env_file: no.env: "},
		{service + "    build: nowhere\n", `4: services.a.build.context: there is no folder "nowhere"`},
		{service + "    extends: b\n", "4: services.a.extends: no such service"},
		{service + "    extends: a\n", "4: services.a: the service extends itself"},
		{service + "    extends: {file: no.yaml, service: a}\n", `4: there is no file "no.yaml"`},
		{service + "include: [compose.yaml]\n", "4: include: compose.yaml includes itself"},
		{service + "include: ['http://127.0.0.1:1/c.yaml']\n", "4: lab does not download"},
		{service + "    scale: 65\n", "2: services.a: the project has more than the limit of 64 containers"},
		{service + "    scale: 2\n  a-1: {image: a}\n", "5: services.a-1: a replica of a has the same name"},
		{service + "    profiles: [p]\n", "1: services: no service is enabled"},

		// Unsupported keys
		{service + "    gpus: all\n", "4: services.a.gpus: lab does not support this key"},
		{"x-n: &n\n  runtime: x\n" + service + "    <<: *n\n", "2: services.a.runtime: lab does not support this key"},
		{service + "    post_start: [{command: x, privileged: true}]\n",
			"4: services.a.post_start.privileged: lab does not support this key"},
		{service + "  b: {image: 'b:${LAB_NO_TAG}'}\n",
			`4: services.b.image: "b:" is not a valid image name: the variable LAB_NO_TAG is not set`},
		{service + "  b: {image: $LAB_NO_IMAGE}\n",
			`4: services.b: the service needs "image" or "build": the variable LAB_NO_IMAGE is not set`},
		{service + "    network_mode: none\n", `4: services.a.network_mode: lab does not support "none"`},
		{service + "    networks:\n      default:\n        ipv6_address: '::2'\n",
			"6: services.a.networks.default.ipv6_address: lab"},
		{service + "    volumes:\n      - type: volume\n        target: /x\n        volume: {subpath: y}\n",
			"7: services.a.volumes: lab does not support the key subpath"},
		{service + "    volumes: ['vol:/v']\nvolumes:\n  vol: {driver: nfs}\n",
			`6: volumes.vol.driver: lab does not support "nfs"`},
		{service + "    secrets: [s]\nsecrets:\n  s: {external: true}\n",
			"6: secrets.s.external: lab does not support this key"},
		{service + "    x-lab: {rate: 1}\n", "4: services.a.x-lab: the key belongs at the top level"},

		// x-lab
		{service + "x-lab: lin-kv\n", "4: x-lab: the value must be a mapping"},
		{lab + "worklaod: set\n", `5: x-lab: unknown field "worklaod": did you mean "workload"?`},
		{lab + "clients: 5\n", `5: x-lab: unknown field "clients": did you mean "concurrency"?`},
		{lab + "workload: [a]\n", "5: x-lab.workload: the value must be text"},
		{lab + "timeout: 5\n", `5: x-lab.timeout: "5" is not a duration`},
		{lab + "timeout: 2h\n", `5: x-lab.timeout: "2h" must be from 1ms to 1h`},
		{lab + "exits: {nobody: text}\n", `5: x-lab.exits: unknown service or role "nobody"`},
		{lab + "exits: {a: ' '}\n", `5: x-lab.exits.a: an empty text would match every crash`},
		{lab + "repairs: {fix: {exec: fsck}}\n", `5: x-lab.repairs.fix: a repair needs "on" and "exec"`},
		{lab + "repairs: {fix: {on: a, exec: a, when: b}}\n", `5: x-lab.repairs.fix.when: "b" must be down or unavailable`},
		{lab + "repairs: {fix: {on: a, exec: a, rank: b}}\n", `5: x-lab.repairs.fix.rank: "rank" compares all services`},
		{lab + "max_outage: 0s\n", `5: x-lab.max_outage: "0s" must be from 1s to 1h`},
		{"services: {a: {image: i}, b: {image: i}}\nx-lab: {spare: [b], dependencies: [b]}\n",
			`2: x-lab.dependencies: b is spared from all faults, including http: write spare: {node: [b]}`},
		{lab + "max_clock_offset: -5m\n", `5: x-lab.max_clock_offset: "-5m" must be from 1s to 8760h`},
		{lab + "concurrency: 0\n", `5: x-lab.concurrency: "0" must be a whole number from 1 to 256`},
		{lab + "nodes:\n    - a\n    - b\n", `7: x-lab.nodes: unknown service or role "b"`},
		{lab + "roles: {a: a}\n", "5: x-lab.roles.a: a service has this name"},
		{lab + "roles: {'r:1': a}\n", "5: x-lab.roles.r:1: a name starts with a letter"},
		{lab + "spare: a\n", "5: x-lab.spare: every service is exempt from faults"},
		{lab + "client: {service: a}\n", `5: x-lab.client: the client needs "command"`},
		{lab + "client: ''\n", "5: x-lab.client: the command is empty"},
		{lab + "upgrade: {a: 'A B'}\n", `5: x-lab.upgrade.a: "A B" is not a valid image name`},
		{lab + "faults: {kill: {fault: kill}}\n", "5: x-lab.faults.kill: --nemesis already has a meaning"},
		{lab + "faults: {f: [{exec: x}]}\n", `5: x-lab.faults.f: "exec" needs "on"`},
		{lab + "faults: {f: [{on: a}]}\n", `5: x-lab.faults.f: an action needs either "fault" or "exec"`},
		{lab + "faults:\n    f:\n      - fault: kill\n        duration: 1s\n",
			`8: x-lab.faults.f: unknown field "duration": did you mean "for"?`},
		{lab + "events: {e: {log: '('}}\n", "5: x-lab.events.e.log: error parsing regexp"},
		{lab + "events: {e: {log: a, fsync: b}}\n", "5: x-lab.events.e: an event needs exactly one"},
	} {
		t.Run(c[1], func(t *testing.T) {
			got := files{"compose.yaml": c[0]}.refusal(t, Options{})
			if want := "compose.yaml:" + c[1]; !strings.HasPrefix(got, want) || strings.Contains(got, "\n") {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}

func TestLoadErrorNamesTheSourceFile(t *testing.T) {
	for want, project := range map[string]files{
		"compose.override.yaml:3: services.a.runtime": {
			"compose.yaml": service, "compose.override.yaml": "services:\n  a:\n    runtime: x\n",
		},
		"base.yaml:4: services.b.runtime": {
			"compose.yaml": "services:\n  b:\n    extends: {file: base.yaml, service: a}\n", "base.yaml": service + "    runtime: x\n",
		},
		"more.yaml:4: services.a.ports must be": {"compose.yaml": "include: [more.yaml]\n",
			"more.yaml": service + "    ports: 1\n"},
		".env:4: ": {"compose.yaml": service, ".env": "# a\n\nA=1\nB C=2\nD=3\n"},
	} {
		if got := project.refusal(t, Options{}); !strings.HasPrefix(got, want) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestHostAccessRequiresAllowHostAccess(t *testing.T) {
	// The "socket" is a plain file in a temporary folder. Load only looks at paths.
	engine := t.TempDir()
	if err := os.WriteFile(engine+"/engine", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	link := t.TempDir() + "/link"
	if err := os.Symlink(engine, link); err != nil {
		t.Skip("no symbolic links:", err)
	}
	t.Setenv("DOCKER_HOST", "unix://"+engine+"/engine")
	for _, line := range []string{
		"privileged: true", "network_mode: host", "pid: host", "ipc: host", "devices: [/dev/null]",
		"cap_add: [IPC_LOCK, sys_admin]", "cap_add: [ALL]", "security_opt: ['seccomp:unconfined']",
		"volumes: ['./docker.sock:/s']", "volumes: ['" + engine + "/engine:/s:ro']", "volumes: ['" + engine + ":/s']",
		"volumes: ['" + link + ":/s']", "volumes: ['" + link + "/engine:/s']",
		"volumes: ['vol:/s']\nvolumes: {vol: {driver_opts: {type: none, o: bind, device: " + engine + "}}}",
	} {
		project := files{"compose.yaml": service + "    " + line + "\n"}
		got := project.refusal(t, Options{})
		if !strings.HasPrefix(got, "compose.yaml:4: ") || !strings.HasSuffix(got, "--allow-host-access") ||
			strings.Contains(got, "\n") {
			t.Errorf("%s: %s", line, got)
		}
		project.load(t, Options{AllowHostAccess: true})
	}
	files{"compose.yaml": service + `    privileged: false
    cap_add: [IPC_LOCK, CAP_SYS_NICE]
    security_opt: ["no-new-privileges:true"]
    volumes: [".:/src", "` + engine + `-other:/other"]
`}.load(t, Options{})
}

// TestMutatedFileLoadsOrFailsWithLineNumber damages the sample at random.
func TestMutatedFileLoadsOrFailsWithLineNumber(t *testing.T) {
	files{}.write(t)
	located := regexp.MustCompile(`^(compose\.yaml:[1-9]\d*: |further problems)`)
	pieces := []string{
		"", " ", "\t", ":", ": ", "- ", "[", "]", "{", "}", "[]", "{}", "[[1]]", "{a: {b: c}}", "null", "true", "-1", "1e99",
		".nan", "*node", "&x ", "<<", "!reset ", "!override ", "!!int ", "$", "${", "'", "\"", "\n", "---\n", "\x00", "é",
		"extends", "include", "build", "env_file", "networks", "secrets", "profiles", "scale", "x-lab",
	}
	token := regexp.MustCompile(`[\w./-]+|\{.*\}|\[.*\]|[^\w]`)
	accepted, rounds := 0, 500
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 0))
		tokens := token.FindAllString(sample, -1)
		for range 1 + r.IntN(2) {
			i := r.IntN(len(tokens))
			for tokens[i] == " " && r.IntN(8) > 0 {
				i = r.IntN(len(tokens))
			}
			if piece := pieces[r.IntN(len(pieces))]; r.IntN(4) == 0 {
				tokens = slices.Insert(tokens, i, piece)
			} else {
				tokens[i] = piece
			}
		}
		text := strings.Join(tokens, "")
		if err := os.WriteFile("compose.yaml", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := Load(context.Background(), nil, Options{})
		if err == nil {
			accepted++
			continue
		}
		for line := range strings.SplitSeq(err.Error(), "\n") {
			if !located.MatchString(line) {
				t.Errorf("seed %d: %q has no line", seed, line)
			}
		}
	}
	if accepted == 0 || accepted == rounds {
		t.Errorf("%d of %d files were accepted", accepted, rounds)
	}
}
