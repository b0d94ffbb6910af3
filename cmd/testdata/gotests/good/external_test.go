package good_test

import "fmt"

func Example() {
	fmt.Println("hello")
	// Output: hello
}

func Example_withoutOutput() { panic("go test only compiles this example") }
