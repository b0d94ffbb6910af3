//go:build linux && (amd64 || arm64)

package compose

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
)

// initScript has a costly first start, which stores its first argument, makes a hard link, and writes outside the
// volume. It crashes at any later start.
const initScript = `[ -e /data/page ] && echo recovering && kill -SEGV $$
touch /data/page; ln /data/page /data/link; echo $1 >/data/page; echo durable >/setting
dd if=/dev/zero of=/data/table bs=1 count=$2 2>/dev/null
echo "serving $(cat /setting) pages of $(cat /data/link)"; touch /ready; sleep 1h
`

// loadCostly loads a project whose service db makes about this many system calls in its first start.
func loadCostly(t *testing.T, calls int) *System {
	service := `  db:
    image: IMAGE
    command: sh /init/start.sh ${page} ${bytes}
    volumes: [/data, "./init:/init:ro"]
    healthcheck: {test: test -e /ready, interval: 100ms, retries: 100}`
	text := strings.Replace(withImage(busybox(t), service), "{command: server}", "{command: server, volumes: [/data]}", 1)
	text += fmt.Sprintf("  set: {page: 4, bytes: %d}\n  knobs: {page: {min: 4, max: 8}}\n", calls/2)
	s, _ := loadSimulated(t, text, map[string]string{"init/start.sh": initScript})
	return s
}

func TestEverySeedHasAFirstStartWithItsKnobs(t *testing.T) {
	s := loadCostly(t, 12_000)
	for seed, page := range map[uint64]string{2: "4", 7: "6"} {
		o := labs.Options{Seed: seed, Time: time.Second, Calm: time.Second, On: "sim", Nemesis: []string{"none"},
			Settings: labs.NewSettings(map[string]string{"page": page})}
		run, err := labs.Do(t.Context(), s.Lab(), o.With(s))
		if err != nil {
			t.Fatal(err)
		}
		log := fmt.Sprint(run.Logs)
		if !strings.Contains(log, "serving durable pages of "+page) || strings.Contains(log, "recovering") {
			t.Errorf("seed %d has the log %.600s", seed, log)
		}
	}
	stored := strings.Replace(string(s.Lab().Internal.Description), "{", `{"initialized_disks":true,`, 1)
	if _, err := Saved().Internal.Restore([]byte(stored)); err != nil {
		t.Errorf("a run of an earlier version does not open: %v", err)
	}
}

func TestAmortizedTimeGrowsWithTheCostOfStartUp(t *testing.T) {
	const perMinute = callsPerMinute / loadPerStart
	for calls, minutes := range map[int]time.Duration{20: 0, 2 * perMinute: 2, (maxMinutes + 1) * perMinute: maxMinutes} {
		if got, err := loadCostly(t, calls).AmortizedTime(t.Context()); got != minutes*time.Minute || err != nil {
			t.Errorf("with %d calls: got %s, %v; want %s", calls, got, err, minutes*time.Minute)
		}
	}
}
