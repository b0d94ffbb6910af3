// The client uses the server of testdata/replicated as a register, and checks the history with Porcupine.
package main

import (
	"bufio"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"time"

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
	firstRead := map[string]time.Duration{} // by value, when a read first returned it
	for _, op := range ops {
		if at, seen := firstRead[string(op.Result)]; op.F == "read" && op.Outcome == "ok" && (!seen || op.Return < at) {
			firstRead[string(op.Result)] = op.Return
		}
	}
	var history []porcupine.Operation
	for _, op := range ops {
		at, seen := firstRead[fmt.Sprint(op.Value)]
		if op.F == "write" && op.Outcome == "unknown" && seen {
			op.Return = max(op.Call, at) // it took effect before that read returned
		} else if op.Outcome != "ok" {
			continue // no read depends on it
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
