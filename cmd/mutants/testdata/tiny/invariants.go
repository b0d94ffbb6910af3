package tiny

import "fmt"

// check panics if a sum is impossible for the test's numbers. No mutants are made in this file.
func check(sum int) {
	if sum <= 0 || sum > 1<<40 {
		panic(fmt.Sprint("the sum is out of range: ", sum))
	}
}
