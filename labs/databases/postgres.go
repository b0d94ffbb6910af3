package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nodes"
	"faultlab/nodes/cluster/server"
	"faultlab/nodes/wire"
)

// The programs and files of PostgreSQL, of whatever version is installed.
const (
	postgresBin   = "/usr/lib/postgresql/*/bin"
	postgresLib   = "/usr/lib/postgresql/*/lib"
	postgresShare = "/usr/share/postgresql/*"
	postgresNew   = "/tmp/new" // an empty database that each node copies
	postgresPort  = "5432"
)

// postgresFolders are the folders in which Debian, Red Hat and Alpine keep PostgreSQL's programs.
var postgresFolders = []string{postgresBin, "/usr/pgsql-*/bin", "/usr/libexec/postgresql*"}

// dropTemplates drops two of the three initial databases, to speed up recovery. After a crash PostgreSQL opens and
// syncs every file, and each database has 300 files.
const dropTemplates = "UPDATE pg_database SET datistemplate = false;\nDROP DATABASE template0;\nDROP DATABASE template1;\n"

// Postgres returns the lab of PostgreSQL: one server with transactions.
func Postgres() labs.Lab {
	return database{
		name:     "postgres",
		about:    "the installed PostgreSQL: read-modify-write transactions on lists, on one server",
		workload: maelstrom.TxnListAppend(), nodes: 1, most: 1,
		server: nodes.Server{
			Program: postgresBin + "/postgres", Package: "postgresql",
			Needs:        []string{postgresBin + "/initdb", postgresLib + "/plpgsql.so", postgresLib + "/dict_snowball.so", postgresShare, "/bin/sh", "/usr/share/zoneinfo/UTC"},
			Unprivileged: true,
			Settings: []nodes.Setting{
				{
					Name:   "isolation",
					About:  "isolation level of all transactions",
					Values: []string{"serializable", "repeatable-read", "read-committed"},
				},
				{Name: "synchronous_commit", About: "whether a commit waits for the disk", Values: []string{"on", "off"}},
			},
			New: func(set map[string]string) nodes.Adapter { return newPostgres(set, postgresPort) },
		},
		faults: []string{"kill", "pause", "power-loss"},
		promises: func(of map[string]labs.Guarantee, set map[string]string) []labs.Guarantee {
			calm := []string{"pause", "lost-reply", "client-crash", "disk:slow"}
			crashes := append(calm[:len(calm):len(calm)], "kill", "restart-all", "power-loss")
			updates := labs.Guarantee{
				ID: "U1", Name: "no-lost-update", Statement: "No transaction overwrites a value that another transaction committed after the first one read it.", Under: calm,
				Checker: durable(0),
			}
			if set["synchronous_commit"] == "off" {
				return []labs.Guarantee{under(of["T1"], "", calm...), updates, flushBound(asyncCommitBound).guarantee(crashes...)}
			}
			return []labs.Guarantee{under(of["T1"], "", crashes...), updates, survives(crashes...)}
		},
		model: "serializable",
	}.lab()
}

const walWriterDelay = 200 * time.Millisecond // PostgreSQL's default

// asyncCommitBound is the flushBound of synchronous_commit=off. PostgreSQL documents three cycles of the WAL writer, and
// each cycle may wait for an fsync.
func asyncCommitBound(fsyncDelay time.Duration) time.Duration {
	return 3 * (walWriterDelay + fsyncDelay)
}

// A postgres is the adapter of PostgreSQL. It uses pgconn, the layer of pgx that has no pool and never retries.
type postgres struct {
	set  map[string]string
	port string
	free pool[pgConn]
}

func newPostgres(set map[string]string, port string) *postgres {
	// An image may set variables such as PGSERVICE, PGOPTIONS and PGDATA, which the client and the server would obey.
	unsetEnv(func(name string) bool { return strings.HasPrefix(name, "PG") })
	return &postgres{set: set, port: port}
}

// Prepare creates the empty database that each node copies at its first boot.
func (p *postgres) Prepare(ctx context.Context) error {
	program, err := findProgram("postgres", postgresFolders...)
	if err != nil {
		return err
	}
	if _, err := os.Stat(postgresNew + "/PG_VERSION"); err == nil { // the image derives from a prepared one
		return nil
	}
	initdb := filepath.Join(installedIn("postgres", postgresFolders...), "initdb")
	err = runQuietly(exec.CommandContext(ctx, initdb, "-D", postgresNew, "-U", "lab", "--auth=trust", "--locale=C",
		"--encoding=UTF8", "-N"))
	if err != nil {
		return err
	}
	shrink := exec.CommandContext(ctx, program, "--single", "-F", "-D", postgresNew, "postgres")
	shrink.Stdin = strings.NewReader(dropTemplates)
	return runQuietly(shrink)
}

func (p *postgres) Start(at nodes.Place) (*exec.Cmd, error) {
	program, err := findProgram("postgres", postgresFolders...)
	if err != nil {
		return nil, err
	}
	data, there, err := server.Data(at, "postgres")
	if err != nil {
		return nil, err
	}
	if !there {
		err = os.CopyFS(data, os.DirFS(postgresNew))
	} else if err = os.Remove(filepath.Join(data, "postmaster.pid")); errors.Is(err, os.ErrNotExist) { // of an earlier container
		err = nil
	}
	if err != nil {
		return nil, err
	}
	return exec.Command(program, "-D", data, "-p", p.port, "-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories=",
		"-c", "shared_buffers=32MB", "-c", "log_min_messages=log", "-c", "synchronous_commit="+p.set["synchronous_commit"],
		"-c", "default_transaction_isolation="+strings.ReplaceAll(p.set["isolation"], "-", " ")), nil
}

func (p *postgres) Ready(ctx context.Context) error {
	c, err := p.free.take(p.dial)
	if err != nil {
		return err
	}
	defer p.release(ctx, c)
	return c.query(ctx, "CREATE TABLE IF NOT EXISTS lists (key text PRIMARY KEY, list text NOT NULL)").Err
}

func (p *postgres) Do(ctx context.Context, request any) (any, error) {
	in, is := request.(maelstrom.Txn)
	if !is {
		return wire.Error{Code: wire.NotSupported, Text: fmt.Sprintf("%T is not asked of PostgreSQL here", request)}, nil
	}
	c, err := p.free.take(p.dial)
	if err != nil {
		return outcome(nil, noEffect{err})
	}
	defer p.release(ctx, c)
	done, err := c.txn(ctx, slices.Clone(in.Txn))
	if err != nil {
		err = noEffect{err} // COMMIT is never sent
	} else {
		err = c.commit(ctx)
	}
	if conflict(err) {
		return wire.Error{Code: wire.Conflict, Text: err.Error()}, nil
	}
	return outcome(maelstrom.TxnOK{Txn: done}, err)
}

// conflict reports whether PostgreSQL rolled the transaction back for a serialization failure or a deadlock.
func conflict(err error) bool {
	e, is := errors.AsType[*pgconn.PgError](err)
	return is && e.SeverityUnlocalized == "ERROR" && (e.Code == "40001" || e.Code == "40P01")
}

// release rolls back an open transaction and returns the connection to the pool. It closes a connection that is not idle.
func (p *postgres) release(ctx context.Context, c pgConn) {
	const idle = 'I'
	if c.TxStatus() != idle {
		c.query(ctx, "ROLLBACK")
	}
	p.free.give(c, !c.IsClosed() && c.TxStatus() == idle)
}

// A pgConn is a connection to PostgreSQL.
type pgConn struct{ *pgconn.PgConn }

const pgTimeout = 2 * time.Second // for opening or closing a connection

func (p *postgres) dial() (pgConn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), pgTimeout)
	defer cancel()
	c, err := pgconn.Connect(ctx, "host=127.0.0.1 user=lab dbname=postgres sslmode=disable passfile='' port="+p.port)
	return pgConn{c}, err
}

func (c pgConn) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), pgTimeout)
	defer cancel()
	return c.PgConn.Close(ctx)
}

// query runs one statement and reads its whole result.
func (c pgConn) query(ctx context.Context, sql string, args ...[]byte) *pgconn.Result {
	return c.ExecParams(ctx, sql, args, nil, nil, nil).Read()
}

// txn begins a transaction and runs its steps. An append reads the list and writes the whole list back.
func (c pgConn) txn(ctx context.Context, steps []maelstrom.Step) ([]maelstrom.Step, error) {
	if err := c.query(ctx, "BEGIN").Err; err != nil {
		return nil, err
	}
	for i, s := range steps {
		key := []byte(s[1])
		found := c.query(ctx, "SELECT list FROM lists WHERE key = $1", key)
		if found.Err != nil {
			return nil, found.Err
		}
		var list maelstrom.JSON
		if len(found.Rows) > 0 {
			list = maelstrom.JSON(found.Rows[0][0])
		}
		if s[0] == reads {
			steps[i][2] = cmp.Or(list, "null")
			continue
		}
		const upsert = "INSERT INTO lists VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET list = EXCLUDED.list"
		if err := c.query(ctx, upsert, key, []byte(withElement(list, s[2]))).Err; err != nil {
			return nil, err
		}
	}
	return steps, nil
}

// commit ends the transaction. Except for a conflict, an error from the server leaves the outcome unknown: a FATAL or a
// PANIC can follow the writing of the commit record.
func (c pgConn) commit(ctx context.Context) error {
	r := c.query(ctx, "COMMIT")
	switch {
	case r.Err == nil && r.CommandTag.String() == "ROLLBACK":
		return noEffect{errors.New("PostgreSQL rolled the transaction back")}
	case pgconn.SafeToRetry(r.Err): // nothing was sent
		return noEffect{r.Err}
	}
	return r.Err
}
