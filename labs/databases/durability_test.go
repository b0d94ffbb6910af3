package databases

import (
	"fmt"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/maelstrom"
)

// lostAt returns a history with 20 durable appends, one that was acknowledged at that time and lost, and a final read.
func lostAt(acked time.Duration) *history.History {
	h := &history.History{}
	add := func(at time.Duration, step maelstrom.Step) {
		steps := []maelstrom.Step{step}
		h.Ops = append(h.Ops, history.Op{
			Index: len(h.Ops), Client: "c1", In: maelstrom.Txn{Txn: steps}, Out: maelstrom.TxnOK{Txn: steps},
			Call: at - 1, Return: at, Outcome: history.OK,
		})
	}
	var list maelstrom.JSON
	for n := range uint64(20) {
		add(time.Duration(n+1)*time.Millisecond, maelstrom.Step{`"append"`, "1", number(n + 1)})
		list = withElement(list, number(n+1))
	}
	add(acked, maelstrom.Step{`"append"`, "1", "99"})
	add(time.Minute, maelstrom.Step{reads, "1", list})
	return h
}

func TestTheLossLimitGrowsOnlyByWhatDelaysTheFlush(t *testing.T) {
	const s, ms, crash = time.Second, time.Millisecond, 30 * time.Second
	fault := func(kind string, start, end, delay time.Duration) history.Window {
		w := history.Window{Kind: kind, Start: start, End: end, FsyncDelay: delay, Took: true}
		if kind == "disk" {
			w.Form = "slow"
		}
		return w
	}
	type windows = []history.Window
	for _, c := range []struct {
		name            string
		windows         windows
		stalls          []history.Stall
		redis, postgres time.Duration
	}{
		{"no other fault", nil, nil, 2 * s, 600 * ms},
		{"slightly slow disk", windows{fault("disk", 10*s, 40*s, 100*ms)}, nil, 2 * s, 900 * ms},
		{"slow disk", windows{fault("disk", 10*s, 40*s, 1500*ms)}, nil, 4 * s, 5100 * ms},
		{"two slow disks", windows{fault("disk", 10*s, 40*s, s), fault("disk", 20*s, 40*s, 500*ms)}, nil, 4 * s, 5100 * ms},
		{"an fsync outlasts the fault", windows{fault("disk", 10*s, 27*s, 3*s)}, nil, 7 * s, 9600 * ms},
		{"slow disk long before", windows{fault("disk", 5*s, 20*s, 1500*ms)}, nil, 2 * s, 600 * ms},
		{"slow disk afterwards", windows{fault("disk", 31*s, 40*s, 1500*ms)}, nil, 2 * s, 600 * ms},
		{"slow disk at another crash", windows{fault("disk", 41*s, 50*s, 1500*ms), fault("kill", 49*s, 50*s, 0)}, nil, 2 * s, 600 * ms},
		{"delay not recorded", windows{fault("disk", 29*s, 31*s, 0)}, nil, 5 * s, 6600 * ms},
		{"pause until the crash", windows{fault("pause", 25*s, 32*s, 0)}, nil, 7 * s, 5600 * ms},
		{"pause 1 s before", windows{fault("pause", 25*s, 29*s, 0)}, nil, 6 * s, 600 * ms},
		{"stall within a pause", windows{fault("pause", 25*s, 30*s, 0)}, []history.Stall{{Start: 26 * s, End: 28 * s}}, 7 * s, 5600 * ms},
		{"stall", nil, []history.Stall{{Start: 29500 * ms, End: 29800 * ms}}, 2300 * ms, 900 * ms},
	} {
		for setting, limit := range map[string]time.Duration{"appendfsync=everysec": c.redis, "synchronous_commit=off": c.postgres} {
			t.Run(fmt.Sprint(c.name, "/", setting), func(t *testing.T) {
				l := Postgres()
				if setting == "appendfsync=everysec" {
					l = Redis()
				}
				atLimit := history.Pass
				if len(c.stalls) > 0 && len(c.windows) == 0 { // only the stall excuses the loss
					atLimit = history.Undetermined
				}
				for age, want := range map[time.Duration]history.Verdict{limit: atLimit, limit + ms: history.Fail} {
					h := lostAt(crash - age)
					h.Windows, h.Stalls = append(windows{fault("power-loss", crash, crash+s, 0)}, c.windows...), c.stalls
					if r := guarantee(t, l, "V1", setting).Judge(h); r.Verdict != want {
						t.Errorf("a lost write of age %s: %s (%s); want %s", age, r.Verdict, r.Reason, want)
					}
				}
			})
		}
	}
}
