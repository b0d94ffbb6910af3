package process

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// nodeArgs returns the command-line arguments that make the lab binary run as one node of a system.
func nodeArgs(system string) []string { return []string{"node", system, "--stdio", "--data", "."} }

// isCopy reports whether this package started the current process from its own executable. It is computed at start-up
// because a program may overwrite os.Args.
var isCopy = startsCopy(os.Args)

func startsCopy(args []string) bool {
	if len(args) < 3 {
		return false
	}
	node := nodeArgs(args[2]) // --http may follow
	isNode := len(args) > len(node) && slices.Equal(args[1:1+len(node)], node)
	return isNode || args[1] == Confined && strings.HasPrefix(args[2], "{")
}

var errNotLab = errors.New("process: this program cannot run as a node: main (in a test binary, TestMain) " +
	"must call cmd.Main if the first argument is not a flag")

// executable returns the path of the current program, for starting a copy of it.
//
// A copy that gets here has ignored its arguments and is repeating the work of its parent, as a test binary does. It exits,
// because its own copies would do the same without end.
func executable() (string, error) {
	if isCopy {
		fmt.Fprintln(os.Stderr, errNotLab)
		os.Exit(notLabStatus)
	}
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("process: find this program: %w", err)
	}
	return self, nil
}

// notLabStatus is the exit status of a copy that ignored the "node" subcommand.
const notLabStatus = 78
