// The server has a map that its handlers use without a lock.
package main

import (
	"fmt"
	"log"
	"net/http"
	"strconv"
)

func main() {
	counts := map[string]int{}
	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if delta, err := strconv.Atoi(r.URL.RawQuery); err == nil {
			counts[r.URL.Path] += delta
		}
		fmt.Fprint(w, counts[r.URL.Path])
	})
	log.Fatal(http.ListenAndServe(":8000", nil))
}
