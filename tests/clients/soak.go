// Writes a million values to 1,000 keys at 127.0.0.1:2379, compacts regularly, and prints the server's resident memory.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"go.etcd.io/etcd/clientv3"
)

const puts, clients, keys, compactEvery, printEvery = 1000000, 50, 1000, 10000, 100000

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	status := fmt.Sprintf("/proc/%s/status", os.Args[1])
	resident := regexp.MustCompile(`VmRSS:\s*(.*)`)
	ctx, value := context.Background(), strings.Repeat("x", 256)
	var started int64
	var all sync.WaitGroup
	all.Add(clients)
	for i := 0; i < clients; i++ {
		go func(client *clientv3.Client) {
			defer all.Done()
			for n := atomic.AddInt64(&started, 1); n <= puts; n = atomic.AddInt64(&started, 1) {
				response := must(client.Put(ctx, fmt.Sprint(n%keys), value))
				if n%compactEvery == 0 {
					must(client.Compact(ctx, response.Header.Revision))
				}
				if n%printEvery == 0 {
					fmt.Printf("%8d puts: %s\n", n, resident.FindSubmatch(must(os.ReadFile(status)))[1])
				}
			}
		}(must(clientv3.NewFromURL("127.0.0.1:2379")))
	}
	all.Wait()
}
