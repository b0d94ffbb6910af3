package databases

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"faultlab/checker/history"
	"faultlab/labs/maelstrom"
	"faultlab/nodes/wire"
)

// A pgFault is the mock's answer to the first statement that starts with a word.
type pgFault struct {
	at             string
	severity, code string // of an error; after any but ERROR the mock closes the connection
	tag            string // without an error: the command tag; without that too, the mock closes the connection
}

// mockPostgres returns an adapter for a server at which every list is [5], and the number of commits at that server.
func mockPostgres(t *testing.T, fault pgFault) (*postgres, *atomic.Int32) {
	var injected atomic.Bool
	var commits atomic.Int32
	address := mock(t, func(conn net.Conn) {
		b := pgproto3.NewBackend(conn, conn)
		first, _ := b.ReceiveStartupMessage()
		if hello, is := first.(*pgproto3.StartupMessage); !is || len(hello.Parameters) != 2 { // user and database
			return
		}
		b.Send(&pgproto3.AuthenticationOk{})
		for status := byte('I'); ; {
			b.Send(&pgproto3.ReadyForQuery{TxStatus: status})
			b.Flush()
			word := ""
			for synced := false; !synced; {
				m, err := b.Receive()
				if err != nil {
					return
				}
				if parse, is := m.(*pgproto3.Parse); is {
					word = strings.Fields(parse.Query)[0]
				}
				_, synced = m.(*pgproto3.Sync)
			}
			ends, tag := word == "COMMIT" || word == "ROLLBACK", word
			faulty := word == fault.at && !injected.Swap(true)
			if faulty {
				tag = fault.tag
			}
			switch {
			case faulty && fault.code != "":
				b.Send(&pgproto3.ErrorResponse{Severity: fault.severity, SeverityUnlocalized: fault.severity, Code: fault.code})
				if b.Flush(); fault.severity != "ERROR" {
					return
				}
				status = 'E'
			case tag == "":
				return
			case status == 'E' && !ends:
				b.Send(&pgproto3.ErrorResponse{Severity: "ERROR", Code: "25P02"})
			default:
				if status = 'T'; tag == "COMMIT" {
					commits.Add(1)
				} else if tag == "SELECT" {
					b.Send(&pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{{Name: []byte("list")}}})
					b.Send(&pgproto3.DataRow{Values: [][]byte{[]byte("[5]")}})
				}
				b.Send(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
			}
			if ends {
				status = 'I'
			}
		}
	})
	_, port, _ := net.SplitHostPort(address)
	return newPostgres(nil, port), &commits
}

func TestPostgresOutcomesAndTheTransactionAfterThem(t *testing.T) {
	for _, c := range []struct {
		name  string
		fault pgFault
		want  history.Outcome
		code  wire.Code
	}{
		{"disk full at INSERT", pgFault{"INSERT", "ERROR", "53100", ""}, history.Failed, wire.Unavailable},
		{"cancelled SELECT", pgFault{"SELECT", "ERROR", "57014", ""}, history.Failed, wire.Unavailable},
		{"deadlock", pgFault{"INSERT", "ERROR", "40P01", ""}, history.Failed, wire.Conflict},
		{"FATAL before COMMIT", pgFault{"INSERT", "FATAL", "57P01", ""}, history.Failed, wire.Unavailable},
		{"connection lost before COMMIT", pgFault{at: "BEGIN"}, history.Failed, wire.Unavailable},
		{"serialization failure at COMMIT", pgFault{"COMMIT", "ERROR", "40001", ""}, history.Failed, wire.Conflict},
		{"COMMIT rolls back", pgFault{at: "COMMIT", tag: "ROLLBACK"}, history.Failed, wire.Unavailable},
		{"FATAL at COMMIT", pgFault{"COMMIT", "FATAL", "57P01", ""}, history.Unknown, 0},
		{"FATAL of class 40 at COMMIT", pgFault{"COMMIT", "FATAL", "40001", ""}, history.Unknown, 0},
		{"PANIC at COMMIT", pgFault{"COMMIT", "PANIC", "53100", ""}, history.Unknown, 0},
		{"completion unknown", pgFault{"COMMIT", "ERROR", "40003", ""}, history.Unknown, 0},
		{"I/O error at COMMIT", pgFault{"COMMIT", "ERROR", "58030", ""}, history.Unknown, 0},
		{"connection lost at COMMIT", pgFault{at: "COMMIT"}, history.Unknown, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, commits := mockPostgres(t, c.fault)
			if e, _ := expect(t, p, readAndAppend(), c.want).(wire.Error); e.Code != c.code {
				t.Errorf("code %d; want %d", e.Code, c.code)
			}
			next, _ := expect(t, p, readAndAppend(), history.OK).(maelstrom.TxnOK)
			if got := fmt.Sprint(next.Txn); got != `[["r" 1 [5]] ["append" 1 7]]` || commits.Load() != 1 {
				t.Errorf("the next transaction returned %s, and %d transactions committed", got, commits.Load())
			}
		})
	}
}

func TestPostgresIgnoresTheEnvironment(t *testing.T) {
	t.Setenv("PGSERVICE", "absent")
	t.Setenv("PGOPTIONS", "-c synchronous_commit=off")
	p, _ := mockPostgres(t, pgFault{})
	expect(t, p, readAndAppend(), history.OK)
}
