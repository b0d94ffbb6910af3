# Sourced by .ci/run and .ci/long. Defines the functions below, and installs the Debian packages that are missing.

step() {
	echo "== $*"
	local began=$SECONDS
	"$@"
	echo "== done in $((SECONDS - began)) s"
}

# start runs a command in the background, as a process group that stop_jobs can interrupt.
start() {
	set -m
	"$@" &
	set +m
}

# stop_jobs interrupts the commands that start ran, as Ctrl-C would, and waits until their processes have ended.
stop_jobs() {
	local group groups
	groups=$(jobs -pr)
	# This shell's kill would signal the group in which a job started, which setsid has left. That group is this shell's own.
	for group in $groups; do bash -c 'kill -INT -- "-$0"' "$group" 2>/dev/null || true; done
	wait
	for group in $groups; do
		for _ in {1..300}; do
			kill -0 -- "-$group" 2>/dev/null || continue 2
			sleep 0.1
		done
		kill -KILL -- "-$group" 2>/dev/null || true
	done
}

trap 'stop_jobs; exit 130' INT TERM HUP

# with_niceness runs a program with the niceness $1, in a job of start. Linux may divide the CPU among sessions and containers
# before it looks at niceness, so the program gets a session with a niceness of its own.
with_niceness() {
	trap 'stop_jobs; exit 130' INT
	setsid env --default-signal=INT,QUIT bash -c '{ echo "$0" >/proc/self/autogroup; } 2>/dev/null; exec nice -n "$0" "$@"' "$@" &
	wait $!
}

idle() { with_niceness 19 "$@"; }

command -v go >/dev/null || PATH=$PATH:/usr/local/go/bin
command -v go >/dev/null || { echo "no go: install the release that go.mod names, from https://go.dev/dl" >&2; exit 1; }
if ! command -v make >/dev/null; then
	step apt-get update
	step apt-get install -y --no-install-recommends make
fi

if ! command -v xz >/dev/null; then # for the archives in ../shared/released
	step apt-get update
	step apt-get install -y --no-install-recommends xz-utils
fi

# install_packages installs those of its arguments that are missing, and starts no service.
install_packages() (
	missing=()
	for name; do
		dpkg-query -W -f '${Status}' "$name" 2>/dev/null | grep -q 'ok installed' || missing+=("$name")
	done
	((${#missing[@]})) || exit 0
	policy=/usr/sbin/policy-rc.d
	if [ ! -e $policy ]; then
		trap 'rm -f $policy' EXIT
		printf '#!/bin/sh\nexit 101\n' >$policy
		chmod +x $policy
	fi
	apt-get update
	DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "${missing[@]}"
)

# The tests of compose files make their images from these packages, and their clients use these drivers.
# The tests of the HTML pages use Chromium, and the race detector needs a C compiler.
step install_packages busybox-static chromium curl etcd-server gcc gosu iproute2 libc6-dev libfaketime postgresql \
	flake8 mypy python3 python3-psycopg python3-redis redis-server
