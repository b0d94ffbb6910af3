package controlplane

// This file uses only integer arithmetic, so that every processor computes the same forecast.

const (
	day      = 40 // readings in a simulated day, at two readings per second
	daysKept = 2
	ahead    = 8 // the forecast horizon in readings: the time to replace a dead machine
	steady   = 4 // readings that must agree before a service is scaled down
	part     = 64
)

// A Policy is an autoscaling policy: it computes how many replicas a service needs.
type Policy struct {
	Name    string
	Percent int // the highest intended utilization of the replicas
}

// Live is the policy whose decisions take effect. Other is a policy that can run beside it in shadow (dry-run) mode.
var (
	Live  = Policy{"live", 80}
	Other = Policy{"other", 55}
)

// Replicas returns the number of replicas that the forecast load needs. The second and third arguments are the lower
// and upper limits of the result. Replicas makes a forecast at each of the last 4 readings and uses the highest one,
// which delays scaling down. If the lower limit is above 0, the result includes a spare replica, so that the service
// tolerates the loss of one replica.
func (p Policy) Replicas(readings []int, least, most int) (replicas int) {
	for n := max(1, len(readings)-steady+1); n <= len(readings); n++ {
		// The window has a fixed length, so the forecast at a reading is the same each time that it is computed.
		load := foresee(readings[max(0, n-daysKept*day):n])
		need := (100*load + p.Percent*Able - 1) / (p.Percent * Able)
		if least > 0 {
			need++
		}
		replicas = max(replicas, need)
	}
	return min(max(replicas, least), most)
}

// foresee returns the highest load that is expected within the forecast horizon. The result is at least the mean of the
// last 4 load readings. Once the readings cover a simulated day, plus 4 readings, foresee also makes a Holt-Winters
// forecast. That forecast uses a level, a trend and a seasonal term for each time of day.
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
		for _, j := range [...]int{day - 1, 0, 1} { // average three readings, because one is too noisy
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

// Weights are the coefficients of the logistic regression that predicts a machine's failure from its memory errors. They
// are the intercept, the weight of the minimum of the latest readings, and the weight of their mean, all in thousandths.
type Weights [3]int

// fitted holds a region's initial weights. They were fitted to simulated machines, whose errors come from wear.made.
var fitted = Weights{-9000, 1000, 250}

// errorsSeen is the number of readings of memory errors that the regression uses.
const errorsSeen = 4

// features returns the three inputs of the failure prediction model: the constant 1, the lowest of the memory error
// counts, and the mean of those counts.
func features(errors []int) (f [3]int) {
	f[0], f[1] = 1, errors[0]
	for _, x := range errors {
		f[1] = min(f[1], x)
		f[2] += x
	}
	f[2] /= len(errors)
	return f
}

// Risk returns the predicted probability, in thousandths, that a machine is failing, given the memory error counts of
// its reports. It returns 0 if there are fewer than errorsSeen counts.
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

// sigmoid holds 1/(1+e^-x) for x = 0, 1, 2 and so on, in thousandths.
var sigmoid = [...]int{500, 731, 881, 953, 982, 993, 998, 999, 1000}

// logistic returns 1/(1+e^-x) by linear interpolation in sigmoid. Both x and the result are in thousandths.
func logistic(x int) int {
	at := max(x, -x)
	i := min(at/1000, len(sigmoid)-2)
	y := sigmoid[i] + (sigmoid[i+1]-sigmoid[i])*min(at-1000*i, 1000)/1000
	if x < 0 {
		return 1000 - y
	}
	return y
}

// Learned returns the weights after one gradient step on one training example. The example consists of a machine's
// memory error counts and whether the machine then died. Each weight stays within 20% of its initial value.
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

// A norm holds the moving mean and deviation of a measurement. After the first 8 samples, a sample is an outlier if it
// exceeds the mean by more than four deviations, and is more than about twice the mean.
type norm struct {
	mean, deviation int
	seen, odd       int // the number of samples, and of consecutive outliers
}

const (
	anomalous = 3 // consecutive outliers that make an anomaly
	follows   = 8 // the mean and the deviation move 1/follows of the way to each sample
)

// see adds a sample, and reports whether the measurement is now anomalous. It is anomalous if the last 3 samples were
// all outliers. An outlier does not change the mean or the deviation.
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
