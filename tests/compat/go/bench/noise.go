package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var (
	noiseRequest = flag.String("request", "put", "what the noise repeats; see sendNoise")
	noiseSeconds = flag.Float64("seconds", 10, "the noise ends after this time, or after -total requests unless that is 0")
)

// Keeps -clients requests in flight. Those that are still open at the end are not counted.
func noise(ctx context.Context) any {
	pool := make([]*clientv3.Client, *connections)
	for i := range pool {
		pool[i] = checked(dial(ctx))
	}
	value := randomText(rand.New(rand.NewSource(*seed)))
	var requests recorder
	var started atomic.Int64
	var running sync.WaitGroup
	start := time.Now()
	timeout := time.After(time.Duration(*noiseSeconds * float64(time.Second)))
	for i := range *clients {
		running.Go(func() {
			random := rand.New(rand.NewSource(*seed<<20 + int64(i)))
			for *total == 0 || started.Add(1) <= int64(*total) {
				requests.record(time.Now(), sendNoise(ctx, pool[i%len(pool)], random, value))
			}
		})
	}
	finished := make(chan struct{})
	go func() {
		running.Wait()
		close(finished)
	}()
	select {
	case <-finished:
	case <-timeout:
	}
	return map[string]any{"seconds": time.Since(start).Seconds(), "requests": requests.summary()}
}

func sendNoise(ctx context.Context, client *clientv3.Client, random *rand.Rand, value string) (err error) {
	size := min(int(*rangeKeys), *keys)
	first := random.Intn(*keys/size) * size
	all, part := clientv3.WithPrefix(), clientv3.WithRange(keyAt(first+size))
	switch *noiseRequest {
	case "put":
		err = write(ctx, client, random, value)
	case "get":
		_, err = client.Get(ctx, keyAt(random.Intn(*keys)))
	case "delete":
		_, err = client.Delete(ctx, "key/", all)
	case "list":
		_, err = client.Get(ctx, keyAt(first), part)
	case "count":
		_, err = client.Get(ctx, "key/", all, clientv3.WithCountOnly())
	case "sort":
		_, err = client.Get(ctx, "key/", all, clientv3.WithLimit(10), clientv3.WithSort(clientv3.SortByModRevision, clientv3.SortDescend))
	case "lease-keys":
		var one *clientv3.GetResponse
		if one, err = client.Get(ctx, keyAt(0), clientv3.WithSerializable()); err == nil {
			_, err = client.TimeToLive(ctx, clientv3.LeaseID(one.Kvs[0].Lease), clientv3.WithAttachedKeys())
		}
	case "watch":
		watching, cancel := context.WithCancel(ctx)
		defer cancel()
		if response := <-client.Watch(watching, keyAt(first), part, clientv3.WithRev(1)); len(response.Events) == 0 {
			err = errors.Join(errors.New("the watch ended early"), response.Err())
		}
	case "login":
		if _, err = client.Authenticate(ctx, *name, *password); err == nil {
			_, err = client.Get(ctx, keyAt(0))
		}
	case "connect":
		if client, err = dial(ctx); err == nil {
			client.Close()
		}
	default:
		log.Fatalf("unknown request %q", *noiseRequest)
	}
	return err
}
