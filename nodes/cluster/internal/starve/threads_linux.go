package starve

import (
	"bytes"
	"os"
	"strconv"
	"time"
)

// threads returns the usage of each thread of a process and of its descendants, by thread id.
func threads(pid int) map[int]usage {
	all := map[int]usage{}
	for queue := []string{strconv.Itoa(pid)}; len(queue) > 0; queue = queue[1:] {
		tasks := "/proc/" + queue[0] + "/task/"
		list, _ := os.ReadDir(tasks) // a process that has exited has no threads
		for _, task := range list {
			text, _ := os.ReadFile(tasks + task.Name() + "/schedstat") // time on a CPU, time in a run queue, time slices
			if fields := bytes.Fields(text); len(fields) == 3 {
				id, _ := strconv.Atoi(task.Name())
				waits, _ := strconv.Atoi(string(fields[2]))
				all[id] = usage{ran: nanoseconds(fields[0]), waited: nanoseconds(fields[1]), waits: waits}
			}
			text, _ = os.ReadFile(tasks + task.Name() + "/children")
			for _, child := range bytes.Fields(text) {
				queue = append(queue, string(child))
			}
		}
	}
	return all
}

func nanoseconds(field []byte) time.Duration {
	ns, _ := strconv.ParseInt(string(field), 10, 64)
	return time.Duration(ns)
}
