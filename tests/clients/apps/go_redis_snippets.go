// Runs printed settings by themselves.
package main

import (
	"context"
	"fmt"
	"math/rand"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

func printIsReplica(client *redis.Client) {
	fmt.Println(strings.Contains(client.Info(context.Background()).Val(), "role:slave"))
}

func main() {
	// SETTINGS
}
