package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestScalePrintsJSONAndWritesAPlot(t *testing.T) {
	dir := t.TempDir()
	scale := func(args string) ([]byte, int) {
		c := exec.Command(program(t), strings.Fields("scale --clients 2 --shards 1,2 "+args)...)
		c.Dir = dir
		out, _ := c.Output()
		return out, c.ProcessState.ExitCode()
	}
	var result struct {
		Points []struct {
			Rate int `json:"per_second"`
		}
	}
	out, status := scale("queue --format json")
	err := json.Unmarshal(out, &result)
	if err != nil || status != 0 || len(result.Points) != 2 || result.Points[1].Rate <= result.Points[0].Rate {
		t.Errorf("status %d, %v:\n%s", status, err, out)
	}
	if _, err := os.Stat(filepath.Join(dir, "queue-scaling.svg")); err != nil {
		t.Error(err)
	}
	for _, args := range []string{"", "cdn", "queue --format xml", "queue --plot a.png", "queue --plot no/a.svg"} {
		if _, status := scale(args); status != 254 {
			t.Errorf("lab scale %s: status %d", args, status)
		}
	}
}
