package lakehouse

import (
	"errors"
	"math"
	"math/big"
)

// precision is the scale of the fixed-point numbers in models. Values are rounded to multiples of 1/precision, so that
// sums are exact and independent of the order of rows.
const precision = 1 << 16

// fixed converts a cell to a fixed-point number. ok is false if a model cannot use the cell: it is null, text, NaN or
// too large.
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

// train fits a linear model to a table by least squares. It returns an error if the request is invalid, or if the rows
// do not determine a model.
func (v *view) train(b Train) (m Model, err error) {
	t, known := TableOf(b.Table)
	if !known {
		return m, errors.New("there is no table " + b.Table)
	}
	var columns []int // indexes of the predictors, followed by that of the target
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
	sums := make([]*big.Int, width*width) // sums of pairwise products of the constant, the predictors and the target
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
					floats[i*width+i+j] += float64(raw(i) * raw(i+j)) // the conversion prevents a fused multiply-add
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

// solve solves the normal equations exactly, by Gauss-Jordan elimination. It returns the weights and the mean squared
// error, or nil if the solution is not unique.
func solve(moments [][]*big.Rat, rows int) (weights []float64, squares float64) {
	n := len(moments) - 1
	var factor, part big.Rat
	for i := range n {
		if moments[i][i].Sign() == 0 { // a zero pivot means that the column depends linearly on earlier columns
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
