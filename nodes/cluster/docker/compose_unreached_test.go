package docker

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestDataIsToldFromLogsAndTemporaryFiles(t *testing.T) {
	for _, c := range []struct {
		files               string
		alone, besideVolume bool
	}{
		{"/data/log /var/lib/app/set.db /app/wal.log /tmp/kafka-logs/t-0/00000000000000000000.log /state.json", true, true},
		{"/tmp/set /root/.app/values /data/set.log /set.log", true, false},
		{"/var/log/app.log /tmp/trace.log /app/server.log /app/logs/today /run/app.pid /tmp/upload.tmp", false, false},
		{"/etc/app/generated /app/__pycache__/x /root/.cache/pip/x /opt/app/server.properties /nohup.out", false, false},
	} {
		for file := range strings.FieldsSeq(c.files) {
			if alone, beside := mayBeData(file, false), mayBeData(file, true); alone != c.alone || beside != c.besideVolume {
				t.Errorf("%s: data without a volume: %t; beside a volume: %t", file, alone, beside)
			}
		}
	}
}

func TestSidecarListsOnlyFilesWithNewContent(t *testing.T) {
	root, zero := t.TempDir(), time.Now().Add(-time.Minute)
	for name, text := range map[string]string{"new": "x", "old": "x", "empty": ""} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chtimes(filepath.Join(root, "old"), zero, zero.Add(-time.Minute)); err != nil {
		t.Fatal(err)
	}
	if names, err := (modifiedFiles{Since: zero}).list(root); err != nil || !slices.Equal(names, []string{"/new"}) {
		t.Errorf("got %q, %v", names, err)
	}
}
