//go:build linux && (amd64 || arm64)

package gosim

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// newOrdinaryDiskTest is like newDiskTest, but runs the scripts in an ordinary executable.
func newOrdinaryDiskTest(t *testing.T, seed uint64, model string) diskTest {
	t.Helper()
	requireTools(t)
	executable := buildOnce(t, "ordinary-files", func(path string) error {
		build := exec.Command("go", "build", "-ldflags=-w", "-o", path, "./testdata/programs/files")
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		return compile(build)
	})
	return startDiskTest(t, nodes.Spec{Seed: seed, DiskModel: model}, Service{
		Program: Program{Args: []string{"files"}, Env: []string{"PATH=/bin"}},
		Root:    sampleImage(t),
		Mounts:  []Mount{{Target: "/bin/files", Source: executable}, {Target: "/data"}},
	})
}

func TestOrdinaryStoreSurvivesPowerLossOnlyAfterASync(t *testing.T) {
	const prepare = "open f db; open d . read; write f o*4096; fsync f; fsync d; mmap f m 0x280000000 write; store m 0 N\n"
	for _, model := range []string{"ext4", "strict"} {
		d := newOrdinaryDiskTest(t, 1, model)
		for after, want := range map[string]string{
			"": "o", "munmap m": "o", "munmap m; close f": "o",
			"msync m": "N", "fsync f": "N", "munmap m; fdatasync f": "N", "close f; msync m": "N",
		} {
			d.play(prepare + after)
			d.play(`open f db; pread f 0 1 -> "N"`)
			d.loseAll()
			d.play(`open f db; pread f 0 1 -> "` + want + `"`)
		}
	}
}

func TestRandomPowerLossMayKeepAnUnsyncedStoreAndAlwaysKeepsASyncedOne(t *testing.T) {
	d := newOrdinaryDiskTest(t, 1, "")
	outcomes := map[string]bool{}
	for range 16 {
		d.play("open f db; write f o*8192; fsync f; mmap f m 8192 write; store m 4095 S; msync m; store m 4096 U")
		d.must(d.PowerLoss(t.Context(), []nodes.ID{"a"}))
		outcomes[d.result("cat db")[1+4095:][:2]] = true
	}
	if len(outcomes) != 2 || !outcomes["SU"] || !outcomes["So"] {
		t.Errorf("the outcomes are %v, want SU and So", outcomes)
	}
}

func TestOrdinaryStoresAreWrittenBackWithoutACall(t *testing.T) {
	d := newOrdinaryDiskTest(t, 1, "ext4")
	d.play("open f db; write f o; fsync f; mmap f m 4096 write; store m 0 N")
	d.runFor(40 * time.Second)
	d.loseAll()
	d.play(`cat db -> "N"`)
}

func TestOrdinaryMappingsAgreeWithEachOtherAndWithTheirFile(t *testing.T) {
	requireSmallPages(t)
	newOrdinaryDiskTest(t, 1, "").play(`open f db; write f first; mmap f r 0x10000000000 read; mmap f w 4096 write
		store w 0 F; load r 0 5 -> "First"; pread f 0 2 -> "Fi"; pwrite f 8190 across; load r 8190 6 -> "across"
		mremap w 0x3000; load w 8190 6 -> "across"; store w 8192 R; load r 8190 6 -> "acRoss"
		mmap f p 0x3000 private; store p 0 P; pwrite f 8190 A; load p 8190 3 -> "AcR"; load r 0 1 -> "F"
		truncate f 2; truncate f 9000; load r 0 3 -> "Fi\x00"; load w 8192 1 -> "\x00"; store r 0 x -> fault
		open s /data/seed read; mmap s seed 4096 read; create /data/seed changed; load seed 0 8 -> "changed\x00"
		open c /app/conf read; mmap c conf 4096 read; load conf 0 8 -> "original"`)
}

func TestCommandSharesFilesWithAProgramFromLabBuild(t *testing.T) {
	requireTools(t, "sh", "flock")
	s := ordinary("a")
	s.Program.Path, s.Program.Args = program(t, "files").Path, []string{"files"}
	d := startDiskTest(t, nodes.Spec{}, s)
	d.play("open f db; write f old; flock f exclusive; mmap f m 4096 write; store m 0 new")
	script := `echo "read $(cat db)"; flock -n db true || echo "the file is locked"`
	_, err := d.Exec("a", Command{Args: []string{"sh", "-c", script}, Exited: func(Exit) {}})
	d.must(err)
	d.runFor(time.Second)
	d.expect("a", "read new\nthe file is locked")
}

// requireTools skips a test unless ordinary executables can run, and the host has these programs.
func requireTools(t *testing.T, tools ...string) {
	t.Helper()
	if err := OrdinaryAvailable(); err != nil {
		t.Skip("*** SKIPPED: ", err)
	}
	for _, tool := range tools {
		if _, err := os.Stat("/usr/bin/" + tool); err != nil {
			t.Skipf("*** SKIPPED: %s is not installed", tool)
		}
	}
}

// runScript runs a bash script as root with the host's programs. It fails unless the output is as expected.
func runScript(t *testing.T, script, want string, tools ...string) {
	t.Helper()
	requireTools(t, append(tools, "bash")...)
	c := start(t, 1, ordinary("a", "bash", "-c", script))
	c.runToExit("a")
	if got, want := strings.Fields(c.output("a")), strings.Fields(want); strings.Join(got, " ") != strings.Join(want, " ") {
		t.Errorf("the output is\n%s\nwant\n%s", c.output("a"), want)
	}
}

func TestPermissionsSeparateUsers(t *testing.T) {
	runScript(t, `cd /tmp
		as() { setpriv --reuid $1 --regid $1 --groups 50 sh -c "$2" 2>/dev/null && echo yes || echo no; }
		mkdir data; echo key > data/key; chmod 700 data
		as 7 'cat data/key'; as 7 'chown 7 data'; as 7 'chmod 777 data'
		find data \! -user 7 -exec chown 7 '{}' +
		as 7 'cat data/key'; as 8 'cd data'
		as 7 'echo > mine'; as 8 'rm -f mine'; as 8 'mv mine other'; as 8 'echo >> mine'; as 8 'touch mine'
		as 7 'chgrp 50 mine; chmod 660 mine'; as 7 'chgrp 51 mine'; as 8 'echo >> mine; touch mine'; as 8 'touch -d @0 mine'
		mkdir -m 2777 shared; chgrp 60 shared; as 7 'mkdir shared/d'; stat -c '%a %u:%g' shared/d
		cp /usr/bin/true private; chmod 700 private; as 7 ./private; as 7 'echo > /dev/stderr'`,
		`no no no  key yes no  yes no no no no  yes no yes no  yes 2755 7:60  no yes`, "setpriv", "find")
}

func TestShellOpensPipesByName(t *testing.T) {
	runScript(t, `cd /tmp
		diff <(echo a) <(echo b) > /dev/null || echo differ
		exec 3< <(sleep 1; echo late); cat <&3
		echo piped | cat /dev/stdin > /dev/stdout
		mkfifo p; (sleep 1; echo one > p) & cat p; wait
		timeout 1 cat p; echo $?; cat p & echo two > p; wait`,
		"differ late piped one 124 two", "diff", "timeout")
}

func TestProcessToolsSeeOtherProcesses(t *testing.T) {
	runScript(t, `sleep 100 & pid=$!; sleep 1
		[ "$(pgrep -x sleep)" = $pid ] && echo found
		[ $(ps -o ppid= -p $pid) = $$ ] && ps -o args= -p $pid
		readlink /proc/$pid/cwd; kill $pid; wait; [ -e /proc/$pid ] || echo gone`,
		"found sleep 100 / gone", "pgrep", "ps")
}
