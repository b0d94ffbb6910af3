package lakehouse

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/ncruces/go-sqlite3"

	l "faultlab/nodes/designs/lakehouse"
)

// plain is the oracle that query results are compared with. It holds the same rows in ordinary in-memory SQLite tables.
type plain struct{ db *sqlite3.Conn }

func openPlain() *plain {
	db, err := sqlite3.Open(":memory:")
	if err != nil {
		panic(err) // opening an in-memory database cannot fail
	}
	p := &plain{db}
	for _, t := range l.Tables() {
		var columns []string
		for _, c := range t.Columns {
			columns = append(columns, c.Name+" "+c.Type)
		}
		p.exec("create table " + t.Name + "(" + strings.Join(columns, ",") + ")")
	}
	return p
}

func (p *plain) close() { _ = p.db.Close() }

func (p *plain) exec(text string) {
	if err := p.db.Exec(text); err != nil {
		panic(fmt.Sprintf("%s: %v", text, err)) // the lakehouse accepted this commit, so SQLite must too
	}
}

// do applies a commit. SQLite keeps the rows in the order of their insertion.
func (p *plain) do(request any) {
	switch b := request.(type) {
	case l.Delete:
		p.exec("delete from " + b.From + " where (" + b.Where + "\n)")
	case l.Append:
		for table, rows := range b.Rows {
			for _, row := range rows {
				var values []string
				for _, v := range row {
					values = append(values, literal(v))
				}
				p.exec(fmt.Sprintf("insert into %s values(%s)", table, strings.Join(values, ",")))
			}
		}
	}
}

// literal returns the SQL literal for a value. NaN becomes null, because SQLite has no NaN.
func literal(v l.Value) string {
	switch {
	case v == `"NaN"`:
		return "null"
	case v[0] == '"':
		var s string
		_ = json.Unmarshal([]byte(v), &s) // cannot fail: the client encoded this string
		return fmt.Sprintf("cast(x'%x' as text)", s)
	}
	return string(v)
}

func (p *plain) query(text string) [][]l.Value {
	rows := [][]l.Value{}
	stmt, _, err := p.db.Prepare(text)
	if err != nil {
		return [][]l.Value{{l.Text(err.Error())}}
	}
	if stmt == nil { // the text has no statement
		return rows
	}
	for stmt.Step() {
		row := make([]l.Value, stmt.ColumnCount())
		for i := range row {
			row[i] = value(stmt, i)
		}
		rows = append(rows, row)
	}
	_ = stmt.Close()
	return rows
}

// value returns column i of the current row in the lakehouse's encoding. It deliberately does not use the nodes'
// encoder, so that it cannot share their bugs.
func value(stmt *sqlite3.Stmt, i int) l.Value {
	switch stmt.ColumnType(i) {
	case sqlite3.INTEGER:
		return l.Value(strconv.FormatInt(stmt.ColumnInt64(i), 10))
	case sqlite3.FLOAT:
		text := strconv.FormatFloat(stmt.ColumnFloat(i), 'g', -1, 64)
		if math.IsInf(stmt.ColumnFloat(i), 0) {
			return l.Value(strconv.Quote(text))
		}
		if !strings.ContainsAny(text, ".e") {
			text += ".0"
		}
		return l.Value(text)
	case sqlite3.TEXT:
		text, _ := json.Marshal(stmt.ColumnText(i)) // cannot fail for a string
		return l.Value(text)
	case sqlite3.BLOB:
		return l.Value(fmt.Sprintf(`"x'%x'"`, stmt.ColumnBlob(i, nil)))
	}
	return "null"
}

// written normalizes a result for comparison: it rounds floats to nine digits, and sorts the rows.
func written(rows [][]l.Value) (lines []string) {
	for _, row := range rows {
		var line strings.Builder
		for _, v := range row {
			if f, err := strconv.ParseFloat(string(v), 64); err == nil && strings.ContainsAny(string(v), ".e") {
				v = l.Value(strconv.FormatFloat(f, 'g', 9, 64) + "f")
			}
			line.WriteString(string(v))
			line.WriteByte(' ')
		}
		lines = append(lines, line.String())
	}
	slices.Sort(lines)
	return lines
}

// model fits a linear model exactly, by Cramer's rule on rational numbers. Values are rounded to multiples of 1/65536,
// as the design specifies.
func (p *plain) model(b l.Train, at uint64) l.Model {
	m := l.Model{At: at}
	var rows [][]*big.Rat
next:
	for _, values := range p.query("select 1.0," + strings.Join(append(slices.Clone(b.By), b.Target), ",") + " from " + b.Table) {
		var row []*big.Rat
		for _, v := range values {
			f, err := strconv.ParseFloat(string(v), 64)
			if err != nil {
				continue next
			}
			row = append(row, big.NewRat(int64(math.Round(f*65536)), 65536))
		}
		rows = append(rows, row)
	}
	m.Rows = len(rows)
	n := len(b.By) + 1
	sums := make([][]*big.Rat, n+1)
	for i := range sums {
		for j := range n + 1 {
			sum := new(big.Rat)
			for _, row := range rows {
				sum.Add(sum, new(big.Rat).Mul(row[i], row[j]))
			}
			sums[i] = append(sums[i], sum)
		}
	}
	whole := determinant(sums, n, -1)
	if whole.Sign() == 0 {
		return m
	}
	squares := new(big.Rat).Set(sums[n][n])
	for i := range n {
		w := new(big.Rat).Quo(determinant(sums, n, i), whole)
		f, _ := w.Float64()
		m.Weights = append(m.Weights, f)
		squares.Sub(squares, w.Mul(w, sums[i][n]))
	}
	m.Error, _ = squares.Quo(squares, big.NewRat(int64(len(rows)), 1)).Float64()
	return m
}

// determinant returns the determinant of the first n rows and columns of m. For Cramer's rule, the last argument is the
// index of a column to replace with column n. If that argument is -1, no column is replaced.
func determinant(m [][]*big.Rat, n, instead int) *big.Rat {
	sum := new(big.Rat)
	var add func(row int, taken []int, sign int64, product *big.Rat)
	add = func(row int, taken []int, sign int64, product *big.Rat) {
		if row == n {
			sum.Add(sum, product.Mul(product, big.NewRat(sign, 1)))
			return
		}
		for column := range n {
			if slices.Contains(taken, column) {
				continue
			}
			s := sign
			for _, t := range taken {
				if t > column {
					s = -s
				}
			}
			from := column
			if column == instead {
				from = n
			}
			add(row+1, append(slices.Clone(taken), column), s, new(big.Rat).Mul(product, m[row][from]))
		}
	}
	add(0, nil, 1, big.NewRat(1, 1))
	return sum
}
