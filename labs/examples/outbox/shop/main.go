// Shop is an order service. "shop api" accepts orders, and "shop worker" charges them.
package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// timeout bounds each use of the database or the payment provider.
const timeout = 3 * time.Second

// bug is the one of bugs that is switched on.
var (
	bug  = os.Getenv("BUG")
	bugs = []string{
		"none", "dual-write", "unchecked-commit", "async-commit", "no-drain",
		"delete-before-charge", "key-per-attempt", "5xx-as-declined", "no-timeout",
	}
)

func main() {
	if !slices.Contains(bugs, bug) {
		log.Fatalf("BUG is %q, and must be one of %v", bug, bugs)
	}
	config, err := pgxpool.ParseConfig(os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	if bug == "async-commit" {
		config.ConnConfig.RuntimeParams["synchronous_commit"] = "off"
	}
	db, err := pgxpool.NewWithConfig(context.Background(), config) // connects on demand
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	switch os.Args[len(os.Args)-1] {
	case "api":
		api{db}.run(ctx)
	case "worker":
		worker{db}.run(ctx)
	default:
		log.Fatal("usage: shop api|worker")
	}
}
