package checker

import (
	"cmp"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"faultlab/checker/history"
)

// An amount is an exact number: an integer of any size, a decimal or a ratio. The zero value is 0.
type amount struct {
	n   int64    // the value if rat is nil
	rat *big.Rat // the value if it is not an int64; never modified

	// rounded is set if the number, or a number that was added into it, has so many digits that it may be the rounded
	// result of float64 arithmetic.
	rounded bool
}

// numeral matches a ratio or a decimal. The exponent is bounded because it determines the size of the exact value.
var numeral = regexp.MustCompile(`^[-+]?(?:[1-9]\d*/[1-9]\d*|(\d+\.?\d*|\.\d+)(?:[eE][-+]?\d{1,3})?)$`)

// amountOf parses a number, or a string that holds one, which is how many drivers return NUMERIC and BIGINT.
func amountOf(v history.Value) (a amount, ok bool) {
	if n, small := v.Int(); small {
		return amount{n: n}, true
	}
	text, decimal := v.Text(), true
	if v.Kind == history.Float {
		text, decimal = strings.CutSuffix(v.String(), "M")
	}
	const longest = 10_000 // characters; parsing takes quadratic time
	parts := numeral.FindStringSubmatch(text)
	if parts == nil || len(text) > longest {
		return amount{}, false
	}
	rat, ok := new(big.Rat).SetString(text)
	if !ok {
		return amount{}, false
	}
	digits := len(strings.Trim(strings.Replace(parts[1], ".", "", 1), "0"))
	return exactly(rat, !decimal && !rat.IsInt() && 15 <= digits && digits <= 17), true
}

func exactly(rat *big.Rat, rounded bool) amount {
	if rat.IsInt() && rat.Num().IsInt64() {
		return amount{n: rat.Num().Int64(), rounded: rounded}
	}
	return amount{rat: rat, rounded: rounded}
}

func (a amount) ratio() *big.Rat {
	if a.rat == nil {
		return new(big.Rat).SetInt64(a.n)
	}
	return a.rat
}

func (a amount) plus(b amount) amount {
	rounded := a.rounded || b.rounded
	if sum := a.n + b.n; a.rat == nil && b.rat == nil && (sum > a.n) == (b.n > 0) {
		return amount{n: sum, rounded: rounded}
	}
	return exactly(new(big.Rat).Add(a.ratio(), b.ratio()), rounded)
}

func (a amount) negated() amount {
	if a.rat == nil && a.n != math.MinInt64 {
		return amount{n: -a.n, rounded: a.rounded}
	}
	return exactly(new(big.Rat).Neg(a.ratio()), a.rounded)
}

func (a amount) compare(b amount) int {
	if a.rat == nil && b.rat == nil {
		return cmp.Compare(a.n, b.n)
	}
	return a.ratio().Cmp(b.ratio())
}

// within reports whether least <= a <= most.
func (a amount) within(least, most amount) bool { return a.compare(least) >= 0 && a.compare(most) <= 0 }

func (a amount) sign() int {
	if a.rat == nil {
		return cmp.Compare(a.n, 0)
	}
	return a.rat.Sign()
}

// roundsTo reports whether float64 rounding can explain the difference between a and b.
func (a amount) roundsTo(b amount) bool {
	const tolerance = 1e-12 // relative
	x, _ := a.ratio().Float64()
	y, _ := b.ratio().Float64()
	return (a.rounded || b.rounded) && math.Abs(x-y) <= tolerance*max(math.Abs(x), math.Abs(y))
}

// roundingDoubt turns a failure that rounding can explain into an unknown verdict.
func roundingDoubt(failure history.Result) history.Result {
	return history.Doubted("%s; floating-point rounding can explain the difference, so use integers or decimals", failure.Reason)
}

func (a amount) String() string {
	if a.rat == nil {
		return strconv.FormatInt(a.n, 10)
	}
	if decimals, finite := a.rat.FloatPrec(); finite {
		return a.rat.FloatString(decimals)
	}
	return a.rat.RatString()
}
