package lakehouse

import (
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/ncruces/go-sqlite3"

	"faultlab/nodes/replicated"
)

// shelf returns a view in which the table sales has the given rows. The parameter each is the number of rows per file.
func shelf(t *testing.T, rows []row, each int) *view {
	e := &engine{n: &replicated.Node{}, exchange: exchange{objects: map[string]*known{}}, deleted: map[deletion]map[int64]bool{}}
	sales, _ := TableOf("sales")
	s := &Snapshot{Table: "sales"}
	for len(rows) > 0 {
		part := rows[:min(each, len(rows))]
		rows = rows[len(part):]
		data := sales.write("c1/1", part)
		e.objects[NameOf(data)] = &known{data: data}
		s.Files = append(s.Files, File{Name: NameOf(data), Compacted: true, Number: 1, Rows: len(part), Size: len(data), Bounds: sales.bounds("", part)})
	}
	e.objects["v"] = &known{data: s.encode()}
	return e.view(Tip{Number: 1, Tables: []Version{{Table: "sales", Number: 1, Name: "v"}, {Table: "stock"}}})
}

func some(n int) (rows []row) {
	for i := range int64(n) {
		r := row{i + 1, []cell{{kind: whole, n: i}, {kind: whole, n: i / 10}, {kind: text, s: "ulm"}, {kind: float, f: float64(i) / 4}}}
		switch i % 20 {
		case 3:
			r.cells[3] = cell{kind: float, f: math.NaN()}
		case 4:
			r.cells[3] = cell{}
		case 5:
			r.cells[2] = cell{kind: text}
		case 6:
			r.cells[2] = cell{kind: text, s: strings.Repeat("münster ", 456)}
		case 7:
			r.cells[2] = cell{}
		}
		rows = append(rows, r)
	}
	return rows
}

func TestDataFileRowsRoundTrip(t *testing.T) {
	sales, _ := TableOf("sales")
	rows := some(100)
	data := sales.write("c1/1", rows)
	back, err := sales.read(data)
	if err != nil || len(back) != len(rows) {
		t.Fatal(len(back), err)
	}
	for i := range rows {
		for j, x := range rows[i].cells {
			if y := back[i].cells[j]; x != y && !(x.f != x.f && y.f != y.f) || back[i].place != rows[i].place {
				t.Errorf("row %d, column %d: wrote %v, read %v, want the same value and position", i, j, x, y)
			}
		}
	}
	if again := sales.write("c1/1", rows); NameOf(again) != NameOf(data) {
		t.Error("writing the same rows for the same commit gave different files")
	}
	if other := sales.write("c1/2", rows); NameOf(other) == NameOf(data) {
		t.Error("writing the same rows for two commits gave the same file")
	}
}

// A query has the same result however the rows are split into files, so pruning never skips a file with a matching row.
func TestFilePruningMissesNoRow(t *testing.T) {
	for text, skips := range map[string]int{
		"select sale from sales where day=3":                                       9,
		"select sale from sales where day>=3 and day<5":                            8,
		"select sale from sales where 7.5<day":                                     8,
		"select sale from sales where day='3'":                                     0,
		"select sale from sales where price is null":                               5,
		"select sale from sales where price>24.5":                                  9,
		"select sale from sales where city=''":                                     5,
		"select sale from sales where city<'ulm'":                                  5,
		"select sale from sales where city='ULM' collate nocase":                   0,
		"select sale from sales where price=null":                                  0,
		"select a.sale from sales a join sales b on b.sale=a.sale+1 where a.day=2": 8,
		"select sum(price),count(city) from sales":                                 0,
	} {
		whole, parts := shelf(t, some(100), 128), shelf(t, some(100), 10)
		want, err := whole.e.sql().query(whole, text)
		if err != nil {
			t.Fatal(text, err)
		}
		got, err := parts.e.sql().query(parts, text)
		if err != nil || !reflect.DeepEqual(got, want) || len(want) == 0 && !strings.Contains(text, "=null") {
			t.Errorf("%s: got %v from 10 files, want %v as from one file; error: %v", text, got, want, err)
		}
		for name := range parts.read {
			delete(parts.skipped, name)
		}
		if len(parts.skipped) != skips {
			t.Errorf("%s: got %d of 10 files skipped, want %d", text, len(parts.skipped), skips)
		}
	}
}

func TestImpureQueryIsRejected(t *testing.T) {
	v := shelf(t, some(300), 128)
	for _, text := range []string{
		"", ";", "delete from sales", "select 1; select 2", "select random()", "select datetime('now')", "select current_timestamp", "pragma user_version",
		"attach 'x' as y", "create table x(a)", "select * from sqlite_schema", "select * from nothing", "select margin from sales",
		"with recursive n(x) as (select 1 union all select x+1 from n) select max(x) from n",
		"select count(*) from sales a, sales b, sales c", "select a.sale from sales a, sales b", "select zeroblob(100000000)",
	} {
		if rows, err := v.e.sql().query(v, text); err == nil {
			t.Errorf("query %q: got rows %v, want an error", text, rows)
		}
	}
	if rows, err := v.e.sql().query(v, "select count(*) from sales -- all"); err != nil || rows[0][0] != "300" {
		t.Error("counting after the rejected queries: want 300 and no error, got", rows, err)
	}
}

// A new release of SQLite may add functions, and a query may call every function that is not listed.
func TestEveryNondeterministicFunctionIsListed(t *testing.T) {
	db, err := sqlite3.Open(":memory:")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	// The omitted functions lack the flag, but depend only on their arguments and on the build of SQLite.
	const scalars = `select name, flags from pragma_function_list where type = 's' and name not like 'ieee754%' and name not in
		('match', 'sqlite_log', 'sqlite_version', 'sqlite_source_id', 'sqlite_compileoption_get', 'sqlite_compileoption_used')`
	functions, _, err := db.Prepare(scalars)
	if err != nil {
		t.Fatal(err)
	}
	defer functions.Close()
	found := 0
	for functions.Step() {
		if sqlite3.FunctionFlag(functions.ColumnInt(1))&sqlite3.DETERMINISTIC != 0 {
			continue
		}
		found++
		if name := functions.ColumnText(0); !slices.Contains(impure, name) {
			t.Errorf("%s is not deterministic, but a query may call it", name)
		}
	}
	if err := functions.Err(); err != nil || found == 0 {
		t.Errorf("found %d nondeterministic functions: %v", found, err)
	}
}

func TestPredicateMayOnlyFilterRows(t *testing.T) {
	v := shelf(t, some(100), 128)
	for text, fine := range map[string]bool{
		"day<3": true, "sale%10>1 and city is null or length(city)>9": true, "sale in (1,2) -- these": true, "1": true,
		"": false, "margin=1": false, "1) or (1": true, "1),(2": false, "1) limit (1": false, "1) from sales where (1": false, "1; drop table sales": false,
		"sale=(select max(sale) from sales)": false, "exists(select 1 from stock)": false, "random()>0": false, "abs(sale)>1": false, "city like 'u%'": false,
		"json_extract(city,'$')": false, "count(*)>1": false, "/*": false,
		"1) limit 1 /*": false, "1 /* all */": true, "1" + strings.Repeat("+length(city)", callsMost+1): false,
	} {
		if err := v.e.sql().predicate("sales", text); (err == nil) != fine {
			t.Errorf("predicate %q was wrongly accepted or rejected: got error %v", text, err)
		}
	}
	places, err := v.e.sql().where(v, "sales", "day<3")
	if err != nil || len(places) != 30 || !places[1] || places[31] {
		t.Error(len(places), err)
	}
}

func TestExpensiveQueryIsRejected(t *testing.T) {
	v := shelf(t, some(400), 128)
	for name, text := range map[string]string{
		"steps":  "select count(*) from (values(1),(2))" + strings.Repeat(",(values(1),(2))", 50),
		"answer": "select zeroblob(900000) from sales",
		"memory": "select zeroblob(900000+sale) from sales order by 1",
		"depth":  "select " + strings.Repeat("(select ", 900) + "1" + strings.Repeat(")", 900),
		"file":   "vacuum into '" + t.TempDir() + "/copy'",
	} {
		if _, err := v.e.sql().query(v, text); err == nil {
			t.Errorf("%s: got a result, want an error", name)
		}
		if rows, err := v.e.sql().query(v, "select count(*) from sales"); err != nil || rows[0][0] != "400" {
			t.Errorf("%s: the next query got rows %v and error %v, want a count of 400", name, rows, err)
		}
	}
}

func TestDeepPredicateIsRejectedOrEvaluated(t *testing.T) {
	v := shelf(t, some(10), 128)
	for depth := 100; depth < 1100; depth += 220 {
		for _, term := range []string{"+day", " or day>sale", " and day<5", " between 0 and day"} {
			text := "sale" + strings.Repeat(term, depth)
			if v.e.sql().predicate("sales", text) != nil {
				continue
			}
			if _, err := v.e.sql().where(v, "sales", text); err != nil {
				t.Errorf("evaluating an accepted predicate with %d times %q: %v", depth, term, err)
			}
		}
	}
}
