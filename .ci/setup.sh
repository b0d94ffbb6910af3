# Sourced by .ci/run and .ci/long. Defines step, and installs the Debian packages that are missing.

step() {
	echo "== $*"
	local began=$SECONDS
	"$@"
	echo "== done in $((SECONDS - began)) s"
}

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
