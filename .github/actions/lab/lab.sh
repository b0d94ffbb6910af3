#!/usr/bin/env bash
# The steps of action.yml: lab.sh plan, lab.sh install and lab.sh test. It must work in bash 3.2, which macOS has.
# Messages name an input and never quote its value, because GitHub reads commands from a job's log.
set -euo pipefail
unset CDPATH

fail() { echo "::error title=lab::$1" && exit 1; }
output() { echo "$1=$2" >>"$GITHUB_OUTPUT"; }

# input copies the variable $2 to the variable $1, without surrounding white space such as a YAML block's last newline.
input() {
	local text=${!2:-}
	text=${text#"${text%%[![:space:]]*}"}
	printf -v "$1" %s "${text%"${text##*[![:space:]]}"}"
}

# digest prints a short hash of its standard input.
digest() { printf %.20s "$("${sha256[@]}")"; }
sha256=(sha256sum)
command -v sha256sum >/dev/null || sha256=(shasum -a 256)

# words prints the words of the input flags, each followed by NUL. xargs interprets quotes and expands nothing.
words() { [ -z "$flags" ] || tr -d '\r' <<<"$flags" | xargs printf '%s\0' 2>/dev/null; }

# module prints the root of the Go module that contains the input program.
module() (
	cd -- "$program"
	until [ -f go.mod ] || [ "$PWD" = / ]; do cd ..; done
	[ -f go.mod ] && pwd
)

# source_files lists the files that a build of lab can depend on, with their hashes.
source_files() (
	cd "$source"
	local paths=(go.mod go.sum Makefile) folder
	for folder in */; do [[ $folder =~ ^(docs|store|dist)/$ ]] || paths+=("${folder%/}"); done
	find "${paths[@]}" -type f -exec "${sha256[@]}" {} + | LC_ALL=C sort
)

plan() {
	[ "$RUNNER_OS" != Windows ] || fail "This action needs a Linux or macOS runner."
	[ -n "$lab" ] || [ -z "$bin$flags" ] || fail "The inputs bin and flags need the input lab, such as g-set."
	[[ $strict =~ ^(true|True|TRUE|false|False|FALSE)?$ ]] || fail "The input fail-on-unknown must be true or false."
	words >/dev/null || fail "The input flags has a quote that is not closed."

	local build=lab go root version
	go=$(cd / && GOTOOLCHAIN=local go env GOVERSION GOTOOLCHAIN 2>/dev/null) || true
	version=$(source_files)
	if [ -d "$program" ]; then
		root=$(module) || fail "The input program names a folder that is not in a Go module."
		build=package version+=$go$(cat "$root"/go.mod)
	elif [ -n "$program" ]; then
		[ -x "$program" ] || fail "The input program names neither a folder nor an executable."
		build=none
	fi
	output build "$build"
	output source "$source"
	# Go has known GOTOOLCHAIN since release 1.21, and can then download the release that go.mod requires.
	[[ $go != *local ]] || output has-go true
	version=$(digest <<<"$version")
	output cache "$RUNNER_TEMP/faultlab/$build-$version"
	output cache-key "faultlab-$build-$RUNNER_OS-$RUNNER_ARCH-$version"

	# Each combination of inputs has its own sequence of seeds. GitHub restores a cache only to the path it was saved from.
	local settings unique=$GITHUB_RUN_ID-$GITHUB_RUN_ATTEMPT-$RANDOM$RANDOM
	settings=$(printf '%s\0' "$lab" "$bin" "$program" "$flags" "$directory" | digest)
	rm -rf "$RUNNER_TEMP/faultlab/$settings"
	mkdir -p "$RUNNER_TEMP/faultlab/$settings"
	output reports "$RUNNER_TEMP/faultlab/$settings"
	output seeds-key "faultlab-seeds-$RUNNER_OS-$RUNNER_ARCH-$settings-"
	output unique "$unique"
	output artifact "lab-$(printf %.40s "${lab:-regressions}" | LC_ALL=C tr -c 'A-Za-z0-9_-' _)-$unique"
}

install() {
	unset GOOS GOARCH # the job may have set them to build its node
	export GOTOOLCHAIN=auto GOWORK=off
	local folder=$LAB_CACHE/bin name=lab root
	if [ -d "$program" ]; then
		folder=$(mktemp -d "$RUNNER_TEMP/faultlab/program-XXXXXX") root=$(module)
		# A copy of go.mod points faultlab at this checkout, wherever the developer keeps theirs.
		cp "$root/go.mod" "$folder/go.mod"
		{ cat "$source/go.sum" && { [ ! -f "$root/go.sum" ] || cat "$root/go.sum"; }; } >"$folder/go.sum"
		export GOCACHE=${GOCACHE:-$LAB_CACHE/build} GOMODCACHE=${GOMODCACHE:-$LAB_CACHE/modules}
		export CGO_ENABLED=${CGO_ENABLED:-0} GOFLAGS="${GOFLAGS:-} -modcacherw"
		mkdir -p "$LAB_CACHE"
		go mod edit -replace "faultlab=$source" "$folder/go.mod"
		go build -C "$program" -mod=mod -modfile "$folder/go.mod" -trimpath -buildvcs=false -o "$folder/bin/" . ||
			fail "The input program does not compile."
		folder=$folder/bin
		name=$(ls "$folder")
	elif [ -n "$program" ]; then
		folder=$(cd -- "$(dirname -- "$program")" && pwd) name=${program##*/}
	elif [ ! -x "$folder/lab" ]; then
		make -C "$source" install PREFIX="$LAB_CACHE" DESTDIR= || fail "lab could not be built."
	fi
	[[ $folder$name != *$'\n'* ]] || fail "The path of the input program contains a line break."
	[ -f "$program" ] || echo "$folder" >>"$GITHUB_PATH"
	output executable "$folder/$name"
}

# judge runs the lab command $1 with the remaining arguments. It returns 0 for pass, 2 for unknown, and otherwise 1.
judge() {
	local command=$1 report=$LAB_REPORTS/$1 status=0
	shift
	# exec -a keeps the runner's path out of the commands that the reports suggest.
	(exec -a "${LAB_EXECUTABLE##*/}" "$LAB_EXECUTABLE" "$command" --store "$LAB_REPORTS" --format text --format github \
		--format markdown="$report.md" --format junit="$report.xml" "$@") 2>"$report.log" || status=$?
	cat "$report.log" >&2
	# A Go program that crashes also exits with status 2, so a status counts as a verdict only if there is a report.
	if [ "$status" -le 2 ] && [ -f "$report.md" ]; then
		cat "$report.md" >>"$GITHUB_STEP_SUMMARY"
		return "$status"
	fi
	echo "::error title=lab::lab $command ended without a verdict (exit status $status). The log has the cause."
	{
		printf '### lab %s: no verdict (exit status %d)\n\n' "$command" "$status"
		head -n 20 "$report.log" | tr -d '\r' | sed 's/^/    /'
		echo
	} >>"$GITHUB_STEP_SUMMARY"
	return 1
}

# has_regressions succeeds if $1 is a file, or a folder that contains a YAML file.
has_regressions() {
	[ -f "$1" ] || { [ -d "$1" ] && [ -n "$(cd -- "$1" && find . -iname '*.yaml' -o -iname '*.yml')" ]; }
}

prepare_upload() {
	rm -f "$LAB_REPORTS/latest" # the upload would follow this link and store a run twice
	# A node chooses the names of its files. A name that Windows forbids would make the whole upload fail.
	local disk
	for disk in "$LAB_REPORTS"/*/*/nodes/*/disk; do
		if [ -d "$disk" ] && [ -n "$(find "$disk" -name $'*[":<>|*?\r\n]*')" ]; then
			tar -cf "$disk.tar" -C "${disk%/disk}" disk && rm -rf "$disk"
		fi
	done
}

run_tests() {
	local word failed=0 status=0
	if has_regressions "$regressions"; then
		judge regress -- "$regressions" || failed=1
	elif [ -n "$regressions" ]; then
		printf 'No regression files were found. `lab shrink --save` writes one.\n\n' | tee -a "$GITHUB_STEP_SUMMARY"
	fi
	if [ -n "$lab" ]; then
		local arguments=("$lab" --keep first)
		[ -z "$duration" ] || arguments+=(--for "$duration")
		[ -z "$bin" ] || arguments+=(--bin "$bin")
		# After a broken file, the new seeds still run.
		[ ! -f "$LAB_REPORTS/regress.md" ] || arguments+=(--known "$regressions")
		while IFS= read -r -d '' word; do arguments+=("$word"); done < <(words)
		judge run "${arguments[@]}" || status=$?
		if [ "$status" = 2 ] && [[ $strict != [tT]* ]]; then
			echo "::warning title=lab::The verdict on the new seeds is unknown. Set fail-on-unknown to fail the job."
		elif [ "$status" != 0 ]; then
			failed=1
		fi
	fi
	prepare_upload
	if compgen -G "$LAB_REPORTS/*/covered.json" >/dev/null; then output covered true; fi
	return "$failed"
}

source=$(cd "$(dirname "$0")/../../.." && pwd)
input lab INPUT_LAB
input bin INPUT_BIN
input program INPUT_PROGRAM
input duration INPUT_FOR
input flags INPUT_FLAGS
input regressions INPUT_REGRESSIONS
input strict INPUT_FAIL_ON_UNKNOWN
input directory INPUT_WORKING_DIRECTORY
cd -- "${directory:-.}" 2>/dev/null || fail "The input working-directory names no folder."

case $1 in
plan) plan ;;
install) install ;;
test) run_tests ;;
esac
