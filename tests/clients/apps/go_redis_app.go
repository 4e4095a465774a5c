// The go-redis application.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

func report(kind, workload string, value any) {
	fmt.Fprintln(os.Stdout, time.Now().UnixMilli(), kind, workload, value)
}

func repeat(workload string, pause time.Duration, step func(number int) (any, error)) {
	for number := 1; ; number++ {
		if value, err := step(number); err == nil {
			report("ok", workload, value)
		} else if err != redis.Nil {
			report("error", workload, err)
			time.Sleep(50 * time.Millisecond)
		}
		time.Sleep(pause)
	}
}

func main() {
	// SETTINGS

	ctx := context.Background()
	script := redis.NewScript("return redis.call('INCR', KEYS[1])")
	go repeat("counter", 40*time.Millisecond, func(int) (any, error) {
		return client.Incr(ctx, "go-redis:counter").Result()
	})
	go repeat("multi", 330*time.Millisecond, func(int) (any, error) {
		transaction := client.TxPipeline()
		first := transaction.Incr(ctx, "go-redis:multi")
		transaction.Incr(ctx, "go-redis:multi-twin")
		_, err := transaction.Exec(ctx)
		return first.Val(), err
	})
	go repeat("lua", 190*time.Millisecond, func(int) (any, error) {
		return script.Run(ctx, client, []string{"go-redis:lua"}).Result()
	})
	go repeat("push", 210*time.Millisecond, func(number int) (any, error) {
		return number, client.RPush(ctx, "go-redis:queue", number).Err()
	})
	go repeat("consume", 0, func(int) (any, error) {
		item, err := client.BLPop(ctx, 10*time.Second, "go-redis:queue").Result()
		if err != nil {
			return nil, err
		}
		return item[1], nil
	})
	go repeat("publish", 100*time.Millisecond, func(number int) (any, error) {
		return number, client.Publish(ctx, "go-redis:channel", number).Err()
	})
	for message := range client.Subscribe(ctx, "go-redis:channel").Channel() {
		report("ok", "subscribe", message.Payload)
	}
}
