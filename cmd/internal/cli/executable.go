package cli

import (
	"errors"
	"flag"
	"os"
)

// executable returns the path of this program, for running a command in a process of its own.
//
// A test binary that was given a command and runs its tests instead is such a process already. It gets an error,
// because its own copies would repeat the tests without end.
func executable() (string, error) {
	if flag.Lookup("test.v") != nil && flag.NArg() > 0 {
		return "", errors.New("this test binary ignored its command: TestMain must call cmd.Main " +
			"if the first argument is not a flag")
	}
	return os.Executable()
}
