package lakehouse

import (
	"errors"
	"math"
	"math/big"
)

// precision is that of real numbers in models: they are taken as whole multiples of its inverse, so that sums do not depend on the
// order of rows, nor on anything else.
const precision = 1 << 16

// fixed is a number as models take it; ok is false if it has no part in them: it is null, NaN, or too large.
func (x cell) fixed() (n int64, ok bool) {
	const most = 1 << 40
	f := x.f
	if x.kind == whole {
		f = float64(x.n)
	}
	if x.kind == null || x.kind == text || !(math.Abs(f) < most) {
		return 0, false
	}
	return int64(math.Round(f * precision)), true
}

// train fits a model. The error is why there is none.
func (v *view) train(b Train) (m Model, err error) {
	t, known := TableOf(b.Table)
	if !known {
		return m, errors.New("there is no table " + b.Table)
	}
	var columns []int // the target last
	for _, name := range append(append([]string{}, b.By...), b.Target) {
		i := t.column(name)
		if i < 0 || t.Columns[i].Type == "text" {
			return m, errors.New(b.Table + " has no column of numbers " + name)
		}
		columns = append(columns, i)
	}
	if len(columns) > 5 {
		return m, errors.New("a model has four columns at most")
	}
	s := v.table(b.Table)
	if s == nil {
		return m, nil
	}
	width := len(columns) + 1
	sums := make([]*big.Int, width*width) // of products: the constant, the columns, the target
	for i := range sums {
		sums[i] = new(big.Int)
	}
	floats := make([]float64, width*width)
	var product, x, y big.Int
	for i := range s.Files {
	rows:
		for _, r := range v.rows(s, &s.Files[i]) {
			values := make([]int64, 1, width)
			values[0] = precision
			for _, c := range columns {
				n, ok := r.cells[c].fixed()
				if !ok {
					continue rows
				}
				values = append(values, n)
			}
			raw := func(i int) float64 {
				if i == 0 {
					return 1
				}
				x := &r.cells[columns[i-1]]
				return x.f + float64(x.n)
			}
			m.Rows++
			for i, a := range values {
				for j, b := range values[i:] {
					sums[i*width+i+j].Add(sums[i*width+i+j], product.Mul(x.SetInt64(a), y.SetInt64(b)))
					floats[i*width+i+j] += float64(raw(i) * raw(i+j)) // rounded alike on every processor
				}
			}
		}
	}
	moments := make([][]*big.Rat, width)
	for i := range moments {
		for j := range width {
			n := new(big.Rat).SetFrac(sums[min(i, j)*width+max(i, j)], big.NewInt(precision*precision))
			if v.e.bug == sumsFloats {
				n.SetFloat64(floats[min(i, j)*width+max(i, j)])
			}
			moments[i] = append(moments[i], n)
		}
	}
	if m.Weights, m.Error = solve(moments, m.Rows); m.Weights == nil {
		return m, errors.New("the rows do not determine a model")
	}
	return m, nil
}

// solve finds the weights with the least squares, exactly, by elimination. It returns none if there is not one answer.
func solve(moments [][]*big.Rat, rows int) (weights []float64, squares float64) {
	n := len(moments) - 1
	var factor, part big.Rat
	for i := range n {
		if moments[i][i].Sign() == 0 { // what is left of a square is 0 only where the column depends on those before
			return nil, 0
		}
		for j := range moments {
			if j == i {
				continue
			}
			factor.Quo(moments[j][i], moments[i][i])
			for k := i; k <= n; k++ {
				moments[j][k].Sub(moments[j][k], part.Mul(&factor, moments[i][k]))
			}
		}
	}
	for i := range n {
		w, _ := part.Quo(moments[i][n], moments[i][i]).Float64()
		weights = append(weights, w)
	}
	squares, _ = part.Quo(moments[n][n], big.NewRat(int64(rows), 1)).Float64()
	return weights, squares
}
