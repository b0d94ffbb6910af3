// Provider is a mock of a payment provider. It never fails by itself, because lab injects the failures.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"strings"
	"sync"
)

func main() {
	var mu sync.Mutex
	charges := map[string]int{} // the number of charges by order
	used := map[string]bool{}   // by idempotency key

	http.HandleFunc("POST /charges/{order}", func(w http.ResponseWriter, r *http.Request) {
		order, key := r.PathValue("order"), r.Header.Get("Idempotency-Key")
		if strings.HasSuffix(order, "0") { // every tenth card is declined
			w.WriteHeader(http.StatusPaymentRequired)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if key == "" || !used[key] {
			used[key] = true
			charges[order]++
			log.Printf("charged order %s with the key %q", order, key)
		}
	})
	http.HandleFunc("GET /charges", func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		reply, _ := json.Marshal(charges)
		mu.Unlock()
		w.Write(reply)
	})
	log.Fatal(http.ListenAndServe(":8000", nil))
}
