package starve

import (
	"bytes"
	"os"
	"strconv"
	"syscall"
	"time"
)

// threads returns the usage of each thread of a process and of its descendants, by thread id.
func threads(pid int) map[int]usage {
	all, buf := map[int]usage{}, make([]byte, 4096)
	for queue := []string{strconv.Itoa(pid)}; len(queue) > 0; queue = queue[1:] {
		tasks := "/proc/" + queue[0] + "/task/"
		list, _ := os.ReadDir(tasks) // a process that has exited has no threads
		for _, task := range list {
			text := readProc(tasks+task.Name()+"/schedstat", buf) // time on a CPU, time in a run queue, time slices
			if fields := bytes.Fields(text); len(fields) == 3 {
				id, _ := strconv.Atoi(task.Name())
				waits, _ := strconv.Atoi(string(fields[2]))
				all[id] = usage{ran: nanoseconds(fields[0]), waited: nanoseconds(fields[1]), waits: waits}
			}
			for _, child := range bytes.Fields(readProc(tasks+task.Name()+"/children", buf)) {
				queue = append(queue, string(child))
			}
		}
	}
	return all
}

// readProc returns the start of a file of /proc, or nil. os.ReadFile would need four times as many system calls.
func readProc(name string, buf []byte) []byte {
	fd, err := syscall.Open(name, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer syscall.Close(fd)
	n, _ := syscall.Read(fd, buf)
	return buf[:max(n, 0)]
}

func nanoseconds(field []byte) time.Duration {
	ns, _ := strconv.ParseInt(string(field), 10, 64)
	return time.Duration(ns)
}
