#!/usr/bin/env bash
# The steps of action.yml: lab.sh plan, install, restore-go and test. It must work in bash 3.2, which macOS has.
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

# words prints the words of the input $1, each followed by NUL. xargs interprets quotes and expands nothing.
words() { [ -z "$1" ] || tr -d '\r' <<<"$1" | xargs printf '%s\0' 2>/dev/null; }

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
	[ -z "$packages" ] || [ -z "$lab$bin" ] || fail "The input go-test cannot be combined with the inputs lab and bin."
	[ -n "$lab$packages" ] || [ -z "$bin$flags" ] || fail "The inputs bin and flags need the input lab, such as g-set."
	[[ $strict =~ ^(true|True|TRUE|false|False|FALSE)?$ ]] || fail "The input fail-on-unknown must be true or false."
	[[ $doubt =~ ^(true|True|TRUE|false|False|FALSE)?$ ]] || fail "The input fail-on-doubt must be true or false."
	words "$flags" >/dev/null || fail "The input flags has a quote that is not closed."
	words "$packages" >/dev/null || fail "The input go-test has a quote that is not closed."
	[ -z "$packages" ] || GOTOOLCHAIN=local go version >/dev/null 2>&1 ||
		fail "The input go-test needs Go. Run actions/setup-go before this action."

	local build=lab root version
	version=$(source_files)
	if [ -d "$program" ]; then
		root=$(module) || fail "The input program names a folder that is not in a Go module."
		build=package version+=$(cat "$root"/go.mod)
	elif [ -n "$program" ]; then
		[ -x "$program" ] || fail "The input program names neither a folder nor an executable."
		build=none
	fi
	output build "$build"
	output go "$(sed -nE 's/^go ([0-9]+\.[0-9]+).*/\1/p' "$source/go.mod")" # without the patch
	output job-go "$(command -v go || true)"
	output job-toolchain "${GOTOOLCHAIN:-}"
	version=$(digest <<<"$version")
	output cache "$RUNNER_TEMP/faultlab/$build-$version"
	output cache-key "faultlab-$build-$RUNNER_OS-$RUNNER_ARCH-$version"

	# Each combination of inputs has its own sequence of seeds. GitHub restores a cache only to the path it was saved from.
	local settings unique=$GITHUB_RUN_ID-$GITHUB_RUN_ATTEMPT-$RANDOM$RANDOM
	settings=$(printf '%s\0' "$lab$packages" "$bin" "$program" "$flags" "$directory" | digest)
	rm -rf "$RUNNER_TEMP/faultlab/$settings"
	mkdir -p "$RUNNER_TEMP/faultlab/$settings"
	output reports "$RUNNER_TEMP/faultlab/$settings"
	output seeds-key "faultlab-seeds-$RUNNER_OS-$RUNNER_ARCH-$settings-"
	output unique "$unique"
	[ -z "$packages" ] || lab=go-test
	output artifact "lab-$(printf %.40s "${lab:-regressions}" | LC_ALL=C tr -c 'A-Za-z0-9_-' _)-$unique"
}

install() {
	unset GOOS GOARCH # the job may have set them to build its node
	local folder=$LAB_CACHE/bin name=lab root
	export GOTOOLCHAIN=auto GOWORK=off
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
		# The job's flags are for its own module. An empty value would select those of "go env -w".
		GOFLAGS=-mod=readonly make -C "$source" install PREFIX="$LAB_CACHE" DESTDIR= || fail "lab could not be built."
	fi
	[[ $folder$name != *$'\n'* ]] || fail "The path of the input program contains a line break."
	[ -f "$program" ] || echo "$folder" >>"$GITHUB_PATH"
	output executable "$folder/$name"
}

# restore_go undoes what setup-go has done to the later steps of the job.
restore_go() {
	echo "GOTOOLCHAIN=$LAB_JOB_TOOLCHAIN" >>"$GITHUB_ENV"
	[ -n "$LAB_JOB_GO" ] || return 0
	# The folder of the job's Go may be /usr/bin, whose other programs must not move to the front of PATH.
	local folder tool
	folder=$(mktemp -d "$RUNNER_TEMP/faultlab/go-XXXXXX")
	for tool in go gofmt; do
		[ ! -x "${LAB_JOB_GO%/*}/$tool" ] || ln -s "${LAB_JOB_GO%/*}/$tool" "$folder"
	done
	echo "$folder" >>"$GITHUB_PATH"
}

# judge runs the lab command $1 with the remaining arguments. It returns 0 for pass, 2 for unknown, and otherwise 1.
judge() {
	local command=$1 report=$LAB_REPORTS/${1// /-} status=0
	shift
	# exec -a keeps the runner's path out of the commands that the reports suggest.
	# shellcheck disable=SC2086 # the command may have two words
	(exec -a "${LAB_EXECUTABLE##*/}" "$LAB_EXECUTABLE" $command --store "$LAB_REPORTS" --format text --format github \
		--format markdown="$report.md" --format junit="$report.xml" --format json="$report.json" \
		"$@") 2>"$report.log" || status=$?
	cat "$report.log" >&2
	# A Go program that crashes also exits with status 2, so a status counts as a verdict only if there is a report.
	if [ -f "$report.md" ]; then
		cat "$report.md" >>"$GITHUB_STEP_SUMMARY"
		[ "$status" -gt 2 ] || return "$status"
	fi
	echo "::error title=lab::lab $command ended without a verdict (exit status $status). The log has the cause."
	{
		printf '### lab %s: no verdict (exit status %d)\n\n' "$command" "$status"
		head -n 20 "$report.log" | tr -d '\r' | sed 's/^/    /'
		echo
	} >>"$GITHUB_STEP_SUMMARY"
	return 1
}

# has_doubted succeeds if the JSON report of the command $1 has a doubted failure. Only top-level keys have this indent.
has_doubted() { grep -q '^  "doubted": [t1-9]' "$LAB_REPORTS/${1// /-}.json"; }

# default_regressions prints the name of the folder regress, if that folder contains a YAML file.
default_regressions() {
	[ ! -d regress ] || [ -z "$(find regress/ -iname '*.yaml' -o -iname '*.yml')" ] || echo regress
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
	if [ "$regressions" = auto ]; then regressions=$(default_regressions); fi
	[ -n "$regressions$lab$packages" ] ||
		fail "There is nothing to test. Set the input lab or go-test, or add a regression file with lab shrink --save."
	if [ -n "$regressions" ]; then
		judge regress -- "$regressions" || failed=1
		if grep -qs '^      "became": "holds now"' "$LAB_REPORTS/regress.json"; then
			echo "::warning title=lab::An open regression file now holds. If its bug is fixed, remove its field open."
		fi
	fi
	if [ -n "$lab$packages" ]; then
		local command=run arguments=("$lab" --keep first)
		if [ -n "$packages" ]; then
			command="go test" arguments=()
			while IFS= read -r -d '' word; do arguments+=("$word"); done < <(words "$packages")
		fi
		[ -z "$duration" ] || arguments+=(--for "$duration")
		[ -z "$bin" ] || arguments+=(--bin "$bin")
		# After a broken file, the new seeds still run.
		[ ! -f "$LAB_REPORTS/regress.md" ] || arguments+=(--known "$regressions")
		while IFS= read -r -d '' word; do arguments+=("$word"); done < <(words "$flags")
		judge "$command" "${arguments[@]}" || status=$?
		if [ "$status" = 2 ] && [[ $doubt != [fF]* ]] && has_doubted "$command"; then
			echo "::error title=lab::The new seeds have a doubted failure. See the summary, or set fail-on-doubt to false."
			failed=1
		elif [ "$status" = 2 ] && [[ $strict == [fF]* ]]; then
			echo "::warning title=lab::The verdict on the new seeds is unknown, and fail-on-unknown is false."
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
input packages INPUT_GO_TEST
input program INPUT_PROGRAM
input duration INPUT_FOR
input flags INPUT_FLAGS
input regressions INPUT_REGRESSIONS
input strict INPUT_FAIL_ON_UNKNOWN
input doubt INPUT_FAIL_ON_DOUBT
input directory INPUT_WORKING_DIRECTORY
cd -- "${directory:-.}" 2>/dev/null || fail "The input working-directory names no folder."

case $1 in
plan) plan ;;
install) install ;;
restore-go) restore_go ;;
test) run_tests ;;
esac
