package controlplane

// This file is in whole numbers alone, so that every processor foresees the same.

const (
	day      = 40 // readings, twice a second
	daysKept = 2
	ahead    = 8 // readings that are foreseen: as long as it takes to replace a machine that dies
	steady   = 4 // readings that must agree before replicas are taken away
	part     = 64
)

// A Policy says how many replicas a service needs.
type Policy struct {
	Name    string
	Percent int // of what replicas can do that is to be used at most
}

// Live is the policy that is acted upon, and Other one that can be tried in its shadow.
var (
	Live  = Policy{"live", 80}
	Other = Policy{"other", 55}
)

// Replicas are those that it takes for a load, from least to most. A service that must always run has one more than that, so that
// it can lose one.
func (p Policy) Replicas(readings []int, least, most int) (replicas int) {
	for n := max(1, len(readings)-steady+1); n <= len(readings); n++ {
		load := foresee(readings[max(0, n-daysKept*day):n]) // so a reading says the same each time
		need := (100*load + p.Percent*Able - 1) / (p.Percent * Able)
		if least > 0 {
			need++
		}
		replicas = max(replicas, need)
	}
	return min(max(replicas, least), most)
}

// foresee returns the highest load that is to be expected soon. It is no less than the last readings, which are all there is to go
// by on the first day. From then on it is a forecast after Holt and Winters: a level, a trend, and what each time of the day
// adds.
func foresee(readings []int) int {
	last := newest(readings, steady)
	sum := 0
	for _, x := range last {
		sum += x
	}
	highest := sum / max(1, len(last))
	if len(readings) < day+steady {
		return highest
	}
	var season [day]int
	level, trend := 0, 0
	for _, x := range readings[:day] {
		level += x * part / day
	}
	for i := range season {
		for _, j := range [...]int{day - 1, 0, 1} { // one reading is too few to go by
			season[i] += readings[(i+j)%day] * part / 3
		}
		season[i] -= level
	}
	for i, x := range readings[day:] {
		s := &season[i%day]
		before := level
		level += trend + (x*part-*s-level-trend)/8
		trend += (level - before - trend) / 32
		*s += (x*part - level - *s) / 4
	}
	for h := range ahead {
		highest = max(highest, (level+(h+1)*trend+season[(len(readings)+h)%day])/part)
	}
	return highest
}

// Weights tell a machine that is about to die from others, by a logistic regression on the errors of its memory: a constant,
// and what the least and the mean of the last readings weigh. All in thousandths.
type Weights [3]int

// fitted are the weights that a region begins with. They were fitted to simulated machines, whose errors are made by errorsOf.
var fitted = Weights{-9000, 1000, 250}

// errorsSeen is how many readings are looked at.
const errorsSeen = 4

// features are what the regression looks at.
func features(errors []int) (f [3]int) {
	f[0], f[1] = 1, errors[0]
	for _, x := range errors {
		f[1] = min(f[1], x)
		f[2] += x
	}
	f[2] /= len(errors)
	return f
}

// Risk is how likely it is, in thousandths, that a machine with these errors dies soon.
func (w Weights) Risk(errors []int) int {
	if len(errors) < errorsSeen {
		return 0
	}
	sum := 0
	for i, x := range features(newest(errors, errorsSeen)) {
		sum += w[i] * x
	}
	return logistic(sum)
}

// sigmoid is 1/(1+e^-x) for x from 0 on, in thousandths.
var sigmoid = [...]int{500, 731, 881, 953, 982, 993, 998, 999, 1000}

// logistic is the same for thousandths, and for what lies between.
func logistic(x int) int {
	at := max(x, -x)
	i := min(at/1000, len(sigmoid)-2)
	y := sigmoid[i] + (sigmoid[i+1]-sigmoid[i])*min(at-1000*i, 1000)/1000
	if x < 0 {
		return 1000 - y
	}
	return y
}

// Learned returns the weights after another machine was seen to die, or not to. They never go far from those that were fitted.
func (w Weights) Learned(errors []int, died bool) Weights {
	off := -w.Risk(errors)
	if died {
		off += 1000
	}
	for i, x := range features(newest(errors, errorsSeen)) {
		far := max(fitted[i], -fitted[i]) / 5
		w[i] = min(max(w[i]+off*x/50, fitted[i]-far), fitted[i]+far)
	}
	return w
}

// A norm is what something usually takes. It is odd to be four deviations over that.
type norm struct {
	mean, deviation int
	seen, odd       int // how often it was seen, and odd times in a row
}

const (
	anomalous = 3 // odd times in a row are an anomaly
	follows   = 8 // a norm goes one such part of the way to what is seen
)

// see takes another one, and says whether it is the last of an anomaly.
func (n *norm) see(x int) bool {
	far := max(x-n.mean, n.mean-x)
	if n.seen++; n.seen > 8 && x > n.mean+4*max(n.deviation, n.mean/4) {
		n.odd++
		return n.odd >= anomalous
	}
	n.odd = 0
	if n.seen == 1 {
		n.mean = x
		return false
	}
	n.mean += (x - n.mean) / follows
	n.deviation += (far - n.deviation) / follows
	return false
}
