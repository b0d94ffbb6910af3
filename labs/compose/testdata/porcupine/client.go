// The client uses the server of testdata/replicated as a register, and checks the history with Porcupine.
package main

import (
	"bufio"
	"fmt"
	"net"
	"regexp"
	"strconv"

	"github.com/anishathalye/porcupine"
)

func main() {
	Serve(Functions{"read": Operation(read), "write": Operation(write), "linearizable": Final(linearizable)})
}

func linearizable(_ string, ops []Op) (bool, error) {
	register := porcupine.Model{
		Init: func() any { return "0" },
		Step: func(state, input, output any) (bool, any) {
			if op := input.(Op); op.F == "write" {
				return true, fmt.Sprint(op.Value)
			}
			return output == state, state
		},
	}
	var history []porcupine.Operation
	for _, op := range ops {
		if op.Outcome == "fail" || op.Outcome == "unknown" && op.F == "read" {
			continue // it had no effect, and observed nothing
		}
		history = append(history, porcupine.Operation{
			Input: op, Output: string(op.Result), Call: int64(op.Call), Return: int64(op.Return),
		})
	}
	return porcupine.CheckOperations(register, history), nil
}

func write(node string, value int) error {
	_, err := send(node, fmt.Sprint("add ", value))
	return err
}

var lastRecord = regexp.MustCompile(`<(\d+)>\s*$`)

func read(node string, _ int) (int, error) {
	text, err := send(node, "read")
	if match := lastRecord.FindStringSubmatch(text); err == nil && match != nil {
		return strconv.Atoi(match[1])
	}
	return 0, err
}

func send(node, request string) (string, error) {
	conn, err := net.Dial("tcp", node+":7000")
	if err != nil {
		return "", Fail(err)
	}
	defer conn.Close()
	fmt.Fprintln(conn, request)
	return bufio.NewReader(conn).ReadString('\n')
}
