package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

type worker struct{ db *pgxpool.Pool }

// run charges the orders of the outbox until ctx ends.
func (w worker) run(ctx context.Context) {
	for ctx.Err() == nil {
		err := w.processNext()
		if err == nil {
			continue
		}
		if !errors.Is(err, pgx.ErrNoRows) {
			log.Print(err)
		}
		time.Sleep(500 * time.Millisecond)
	}
}

func (w worker) processNext() error {
	id, err := w.claim()
	if err != nil {
		return fmt.Errorf("claim an order: %w", err)
	}
	status, err := charge(id)
	if err != nil {
		return fmt.Errorf("charge order %d: %w", id, err)
	}
	err = w.finish(id, status)
	if err != nil {
		return fmt.Errorf("mark order %d as %s: %w", id, status, err)
	}
	return nil
}

// claim returns the next order that is due. Unless it is finished, the order is due again after 10 s.
func (w worker) claim() (id int64, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	action := "UPDATE outbox SET due = now() + interval '10 seconds'"
	if bug == "delete-before-charge" {
		action = "DELETE FROM outbox"
	}
	err = w.db.QueryRow(ctx, action+`
		WHERE order_id = (SELECT order_id FROM outbox WHERE due <= now() ORDER BY due LIMIT 1 FOR UPDATE SKIP LOCKED)
		RETURNING order_id`).Scan(&id)
	return id, err
}

// charge returns the order's new status. After an error, the provider may or may not have charged the order.
func charge(id int64) (status string, err error) {
	request, err := http.NewRequest("POST", fmt.Sprintf("%s/charges/%d", os.Getenv("PROVIDER_URL"), id), nil)
	if err != nil {
		return "", err
	}
	key := fmt.Sprint("order-", id)
	if bug == "key-per-attempt" {
		key = rand.Text()
	}
	request.Header.Set("Idempotency-Key", key)
	client := &http.Client{Timeout: timeout}
	if bug == "no-timeout" {
		client = http.DefaultClient
	}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	switch {
	case response.StatusCode == http.StatusOK:
		return "paid", nil
	case response.StatusCode == http.StatusPaymentRequired:
		return "declined", nil
	case response.StatusCode >= 500 && bug == "5xx-as-declined":
		return "declined", nil
	}
	return "", errors.New(response.Status)
}

// finish atomically sets the order's status and deletes its outbox row.
func (w worker) finish(id int64, status string) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	_, err := w.db.Exec(ctx, `
		WITH done AS (DELETE FROM outbox WHERE order_id = $1)
		UPDATE orders SET status = $2 WHERE id = $1`, id, status)
	return err
}
