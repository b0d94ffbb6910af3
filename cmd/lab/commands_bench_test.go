//go:build linux

package main

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/cmd"
	"faultlab/nodes/designs/settlement"
)

const (
	savedRun  = "run settlement --nemesis partition,kill --seed 5 --time {n}m"
	failedRun = "run multi-master --bug read-local-on-timeout --nemesis partition --seed 5 --time {n}s --quiet"
	goTest    = "go test -C {root}/cmd/testdata/gotests ./good"
)

// timedCommands are the commands that users wait for. In their arguments, {n} is the size of the input.
var timedCommands = []struct {
	name  string
	usual int                       // the usual size
	setup string                    // an untimed command, or ""
	files func(b *testing.B, n int) // writes further input after the setup; it may be nil
	args  string
	fails bool // both commands find a violation
}{
	{"run", 1, "", nil, savedRun, false},
	{"check", 1, savedRun, nil, "check", false},
	{"check-model", 100_000, "", writeRegisterHistory, "check --model register history.jsonl", false},
	{"report", 1, savedRun, nil, "report", false},
	{"explain", 20, failedRun, nil, "explain --quiet", true},
	{"shrink", 20, failedRun, nil, "shrink --save regress/bug --budget 5s --quiet", true},
	{"regress", 1, "", writeRegressions, "regress regress", false},
	{"grade", 1, "course new course", writeClass, "grade course/go/1-echo/assignment.yaml --all class --public --trust", false},
	{"serve", 200, "run queue --nemesis none --time 1s", linkLastRun, "serve --listen 127.0.0.1:0", false},
	{"audit", 100, "", writeExport, "audit --export export", false},
	{"go-test", 5, goTest, nil, goTest + " --seeds {n}", false},
	{"containers", 1, "", nil, "run queue --on docker --nemesis none --time 1s --calm 1s --seeds {n}", false},
}

// BenchmarkCommands times each command on a usual input and on one that is ten times as large. With LAB_OTHER, that build
// runs the same commands in turn. The CPU time excludes that of containers.
//
//	LAB_DOCKER=1 LAB_OTHER=/path/to/lab go test ./cmd/lab -run '^$' -bench Commands -benchtime 1x -timeout 1h
func BenchmarkCommands(b *testing.B) {
	builds := []string{program(b)}
	if other := os.Getenv("LAB_OTHER"); other != "" {
		builds = append(builds, other)
	}
	repository, err := filepath.Abs(root)
	must(b, err)
	for _, c := range timedCommands {
		for _, n := range []int{c.usual, 10 * c.usual} {
			b.Run(fmt.Sprint(c.name, "/", n), func(b *testing.B) {
				if c.name == "containers" && os.Getenv("LAB_DOCKER") == "" {
					b.Skip("the start of containers was NOT timed: LAB_DOCKER is not set")
				}
				expand := strings.NewReplacer("{n}", strconv.Itoa(n), "{root}", repository).Replace
				var accepted []int
				if c.fails {
					accepted = []int{cmd.Failed}
				}
				timed := (*cost).add
				if c.name == "serve" {
					timed = (*cost).addServer
				}
				costs, elapsed := make([]cost, len(builds)), make([]time.Duration, len(builds))
				for b.Loop() {
					for i, lab := range builds {
						b.Chdir(b.TempDir()) // a saved run belongs to the build that made it
						if c.setup != "" {
							new(cost).add(b, lab, strings.Fields(expand(c.setup)), accepted...)
						}
						if c.files != nil {
							c.files(b, n)
						}
						start := time.Now()
						timed(&costs[i], b, lab, strings.Fields(expand(c.args)), accepted...)
						elapsed[i] += time.Since(start)
					}
				}
				b.ReportMetric(0, "ns/op") // it would include the setup
				for i, prefix := range []string{"", "other-"}[:len(builds)] {
					costs[i].report(b, prefix)
					b.ReportMetric(elapsed[i].Seconds()/float64(b.N), prefix+"elapsed-s")
				}
				if len(builds) > 1 {
					b.ReportMetric(costs[1].cpuSeconds/costs[0].cpuSeconds, "speed-ratio")
				}
			})
		}
	}
}

// addServer is like [cost.add] for lab serve, which it interrupts as soon as the list of runs is complete.
func (c *cost) addServer(b *testing.B, lab string, args []string, _ ...int) {
	server := exec.CommandContext(b.Context(), lab, args...)
	out, err := server.StdoutPipe()
	must(b, err)
	must(b, server.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	must(b, err)
	_, address, _ := strings.CutLast(strings.TrimSpace(line), " ")
	jar, _ := cookiejar.New(nil)
	for reading := true; reading; {
		reply, err := (&http.Client{Jar: jar}).Get(address)
		must(b, err)
		page, err := io.ReadAll(reply.Body)
		must(b, cmp.Or(err, reply.Body.Close()))
		if reply.StatusCode != http.StatusOK {
			b.Fatalf("%s\n%s", reply.Status, page)
		}
		reading = bytes.Contains(page, []byte("The store is being read"))
	}
	must(b, cmp.Or(server.Process.Signal(os.Interrupt), server.Wait()))
	c.cpuSeconds += (server.ProcessState.UserTime() + server.ProcessState.SystemTime()).Seconds()
	c.peakKiB = max(c.peakKiB, int64(server.ProcessState.SysUsage().(*syscall.Rusage).Maxrss))
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func writeInput(b *testing.B, path string, text []byte) {
	must(b, cmp.Or(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, text, 0o666)))
}

// writeRegisterHistory writes n reads and writes of 20 clients as Jepsen's events. Each takes effect when it returns.
func writeRegisterHistory(b *testing.B, n int) {
	file, err := os.Create("history.jsonl")
	must(b, err)
	out, random := bufio.NewWriter(file), rand.New(rand.NewPCG(1, 2))
	var open [20]struct{ f, value string }
	register, now := "null", int64(0)
	for started, index := 0, 0; index < 2*n; {
		client, kind := random.IntN(len(open)), "ok"
		op := &open[client]
		switch {
		case op.f == "read":
			op.value = register
		case op.f == "write":
			register = op.value
		case started == n:
			continue
		default:
			started++
			kind, op.f, op.value = "invoke", "read", "null"
			if random.IntN(2) == 0 {
				op.f, op.value = "write", strconv.Itoa(started)
			}
		}
		now += 1 + random.Int64N(50_000)
		fmt.Fprintf(out, `{"type":%q,"f":%q,"value":%s,"process":%d,"time":%d,"index":%d}`+"\n",
			kind, op.f, op.value, client, now, index)
		index++
		if kind == "ok" {
			op.f = ""
		}
	}
	must(b, cmp.Or(out.Flush(), file.Close()))
}

// writeRegressions writes n regression files that pass.
func writeRegressions(b *testing.B, n int) {
	const file = "format: 1\nlab: queue\nrun: {seed: %d, seeds: 2, time: 10s, nemesis: kill}\nseeds_suffice: a benchmark\n"
	for i := range n {
		writeInput(b, fmt.Sprintf("regress/%d.yaml", i), fmt.Appendf(nil, file, 1+2*i))
	}
}

// writeClass writes n submissions of the course's first assignment. They differ, so that they share no grade or build.
func writeClass(b *testing.B, n int) {
	for i := range n {
		dir := fmt.Sprint("class/student", i)
		must(b, os.CopyFS(dir, os.DirFS("course/solutions/1-echo")))
		text, err := os.ReadFile(dir + "/main.go")
		must(b, err)
		writeInput(b, dir+"/main.go", fmt.Appendf(text, "\nvar student = %d\n", rand.Int64()))
	}
}

// linkLastRun adds n runs to the store, which share the results of its last run.
func linkLastRun(b *testing.B, n int) {
	last, err := filepath.EvalSymlinks("store/latest")
	must(b, err)
	for i := range n {
		dir := fmt.Sprint(last, i)
		must(b, cmp.Or(os.Mkdir(dir, 0o777), os.Link(last+"/results.json", dir+"/results.json")))
	}
}

// writeExport writes the export of a ledger with n segments.
func writeExport(b *testing.B, n int) {
	const size = settlement.SegmentSize
	entry := func(i int) settlement.Entry {
		return settlement.Entry{
			Shard: "US1", Index: uint64(i), Time: 1_800_000_000_123_456_789 + int64(i)*1_000_003, Kind: "posted",
			Payment: fmt.Sprint("US1-", i), Legs: []settlement.Leg{{Account: "a1", Amount: -70}, {Account: "a2", Amount: 70}},
		}
	}
	var stored []tlog.Hash
	tree := tlog.HashReaderFunc(func(indexes []int64) (hashes []tlog.Hash, _ error) {
		for _, i := range indexes {
			hashes = append(hashes, stored[i])
		}
		return hashes, nil
	})
	for i := range n * size {
		hashes, _ := tlog.StoredHashes(int64(i), new(entry(i)).Canonical(), tree)
		stored = append(stored, hashes...)
	}
	top, _ := tlog.TreeHash(int64(n*size), tree)
	head := settlement.Head{Shard: "US1", Size: uint64(n * size), Root: settlement.Hash(top), Node: "l1"}
	seed := settlement.SeedOf("l1")
	head.Sig = ed25519.Sign(ed25519.NewKeyFromSeed(seed[:]), settlement.HeadBytes(&head))
	for number := range n {
		var entries []settlement.Entry
		for i := range size {
			entries = append(entries, entry(number*size+i))
		}
		proof := settlement.Proof{Head: head}
		path, _ := tlog.ProveRecord(int64(n*size), int64(number*size), tree)
		for _, hash := range path {
			proof.Path = append(proof.Path, settlement.Hash(hash))
		}
		text, err := json.Marshal(map[string]any{"entries": entries, "proof": proof})
		must(b, err)
		writeInput(b, fmt.Sprintf("export/US1.%d.json", number), text)
	}
}
