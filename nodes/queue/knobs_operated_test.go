package queue

import (
	"testing"
	"time"

	"faultlab/nodes"
)

func TestOperatedQueueKeepsProducersForADayExceptInOldLogs(t *testing.T) {
	tuning := TuningOf(System().Operated(nodes.Topology{}))
	for period, stated := range map[time.Duration]int64{24 * time.Hour: tuning.statedExpiryMs(), 5 * time.Minute: 0} {
		m := groupOf()
		m.tuning.ProducerExpiry = tuning.ProducerExpiry
		s := m.list[0]
		s.producers["p"] = &producer{}
		for i, ms := range []int64{period.Milliseconds(), 1} {
			entry := commands{}.Encode([]any{&age{Ms: ms, ExpiryMs: stated}})
			commands{}.Decode(entry)[0].(*age).apply(silent{}, m)
			if len(s.producers) != 1-i {
				t.Errorf("with a period of %v, %d producers remain after %d ms", period, len(s.producers), m.clock)
			}
		}
	}
}
