package main

import (
	"context"
	"errors"
	"log"
	"net/http"
	"strconv"

	"github.com/jackc/pgx/v5/pgxpool"
)

type api struct{ db *pgxpool.Pool }

// run serves requests until ctx ends, and then finishes those in progress.
func (a api) run(ctx context.Context) {
	routes := http.NewServeMux()
	routes.HandleFunc("POST /orders/{id}", a.place)
	routes.HandleFunc("GET /orders", a.list)
	server := &http.Server{Addr: ":8000", Handler: http.TimeoutHandler(routes, timeout, "timeout")}
	go func() {
		err := server.ListenAndServe()
		if !errors.Is(err, http.ErrServerClosed) {
			log.Fatal(err)
		}
	}()
	<-ctx.Done()
	if bug == "no-drain" {
		server.Close()
		return
	}
	server.Shutdown(context.Background())
}

func (a api) place(w http.ResponseWriter, r *http.Request) {
	id, err := strconv.ParseInt(r.PathValue("id"), 10, 64)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	err = a.insert(r.Context(), id)
	if err != nil {
		log.Printf("place order %d: %v", id, err)
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// insert stores an order and its outbox row in one transaction.
func (a api) insert(ctx context.Context, id int64) error {
	const enqueue = "INSERT INTO outbox (order_id) VALUES ($1)"
	tx, err := a.db.Begin(ctx)
	if err != nil {
		return err
	}
	defer tx.Rollback(ctx)
	_, err = tx.Exec(ctx, "INSERT INTO orders (id) VALUES ($1)", id)
	if err != nil {
		return err
	}
	if bug == "dual-write" {
		err = tx.Commit(ctx)
		if err == nil {
			_, err = a.db.Exec(ctx, enqueue, id)
		}
		return err
	}
	_, err = tx.Exec(ctx, enqueue, id)
	if err != nil {
		return err
	}
	if bug == "unchecked-commit" {
		tx.Commit(ctx)
		return nil
	}
	return tx.Commit(ctx)
}

// list replies with the status of each order, by id.
func (a api) list(w http.ResponseWriter, r *http.Request) {
	var orders []byte
	err := a.db.QueryRow(r.Context(), "SELECT coalesce(json_object_agg(id, status), '{}') FROM orders").Scan(&orders)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Write(orders)
}
