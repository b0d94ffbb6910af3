#!/usr/bin/env bash
# Gradescope runs this once, when it builds the image in which submissions are graded.
set -euo pipefail
go=1.27.5 # the starters need Go 1.27
here=$(cd "$(dirname "$0")" && pwd)
mentions() { grep -Eq "$1" "$here/assignment/assignment.yaml"; }

if mentions 'go\.mod|\.go\b|lab,? build\b'; then
	apt-get install -y --no-install-recommends ca-certificates curl
	curl -fsSL "https://go.dev/dl/go$go.linux-$(dpkg --print-architecture).tar.gz" | tar -xz -C /usr/local
	export PATH=$PATH:/usr/local/go/bin
fi
if mentions python3; then
	apt-get install -y --no-install-recommends python3
fi
if mentions javac; then
	apt-get install -y --no-install-recommends default-jdk-headless
fi
if mentions 'cargo|rustc'; then
	apt-get install -y --no-install-recommends cargo
fi
chmod +x "$here/lab"
# This compiles Go's standard library once for all submissions. It fails if the assignment requires another version of lab.
"$here/lab" grade "$here/assignment/assignment.yaml" --warm
