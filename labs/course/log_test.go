package course_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestOpenLogDropsALineWithGarbageInsideAString(t *testing.T) {
	const program = `package main

import ("bytes"; "fmt"; "os")

func main() {
	os.WriteFile("log", []byte("{\"v\":\"no checksum\"}\n"), 0o666)
	file, _ := OpenLog("log")
	file.Append(Body{"v": "intact"}, Body{"v": "damaged"}, Body{"v": "later"})
	text, _ := os.ReadFile("log")
	os.WriteFile("log", bytes.Replace(text, []byte("damaged"), []byte("garbage"), 1), 0o666)
	_, lines := OpenLog("log")
	fmt.Print(lines)
}
`
	run := exec.Command("go", "run", "main.go", "node.go")
	run.Dir = t.TempDir()
	for name, text := range map[string][]byte{"main.go": []byte(program), "node.go": courseFiles()["go/1-echo/node.go"]} {
		if err := os.WriteFile(filepath.Join(run.Dir, name), text, 0o666); err != nil {
			t.Fatal(err)
		}
	}
	const want = "[map[v:no checksum] map[v:intact]]"
	if out, err := run.CombinedOutput(); err != nil || string(out) != want {
		t.Errorf("got %s (%v), want %s", out, err, want)
	}
}

func TestPythonLogDropsDamagedLines(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("NOT tried: ", err)
	}
	const program = `
from node import Log, log_line
for tail in (log_line("damaged").replace(b"damaged", b"garbage") + log_line("later"), b"12\n", log_line(1)[:-1], b"\0" * 9):
    open("log", "wb").write(log_line("intact") + tail)
    Log("log").append("new")
    print(*Log("log").lines, end="; ")
`
	run := exec.Command("python3", "-B", "-c", program)
	run.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(run.Dir, "node.py"), courseFiles()["python/1-echo/node.py"], 0o666); err != nil {
		t.Fatal(err)
	}
	if out, err := run.CombinedOutput(); err != nil || string(out) != strings.Repeat("intact new; ", 4) {
		t.Errorf("got %s (%v)", out, err)
	}
}
