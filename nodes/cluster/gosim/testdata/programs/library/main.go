// This program uses parts of the standard library that expect more of the machine: time zones and the CPU profiler.
package main

import (
	"bytes"
	"fmt"
	"runtime/pprof"
	"time"
)

func main() {
	zone, err := time.LoadLocation("Asia/Tokyo")
	if err != nil {
		panic(err)
	}
	fmt.Println("in Tokyo:", time.Now().In(zone).Format("2006-01-02 15:04 MST"))
	fmt.Println("local:", time.Now().Format("15:04 MST"))
	for i := range 2 {
		var profile bytes.Buffer
		if err := pprof.StartCPUProfile(&profile); err != nil {
			panic(err)
		}
		time.Sleep(time.Second)
		pprof.StopCPUProfile()
		fmt.Printf("profile %d starts with %x\n", i, profile.Next(2))
	}
}
