// The server stores a set of numbers in SQLite, which it uses through cgo in WAL mode.
package main

import (
	"database/sql"
	"fmt"
	"log"
	"net/http"
	"os"

	_ "github.com/mattn/go-sqlite3"
)

func main() {
	db, err := sql.Open("sqlite3", "/data/set.db?_journal=WAL&_synchronous="+os.Getenv("SYNCHRONOUS"))
	if err != nil {
		log.Fatal(err)
	}
	if _, err := db.Exec("create table if not exists items (value integer primary key)"); err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("POST /{value}", func(w http.ResponseWriter, r *http.Request) {
		if _, err := db.Exec("insert into items values (?)", r.PathValue("value")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		var values string
		if err := db.QueryRow("select coalesce(group_concat(value, ' '), '') from items").Scan(&values); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		fmt.Fprint(w, values)
	})
	log.Fatal(http.ListenAndServe(":8000", nil))
}
