package cli

import (
	"strings"
	"testing"
)

func TestCheckTakesAStarlarkModel(t *testing.T) {
	t.Chdir(t.TempDir())
	const model = `init = 1
def step(stock, op, sold):
    if sold not in (UNKNOWN, stock > 0):
        fail("the stock is", stock)
    return max(stock - 1, 0)
`
	const sale = "{:process 0 :type :invoke :f :sell}\n{:process 0 :type :ok :f :sell :value true}\n"
	write(t, "stock.star", model)
	write(t, "bug.star", strings.Replace(model, "stock - 1", `stock - op["count"]`, 1))
	write(t, "syntax.star", model+"def\n")
	write(t, "one.edn", sale)
	write(t, "two.edn", sale+sale)
	for _, c := range []struct {
		args   string
		status int
		text   string
	}{
		{"stock.star one.edn", Held, "pass"},
		{"stock.star two.edn", Failed, "cannot happen: the stock is 0 after sell() = True"},
		{"bug.star two.edn", Usage, `two.edn was not judged: bug.star:5: key "count" not in dict`},
		{"syntax.star one.edn", Usage, "syntax.star:"},
		{"absent.star one.edn", Usage, "cannot read absent.star"},
		{"stock.star --initial 2 two.edn", Usage, "do not apply to a Starlark model"},
	} {
		status, out, errs := lab(t, append([]string{"check", "--model"}, strings.Fields(c.args)...)...)
		if text := strings.Join(strings.Fields(out+errs), " "); status != c.status || !strings.Contains(text, c.text) {
			t.Errorf("%s: status %d, want %d with %q\n%s", c.args, status, c.status, c.text, text)
		}
	}
}
