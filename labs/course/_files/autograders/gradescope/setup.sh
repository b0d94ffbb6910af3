#!/usr/bin/env bash
# Gradescope runs this once, when it builds the image in which submissions are graded.
set -euo pipefail
go=1.26.8 # 1.24 or later
here=$(cd "$(dirname "$0")" && pwd)

if grep -q 'when: go.mod' "$here/assignment/assignment.yaml"; then
	apt-get install -y --no-install-recommends ca-certificates curl python3
	curl -fsSL "https://go.dev/dl/go$go.linux-$(dpkg --print-architecture).tar.gz" | tar -xz -C /usr/local
	export PATH=$PATH:/usr/local/go/bin
fi
if grep -q 'when: Main.java' "$here/assignment/assignment.yaml"; then
	apt-get install -y --no-install-recommends default-jdk-headless
fi
if grep -q 'when: Cargo.toml' "$here/assignment/assignment.yaml"; then
	apt-get install -y --no-install-recommends cargo
fi
chmod +x "$here/lab"
"$here/lab" grade "$here/assignment/assignment.yaml" --warm # compiles Go's standard library once for all submissions
