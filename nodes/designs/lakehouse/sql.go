package lakehouse

import (
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/ncruces/go-sqlite3"
)

const (
	rowsMost   = 2000      // rows in a result
	workMost   = 2_000_000 // rows that a query may scan
	stepsMost  = 50_000    // thousands of SQLite instructions that a query may run
	lengthMost = 1 << 20   // bytes of a value that a query computes
	answerMost = 16 << 20  // bytes of the values in a result

	// The limits of a predicate keep it within SQLite's memory for any row.
	predicateMost = 256 << 10 // bytes
	concatsMost   = 16        // || operators
	callsMost     = 100       // function calls

	// The costs that SQLite's planner is given for a full scan, and for a scan with an equality constraint.
	allCost, someCost = 1000, 10
)

// A session is an SQLite connection whose virtual tables show the view that is being read. SQLite's memory is outside
// Go's control, so a cleanup closes the connection once the session is unreachable.
type session struct {
	db  *sqlite3.Conn // nil after SQLite has run out of memory
	now *now
}

// now holds the state of the SQL statement that a session is running. The session's virtual tables share this state.
type now struct {
	view    *view
	work    int
	selects int    // number of SELECTs in the statement
	calls   int    // number of function calls in the statement
	only    string // for a delete predicate, the only table that it may read; "" for a query
}

// sql returns the engine's SQLite session, and opens one if necessary.
func (e *engine) sql() *session {
	if e.session != nil && e.session.db != nil {
		return e.session
	}
	db, err := sqlite3.Open(":memory:")
	if err != nil {
		panic(err) // opening an in-memory database cannot fail
	}
	shown := &now{}
	// After a query, db must hold no reference that leads back to s. Otherwise the cleanup never runs.
	s := &session{db, shown}
	for _, t := range Tables() {
		err = errors.Join(err, db.CreateModule(t.Name, nil, func(db *sqlite3.Conn, _, _, _ string, _ ...string) (*virtual, error) {
			var columns []string
			for _, c := range t.Columns {
				columns = append(columns, c.Name+" "+c.Type)
			}
			return &virtual{shown, t}, db.DeclareVTab("create table x(" + strings.Join(columns, ",") + ")")
		}))
	}
	if err = errors.Join(err, db.Exec("pragma temp_store=memory"), db.SetAuthorizer(shown.allows)); err != nil {
		panic(err)
	}
	runtime.AddCleanup(s, func(db *sqlite3.Conn) { _ = db.Close() }, db)
	e.session = s
	return s
}

// allows is SQLite's authorizer callback. A query may only read the tables and call deterministic functions. A delete
// predicate may read only its own table, and must have no subquery. It may call only the functions in the list named
// "total".
func (n *now) allows(action sqlite3.AuthorizerActionCode, first, second, _, _ string) sqlite3.AuthorizerReturnCode {
	fine := false
	switch action {
	case sqlite3.AUTH_SELECT:
		n.selects++
		fine = n.only == "" || n.selects == 1
	case sqlite3.AUTH_READ:
		_, known := TableOf(first)
		fine = known && (n.only == "" || n.only == first)
	case sqlite3.AUTH_FUNCTION:
		n.calls++
		name := strings.ToLower(second)
		fine = n.only == "" && !slices.Contains(impure, name) || slices.Contains(total, name)
	}
	if fine {
		return sqlite3.AUTH_OK
	}
	return sqlite3.AUTH_DENY
}

// impure lists the SQLite functions whose result does not depend on their arguments alone.
var impure = []string{
	"random", "randomblob", "date", "time", "datetime", "julianday", "unixepoch", "strftime", "timediff", "current_date", "current_time",
	"current_timestamp", "changes", "total_changes", "last_insert_rowid", "load_extension", "uuid",
}

// total lists the functions that a predicate may call. None of them fails for any input, so a validated predicate can
// be evaluated on any row.
var total = []string{"coalesce", "ifnull", "length", "lower", "nullif", "round", "trim", "upper"}

// A stepLimit interrupts a query after the same amount of work on every machine. SQLite calls Err once for each row of
// the result, and once per 1000 instructions. The other methods only complete context.Context.
type stepLimit struct{ steps int }

func (*stepLimit) Deadline() (time.Time, bool) { return time.Time{}, false }
func (*stepLimit) Done() <-chan struct{}       { return nil }
func (*stepLimit) Value(any) any               { return nil }

// Err counts a step, and returns an error beyond the limit.
func (l *stepLimit) Err() error {
	l.steps++
	if l.steps > stepsMost {
		return fmt.Errorf("a query runs %d million instructions at most", stepsMost/1000)
	}
	return nil
}

// recoverMemory recovers from the panic that SQLite raises when it runs out of heap or stack. It sets *err and closes the
// SQLite connection. A panic whose value is not an error, such as an invariant violation, is raised again.
func (s *session) recoverMemory(err *error) {
	switch cause := recover().(type) {
	case nil:
	case error:
		*err = fmt.Errorf("the query is too large or too deeply nested: %w", cause)
		_ = s.db.Close() // the cleanup tries again
		s.db = nil
	default:
		panic(cause)
	}
}

// each runs one SQL statement on a view, and calls the callback for each row of the result. For a delete predicate, the
// parameter "only" names the single table that the statement may read. For a query, that parameter is "".
func (s *session) each(v *view, only, text string, row func(*sqlite3.Stmt) error) (err error) {
	*s.now = now{view: v, only: only}
	defer func() { s.now.view = nil }()
	defer s.recoverMemory(&err)
	length := lengthMost
	if only != "" {
		length = math.MaxInt32 // a committed predicate must not fail
	}
	s.db.Limit(sqlite3.LIMIT_LENGTH, length)
	stmt, tail, err := s.db.Prepare(text)
	if err != nil {
		return err
	}
	if stmt == nil || strings.TrimSpace(tail) != "" {
		return errors.Join(errors.New("one query is asked for"), stmt.Close())
	}
	defer stmt.Close() // its error repeats that of the last step
	for err == nil && stmt.Step() {
		err = row(stmt)
	}
	return errors.Join(err, stmt.Err())
}

// query runs a client's query on a view. It returns an error if the query is invalid or exceeds a limit.
func (s *session) query(v *view, text string) (rows [][]Value, err error) {
	db, limit := s.db, &stepLimit{}
	unlimited := db.SetInterrupt(limit)
	defer db.SetInterrupt(unlimited)
	size := 0
	rows = [][]Value{}
	err = s.each(v, "", text, func(stmt *sqlite3.Stmt) error {
		if len(rows) == rowsMost {
			return errors.New("an answer has 2000 rows at most")
		}
		row := Answer(stmt)
		for _, x := range row {
			size += len(x)
		}
		if size > answerMost {
			return fmt.Errorf("an answer has %d bytes at most", answerMost)
		}
		rows = append(rows, row)
		return nil
	})
	if errors.Is(err, sqlite3.INTERRUPT) {
		err = limit.Err()
	}
	return rows, err
}

// Answer returns the values of an SQLite statement's current row.
func Answer(stmt *sqlite3.Stmt) []Value {
	values := make([]Value, stmt.ColumnCount())
	for i := range values {
		switch stmt.ColumnType(i) {
		case sqlite3.INTEGER:
			values[i] = cell{kind: whole, n: stmt.ColumnInt64(i)}.value()
		case sqlite3.FLOAT:
			values[i] = Float(stmt.ColumnFloat(i))
		case sqlite3.TEXT:
			values[i] = Text(stmt.ColumnText(i))
		case sqlite3.BLOB:
			values[i] = blob(stmt.ColumnBlob(i, nil))
		default:
			values[i] = Null
		}
	}
	return values
}

// where returns the positions of the rows that match a predicate.
func (s *session) where(v *view, table, predicate string) (places map[int64]bool, err error) {
	places = map[int64]bool{}
	err = s.each(v, table, "select rowid from "+table+" where ("+predicate+"\n)", func(stmt *sqlite3.Stmt) error {
		places[stmt.ColumnInt64(0)] = true
		return nil
	})
	return places, err
}

// predicate validates a delete predicate over the columns of a table, and returns an error if it is not acceptable.
func (s *session) predicate(table, text string) error {
	if len(text) > predicateMost || strings.Count(text, "||") > concatsMost {
		return fmt.Errorf("where has %d bytes and %d || operators at most", predicateMost, concatsMost)
	}
	empty := &view{e: &engine{}, tip: Tip{Tables: []Version{{Table: table}}}}
	fine := func(*sqlite3.Stmt) error { return nil }
	// Compile the text as a result column, where it cannot inject a clause. Below, as a condition, it cannot inject a
	// second column.
	column := "select (" + text + "\n) from " + table
	if err := s.each(empty, table, column, fine); err != nil {
		return err
	}
	if s.now.calls > callsMost {
		return fmt.Errorf("where has %d function calls at most", callsMost)
	}
	if _, err := s.where(empty, table, text); err != nil {
		return err
	}
	if s.each(empty, table, column+")", fine) == nil { // only an unclosed comment hides the extra parenthesis
		return errors.New("where has an unclosed comment")
	}
	return nil
}

// virtual is a table of the lakehouse as an SQLite virtual table.
type virtual struct {
	now *now
	Table
}

// BestIndex selects the column constraints that SQLite passes to Filter, which uses them to skip files. The estimated
// costs are constants, so the query plan does not depend on the table's files.
func (t *virtual) BestIndex(idx *sqlite3.IndexInfo) error {
	var plan strings.Builder
	args := 0
	idx.EstimatedCost, idx.EstimatedRows = allCost, allCost
	for i, c := range idx.Constraint {
		if !c.Usable || c.Column < 0 || t.Columns[c.Column].Type == "text" && idx.Collation(i) != "BINARY" {
			continue
		}
		switch c.Op {
		case sqlite3.INDEX_CONSTRAINT_ISNULL:
		case sqlite3.INDEX_CONSTRAINT_EQ, sqlite3.INDEX_CONSTRAINT_GT, sqlite3.INDEX_CONSTRAINT_GE, sqlite3.INDEX_CONSTRAINT_LT, sqlite3.INDEX_CONSTRAINT_LE:
			args++
			idx.ConstraintUsage[i].ArgvIndex = args
			if c.Op == sqlite3.INDEX_CONSTRAINT_EQ {
				idx.EstimatedCost, idx.EstimatedRows = someCost, someCost
			}
		default:
			continue
		}
		plan.WriteByte(byte('a' + c.Column))
		plan.WriteByte(byte(c.Op))
	}
	idx.IdxStr = plan.String()
	t.checkPlan(idx)
	return nil
}

// Open returns a new cursor over the table.
func (t *virtual) Open() (sqlite3.VTabCursor, error) { return &cursor{t: t}, nil }

// A cursor iterates over the rows of a table, in the order of their positions.
type cursor struct {
	t     *virtual
	wants []want
	rows  []row // the remaining rows of the scan
}

// A want is a query's constraint on one column, such as day >= 3.
type want struct {
	column int
	op     sqlite3.IndexConstraintOp
	x      cell
}

// Filter starts a scan. It skips the files whose statistics rule out a match, and collects the rows that may match from
// the others.
func (c *cursor) Filter(_ int, plan string, args ...sqlite3.Value) error {
	c.wants, c.rows = c.wants[:0], c.rows[:0]
	for i := 0; i < len(plan); i += 2 {
		w := want{column: int(plan[i] - 'a'), op: sqlite3.IndexConstraintOp(plan[i+1])}
		if w.op != sqlite3.INDEX_CONSTRAINT_ISNULL {
			switch arg := args[0]; arg.Type() {
			case sqlite3.INTEGER:
				w.x = cell{kind: whole, n: arg.Int64()}
			case sqlite3.FLOAT:
				w.x = cell{kind: float, f: arg.Float()}
			case sqlite3.TEXT:
				w.x = cell{kind: text, s: arg.Text()}
			}
			args = args[1:]
		}
		c.wants = append(c.wants, w)
	}
	v := c.t.now.view
	s := v.table(c.t.Name)
	if s == nil {
		return nil
	}
	files := v.files(s)
	for i := range files {
		f := &files[i]
		if slices.ContainsFunc(c.wants, func(w want) bool { return !f.Bounds[w.column].may(w) }) {
			v.skipped[f.Name] = true
			continue
		}
		rows := v.rows(s, f)
		c.checkLook(f)
		for _, r := range rows {
			if !slices.ContainsFunc(c.wants, func(w want) bool { return !w.may(r.cells[w.column]) }) {
				c.rows = append(c.rows, r)
			}
		}
		c.t.now.work += f.Rows
	}
	c.checkOrder()
	if c.t.now.work > workMost && c.t.now.only == "" {
		return errors.New("it looks at too many rows")
	}
	return nil
}

// may reports whether a value may satisfy the constraint. False positives are harmless, because SQLite checks each row
// again.
func (w want) may(x cell) bool {
	if w.op == sqlite3.INDEX_CONSTRAINT_ISNULL {
		return x.kind == null || x.kind == float && x.f != x.f
	}
	order, sure := x.compare(w.x)
	if !sure {
		return true
	}
	switch w.op {
	case sqlite3.INDEX_CONSTRAINT_EQ:
		return order == 0
	case sqlite3.INDEX_CONSTRAINT_GT:
		return order > 0
	case sqlite3.INDEX_CONSTRAINT_GE:
		return order >= 0
	case sqlite3.INDEX_CONSTRAINT_LT:
		return order < 0
	}
	return order <= 0
}

// Next advances to the next row.
func (c *cursor) Next() error {
	c.rows = c.rows[1:]
	return nil
}

// EOF reports whether the scan has no rows left.
func (c *cursor) EOF() bool { return len(c.rows) == 0 }

// RowID returns the position of the current row, which never changes.
func (c *cursor) RowID() (int64, error) { return c.rows[0].place, nil }

// Column sets the result to the n-th value of the current row. For null it sets nothing, which SQLite reads as NULL.
func (c *cursor) Column(ctx sqlite3.Context, n int) error {
	switch x := &c.rows[0].cells[n]; x.kind {
	case whole:
		ctx.ResultInt64(x.n)
	case float:
		ctx.ResultFloat(x.f)
	case text:
		ctx.ResultText(x.s)
	}
	return nil
}
