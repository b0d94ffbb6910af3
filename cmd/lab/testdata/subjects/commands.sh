# The scripts of TestEveryCommandOnEverySubject. A function exits with 0 if the command works, with lab's status if lab
# refuses the command, with 3 if the command does not apply, and otherwise with 1.

# The set-up of a subject saves these variables:
#   subject  the arguments of lab run that name it
#   load     flags for a short run
#   faults   the faults that expose its bug
#   node     the name of one node
#   after    the arguments that come last
#   consent  the flag that a saved run needs
#   program  the file that --bin names
#   on       the runtime of that program, unless it is the default
#   compose  the compose file
load='--time 2s --calm 2s' faults=none node=n1
[ ! -f variables ] || . ./variables
save() { declare -p subject load faults node after consent program on compose >variables 2>/dev/null || true; }
trap 'status=$?; kill $(jobs -p) 2>/dev/null || true; wait; exit $status' EXIT

design() {
	subject="multi-master --on $1" load='--time 4s --calm 2s --bug index-unsigned-compare --check O14' node=a1
	save
}

# program builds the node with the command in its arguments.
program() {
	(cd "$ROOT/cmd/lab/testdata/badecho" && "$@" -o "$OLDPWD/node" .)
	subject='echo --bin ./node' program=./node
	save
}

ordinary() {
	program go build
	subject+=' --on sim' on=sim
	save
}

image() {
	program go build
	lab image ./node --tag faultlab/badecho
	subject='echo --image faultlab/badecho' program=
	save
}

database() {
	subject='redis --set fsync=ignored' load='--time 10s --calm 3s' faults=power-loss:all node=n0
	save
}

services() {
	cp -r "$ROOT/labs/examples/go-service/." .
	subject="compose.yaml --on $1 --set bug=true" compose=compose.yaml load='--time 10s --calm 3s'
	faults=power-loss:all:for=1s
	save
}

harness() {
	cp -r "$ROOT/labs/examples/antithesis/." .
	compose='compose.yaml --set BASE_IMAGE=busybox-standin' load='--time 10s' faults=partition:replica node=replica
	subject="$compose --on $1 --set bug=true"
	[ "$1" = docker ] || subject+=' simulated.yaml'
	sh build.sh && sh standin/build.sh
	save
}

own_command() {
	services docker
	after='-- false' consent=--allow-host-access load= faults=none
	save
}

go_test() {
	cp -r "$ROOT/cmd/testdata/gotests/." .
	subject='go test ./bad -run Flaky'
	save
}

# expect runs lab, which must exit with the status $1.
expect() {
	local status=0
	timeout 10m lab "${@:2}" || status=$?
	((status == $1)) || exit $((status == 253 || status == 254 ? status : 1))
}

# await prints the first match of the pattern $2 in the output of the command $1, as soon as there is one.
await() {
	for _ in {1..1200}; do
		! $1 | grep -m1 -oE "$2" || return 0
		sleep 0.1
	done
	return 1
}

# needs ends a script whose command has no argument that could name the subject.
needs() { [ -n "$1" ] || { echo "$2"; exit 3; }; }

fails() { expect 1 run $subject $load --nemesis $faults "$@" $after; }
plans() { expect 0 run $subject --print-plan --nemesis "$1" $after >plan && grep -q "$2" plan; }

try_run() { fails --store first && ! grep '"broken"' first/latest/run.json; }
try_set() { fails --seeds 2 --fail-fast; }
try_summary() {
	fails --seeds 2 --part 1/2 --store parts/1
	lab run $subject $load --nemesis $faults --seeds 2 --part 2/2 --store parts/2 $after || true # it may miss the bug
	expect 1 summary parts >summary.log
	grep '2 runs' summary.log
}
try_check() { expect 1 check first/latest; }
try_report() { expect 0 report first/latest; }
try_export() { expect 0 export first/latest >history.edn; }
try_replay() { expect 1 replay first/latest $consent; }
try_stop() { expect 0 replay first/latest --stop-at 1s $consent; }
try_containers() { expect 1 replay first/latest --on docker $consent; }
try_shrink() { expect 1 shrink first/latest --attempts 2 --budget 0 --save regress/bug $consent; }
try_regress() { expect 1 regress regress $consent; }
try_explain() { expect 1 explain first/latest --budget 0.05 $consent; }
try_inspect() { expect 0 inspect events first/latest --limit 5 $consent; }
try_target() { plans kill:$node "nodes: \[$node\]"; }
try_event() { plans kill:at=fsync fsync; }
try_steps() { plans steps step; }

# replay_fixed replays the failure of a WebAssembly node after its bug is fixed.
replay_fixed() {
	program env GOOS=wasip1 GOARCH=wasm go build
	try_run
	program env GOOS=wasip1 GOARCH=wasm go build -ldflags '-X main.fixed=yes'
	expect 0 replay first/latest >replay.log
	tr -s ' \n' ' ' <replay.log | grep 'the program changed'
}

# replay_script follows the failure of a script in the simulator into another folder, a regression and a fix.
replay_script() {
	mkdir here there && cp "$ROOT/cmd/lab/testdata/subjects/node.sh" here && cp here/node.sh there
	subject='unique-ids --on sim --bin ./node.sh --nodes 1 --rate 10' load='--time 4s --calm 2s' faults=kill
	(cd here && fails >run.log && tr -d '\\\n' <run.log | grep -e '--on *sim')
	(cd there && TZ=Asia/Tokyo fails)
	for file in history.jsonl events.jsonl results.json; do cmp {here,there}/store/latest/$file; done
	cd here
	cp -rL store/latest saved
	expect 1 replay saved --trust | grep 'the same bytes'
	expect 1 shrink saved --trust --attempts 1 --budget 0 --save regress/bug
	grep -r "on: sim" regress
	expect 1 regress regress
	sed -i 's/^count=0/count=$(date +%s)000/' node.sh
	expect 0 replay saved --trust | tr -s ' \n' ' ' | grep 'the program changed'
}

try_worker() {
	lab nats --listen 127.0.0.1:0 >nats.log 2>&1 &
	url=$(await 'cat nats.log' 'nats://[0-9.:]+')
	[ -z "$program" ] || own="--bin $program ${on:+--on $on}"
	[ -z "$compose" ] || own="$subject $after"
	lab worker "$url" $own >worker.log 2>&1 &
	fails --seeds 2 --workers "$url"
}

try_serve() {
	cp -r first served
	export LAB_TOKEN=secret
	lab serve --listen 127.0.0.1:0 --store served --allow "${program:-faultlab/badecho}" >serve.log 2>&1 &
	url=$(await 'cat serve.log' 'http://[0-9.:]+')
	run=$(realpath --relative-to first first/latest)
	if [ "$(curl -s --oauth2-bearer secret -o page -w '%{http_code}' -d do=replay "$url/again/$run")" = 403 ]; then
		echo "lab: $(sed -n "s/&#39;/'/g; s/.*<p[^>]*>\(.\)\(.*\)\.<\/p>.*/\l\1\2/p" page | head -1)"
		exit 254
	fi
	await "curl -s --oauth2-bearer secret $url/job/1" 'Open the report'
}

try_grade() {
	needs "$program" 'these commands take the program of one node'
	mkdir submission && cp "$program" submission
	cat >echo.yaml <<-END
		format: 1
		name: echo
		lab: echo
		build: [{when: node, program: [./node], on: "$on"}]
		seeds: {public: [1]}
		time: 2s
		tasks: [{name: calm, nemesis: none, points: {E1: 5}}]
	END
	lab grade echo.yaml --submission submission --public --trust | tr -s ' \n' ' ' | grep 'another payload'
}

try_test() {
	needs "$program" 'these commands take the program of one node'
	expect 1 test -w echo --bin "$program" ${on:+--on $on} --node-count 1 --time-limit 2
}

try_up() {
	if [ -z "${compose-}" ] && grep -q '"on": "sim"' first/latest/run.json; then
		lab up first/latest >up.log 2>&1 &
		lab status --wait 2m && lab down | grep "nothing was saved" || { cat up.log; exit 1; }
		return
	fi
	[[ $subject != *'--on sim'* ]] || compose=
	local cluster=${compose:+$compose --workload none}
	[[ $subject != multi-master* ]] || cluster=$subject
	needs "$cluster" 'it takes a design, a simulated lab, or the containers of a compose file'
	lab up $cluster >up.log 2>&1 &
	lab status --wait 2m && lab fault pause:$node && lab heal && lab down || { cat up.log; exit 1; }
}

# lab go test takes the place of lab run.
if [[ $subject == 'go test'* ]]; then
	for script in $(compgen -A function try_); do
		eval "$script() { needs '' 'a Go test has no history and no faults; \`lab go test\` prints the command that repeats a failure'; }"
	done
	try_run() { expect 1 go test ./bad -run Panics; }
	try_set() { expect 1 $subject --seeds 20 --save regress; }
	try_regress() { expect 1 regress regress; }
fi
