// Measures puts, linearizable reads and watch events per second at 127.0.0.1:2379, using etcd's Go client.
// The argument is the server's process ID, for its processor time on Linux.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const requests, watchers, events = 10000, 200, 100

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// serverTime returns the processor time of the server so far, in user and kernel mode.
func serverTime() time.Duration {
	stat := string(must(os.ReadFile("/proc/" + os.Args[1] + "/stat")))
	fields := strings.Fields(stat[strings.LastIndex(stat, ")"):])
	return time.Duration(must(strconv.Atoi(fields[12]))+must(strconv.Atoi(fields[13]))) * 10 * time.Millisecond
}

// measure lets each of some clients do something a number of times, and prints the rate of all together.
func measure(what string, clients, times int, do func(client, turn int)) {
	var all sync.WaitGroup
	all.Add(clients)
	began, used := time.Now(), serverTime()
	for client := 0; client < clients; client++ {
		go func(client int) {
			defer all.Done()
			for turn := 0; turn < times; turn++ {
				do(client, turn)
			}
		}(client)
	}
	all.Wait()
	count := float64(clients * times)
	each := float64((serverTime() - used).Microseconds()) / count
	fmt.Printf("%8.0f %s/s, %d clients, %.0f µs of the server each\n", count/time.Since(began).Seconds(), what, clients, each)
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	var clients [watchers]*clientv3.Client
	for i := range clients {
		clients[i] = must(clientv3.NewFromURL("127.0.0.1:2379"))
	}
	value := strings.Repeat("x", 256)
	for _, n := range []int{1, 50} {
		measure("puts", n, requests/n, func(i, turn int) { must(clients[i].Put(ctx, fmt.Sprint(i, turn), value)) })
		measure("reads", n, requests/n, func(i, turn int) { must(clients[i].Get(ctx, fmt.Sprint(i, turn))) })
	}

	var watches [watchers]clientv3.WatchChan
	var received [watchers]int
	for i, client := range clients {
		watches[i] = client.Watch(ctx, "watched")
	}
	measure("events", watchers, events, func(i, turn int) {
		if i == 0 {
			must(clients[0].Put(ctx, "watched", value))
		}
		for received[i] <= turn {
			response, isOpen := <-watches[i]
			if !isOpen {
				log.Fatalf("watch %d ended after %d events", i, received[i])
			}
			received[i] += len(response.Events)
		}
	})
}
