package databases

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/maelstrom"
)

func TestRedisOutcomesAndTheTransactionAfterThem(t *testing.T) {
	const queued, abort = "+OK\r\n+QUEUED\r\n+QUEUED\r\n", "-EXECABORT Transaction discarded\r\n"
	const done = queued + "*2\r\n*1\r\n$1\r\n5\r\n:2\r\n"
	for _, c := range []struct {
		name, replies string // to MULTI, LRANGE, RPUSH and EXEC
		closes        bool
		want          history.Outcome
	}{
		{"done", done, false, history.OK},
		{"disk full", "+OK\r\n+QUEUED\r\n-MISCONF Errors writing to the AOF file\r\n" + abort, false, history.Failed},
		{"loading", "+OK\r\n-LOADING wait\r\n-LOADING wait\r\n" + abort, false, history.Failed},
		{"MULTI rejected and RPUSH run", "-LOADING wait\r\n*0\r\n:1\r\n-ERR EXEC without MULTI\r\n", false, history.Unknown},
		{"read fails and RPUSH runs", queued + "*2\r\n-WRONGTYPE no list\r\n:1\r\n", false, history.Unknown},
		{"RPUSH fails", queued + "*2\r\n*0\r\n-OOM no memory\r\n", false, history.Unknown},
		{"too few results", queued + "*1\r\n*0\r\n", false, history.Unknown},
		{"connection lost", "", true, history.Unknown},
		{"connection lost in the result", queued + "*2\r\n*0\r\n", true, history.Unknown},
	} {
		t.Run(c.name, func(t *testing.T) {
			var execs atomic.Int32
			r := newRedis(nil, mock(t, func(conn net.Conn) {
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					switch word := strings.ToUpper(lines.Text()); {
					case word != "EXEC":
					case execs.Add(1) > 1:
						io.WriteString(conn, done)
					default:
						if io.WriteString(conn, c.replies); c.closes {
							return
						}
					}
				}
			}))
			expect(t, r, readAndAppend(), c.want)
			next, _ := expect(t, r, readAndAppend(), history.OK).(maelstrom.TxnOK)
			if got := fmt.Sprint(next.Txn); got != `[["r" 1 [5]] ["append" 1 7]]` || execs.Load() != 2 {
				t.Errorf("the next transaction returned %s, and the server got %d transactions", got, execs.Load())
			}
		})
	}
}
