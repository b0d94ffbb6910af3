// The server over go-redis.
package main

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/redis/go-redis/v9"

	"libraries/server"
)

// update is a write or a compare-and-set that returns the previous value. go-redis retries commands, so the script
// stores its result under a random id. A second attempt only returns that result.
var update = redis.NewScript(`
	local found = redis.call('HGET', 'results', ARGV[4])
	if found then return found end
	found = redis.call('GET', KEYS[1]) or ''
	if ARGV[1] == 'write' or found == ARGV[2] then redis.call('SET', KEYS[1], ARGV[3]) end
	redis.call('HSET', 'results', ARGV[4], found)
	return found`)

func main() {
	db := redis.NewClient(&redis.Options{
		Addr:        "redis:6379",
		ReadTimeout: time.Duration(server.Setting("TIMEOUT_MS")) * time.Millisecond,
		PoolSize:    server.Setting("POOL_SIZE"),
	})
	defer db.Close()
	server.Serve(func(ctx context.Context, r server.Request) (string, error) {
		if r.Op != "read" {
			return update.Run(ctx, db, []string{r.Key}, r.Op, r.Old, r.Value, rand.Text()).Text()
		}
		value, err := db.Get(ctx, r.Key).Result()
		if err == redis.Nil {
			err = nil
		}
		return value, err
	})
}
