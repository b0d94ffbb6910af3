package course_test

import (
	"os"
	"os/exec"
	"path/filepath"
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
