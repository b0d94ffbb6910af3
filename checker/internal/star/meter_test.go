package star

import (
	"errors"
	"strings"
	"testing"

	"faultlab/internal/starmeter"
)

// loadWith loads a model whose top level runs the code first.
func loadWith(code string) error {
	_, err := Load("m.star", []byte(code+"\ninit = 0\ndef step(state, op, result):\n    fail('no')\n"))
	return err
}

func TestLoadRefusesCostlyBuiltinsAndOperators(t *testing.T) {
	const shared = "x = (1,)\nfor i in range(60):\n    x = (x, x)\n"
	const text = "s = 'x' * 100000\n"
	for _, code := range []string{
		"x = list(range(1000000000))",
		"x = max(range(1 << 60))",
		"x = [0] * 1000000000",
		"x = 1000000000 * 'ab'",
		"x = either(*range(1000000000))",
		"x = sorted([range(1000000000)], key = list)",
		"x = []\nx += range(1000000000)",
		"x = {'k': [0]}\nx['k'] *= 1000000000",
		"x = 'ab'\nfor i in range(60):\n    x += x",
		"x = 3\nfor i in range(60):\n    x = x * x",
		text + "x = s.replace('x', s)",
		text + "x = s.join(s.elems())",
		text + "x = ('{0}' * 100000).format(s)",
		text + "x = '%(a)s' * 100000 % {'a': s}",
		text + "x = [s[1:] for i in range(100000)]",
		text + "x = json.encode([s] * 100000)",
		shared + "y = {x: 1}",
		shared,
		shared + "def f(a = x):\n    pass\nx = None",
		shared + "y = max([1, 2], key = lambda _: x)",
	} {
		err := loadWith(code)
		if !errors.Is(err, ErrBug) || !strings.Contains(err.Error(), starmeter.ErrTooMuchWork.Error()) {
			t.Errorf("%q: error %v, want the limit on elements", code, err)
		}
	}
}

func TestMeteringKeepsTheMeaningOfCode(t *testing.T) {
	for _, code := range []string{
		"a = [1]\nb = a\nb += [2]\nok = a == [1, 2]",
		"a = {1: 1}\nb = a\nb |= {2: 2}\nok = a == {1: 1, 2: 2}",
		"q = [0, 1]\nd = [2, 3]\nd[q.pop()] *= 5\nok = (q, d) == ([0], [2, 15])",
		"def f(a, b = 1 + 1, *c, **d):\n    return a, b, c, d\nok = f(*[1], **{'e': 2}) == (1, 2, (), {'e': 2})",
		"ok = 5 in range(1000000000) and 0 not in [1] and not 2 < 1 and 2.0 * 1000000000 == 2e9",
		"ok = sorted(['bb', 'a'], key = len)[:1] == ['a'] and dict(key = str)['key'] == str",
		"ok = {k: v for k, v in [(1, 2)] if k < v} == {1: 2} and '%d-%s' % (1, 'a') == '1-a'",
		"r = range(1 << 30)\nd = {}\nfor i in range(9000):\n    d |= {i: i}\nok = len(d) == 9000",
		"x = []\nfor i in range(50000):\n    x += [len(x)]\nok = x[-1] == 49999",
	} {
		if err := loadWith(code + "\nif not ok:\n    fail('wrong result')"); err != nil {
			t.Errorf("%q: %v", code, err)
		}
	}
}
