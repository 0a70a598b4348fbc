// Sends one load with etcd's official client and prints every latency as JSON. `pnpm bench --rows go-` runs it.
// With -role, it is one of the clients of neighbors.go instead.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	endpoints   = flag.String("endpoints", "", "comma-separated client URLs; connections are spread over them")
	clients     = flag.Int("clients", 1, "concurrent clients")
	connections = flag.Int("connections", 1, "connections that the clients share")
	total       = flag.Int("total", 1000, "number of writes")
	valueBytes  = flag.Int("value", 256, "value size in bytes")
	puts        = flag.Int("puts", 1, "puts per request; more than one makes a transaction")
	keys        = flag.Int("keys", 100000, "size of the key space")
	rate        = flag.Int("rate", 0, "requests per second, open-loop; 0 sends each request after the previous response")
	readers     = flag.Int("readers", 0, "clients that read large ranges meanwhile; latency then ends with the watch event")
	rangeKeys   = flag.Int64("range", 10000, "keys per range of a reader")
	seed        = flag.Int64("seed", 1, "seed of the keys and values")
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Connects and sends one read, so that no measured request includes connection set-up.
func connect(ctx context.Context, number int) *clientv3.Client {
	all := strings.Split(*endpoints, ",")
	at := (number + int(*seed)) % len(all)
	client, err := clientv3.New(clientv3.Config{Endpoints: all[at : at+1], Logger: zap.NewNop()})
	must(err)
	_, err = client.Get(ctx, "connected")
	must(err)
	return client
}

func write(ctx context.Context, client *clientv3.Client, random *rand.Rand, value string) error {
	first := random.Intn(*keys)
	ops := make([]clientv3.Op, *puts)
	for i := range ops {
		ops[i] = clientv3.OpPut(fmt.Sprintf("key/%08d", (first+i)%*keys), value)
	}
	if len(ops) == 1 {
		_, err := client.Do(ctx, ops[0])
		return err
	}
	_, err := client.Txn(ctx).Then(ops...).Commit()
	return err
}

func readRanges(ctx context.Context, client *clientv3.Client) {
	for {
		_, err := client.Get(ctx, "key/", clientv3.WithPrefix(), clientv3.WithLimit(*rangeKeys))
		must(err)
	}
}

// Each watched key is the number of its request.
func awaitEvents(events clientv3.WatchChan, finish func(number int)) {
	for received := 0; received < *total; {
		response, isOpen := <-events
		must(response.Err())
		if !isOpen {
			log.Fatal("the watch ended early")
		}
		for _, event := range response.Events {
			number, err := strconv.Atoi(strings.TrimPrefix(string(event.Kv.Key), "watched/"))
			must(err)
			finish(number)
			received++
		}
	}
}

func main() {
	flag.Parse()
	ctx := context.Background()
	time.AfterFunc(10*time.Minute, func() { log.Fatal("the load did not end within ten minutes") })
	if *role != "" {
		runRole(ctx)
		return
	}
	pool := make([]*clientv3.Client, *connections)
	for i := range pool {
		pool[i] = connect(ctx, i)
	}
	bytes := make([]byte, *valueBytes)
	rand.New(rand.NewSource(*seed)).Read(bytes)
	value := string(bytes)

	sent := make([]atomic.Int64, *total)
	latencies := make([]int64, *total)
	var began time.Time
	finish := func(number int) { latencies[number] = (int64(time.Since(began)) - sent[number].Load()) / 1000 }
	var events clientv3.WatchChan
	if *readers > 0 {
		events = connect(ctx, 0).Watch(ctx, "watched/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		<-events
		for range *readers {
			go readRanges(ctx, connect(ctx, 0))
		}
	}

	type request struct {
		number int
		due    time.Duration
	}
	// Open-loop: the queue never blocks its producer, and time spent in it counts as latency.
	queue := make(chan request, *total)
	var running sync.WaitGroup
	began = time.Now()
	if events != nil {
		running.Go(func() { awaitEvents(events, finish) })
	}
	for i := range *clients {
		client, random := pool[i%len(pool)], rand.New(rand.NewSource(*seed<<20+int64(i)))
		running.Go(func() {
			for next := range queue {
				if *rate == 0 {
					next.due = time.Since(began)
				}
				sent[next.number].Store(int64(next.due))
				if events != nil {
					_, err := client.Put(ctx, "watched/"+strconv.Itoa(next.number), value)
					must(err)
					continue
				}
				must(write(ctx, client, random, value))
				finish(next.number)
			}
		})
	}
	for number := range *total {
		if *rate > 0 {
			time.Sleep(time.Duration(number)*time.Second/time.Duration(*rate) - time.Since(began))
		}
		queue <- request{number, time.Since(began)}
	}
	close(queue)
	running.Wait()
	must(json.NewEncoder(os.Stdout).Encode(map[string]any{"seconds": time.Since(began).Seconds(), "latenciesUs": latencies}))
}
