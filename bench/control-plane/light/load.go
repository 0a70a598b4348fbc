// The load of a small Kubernetes cluster: conditional updates of node leases at random times, and one watch of them.
//
//	load ENDPOINT RATE      in a directory with the certificates; runs until it is killed
//
// It prints a line for each update, and exits if one fails.
package main

import (
	"context"
	crypto "crypto/rand"
	"fmt"
	"log"
	"math/rand"
	"os"
	"strconv"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	etcd "go.etcd.io/etcd/client/v3"
)

const (
	prefix     = "/registry/leases/kube-node-lease/"
	nodes      = 200
	valueBytes = 480
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// renew updates one key for each signal. The first node also compacts, as the API server does.
func renew(client *etcd.Client, node int, due <-chan struct{}) {
	key := prefix + "node-" + strconv.Itoa(node)
	value := make([]byte, valueBytes)
	revision, compacted := int64(0), time.Now()
	for range due {
		must(crypto.Read(value))
		isCurrent := etcd.Compare(etcd.ModRevision(key), "=", revision)
		response := must(client.Txn(ctx).If(isCurrent).Then(etcd.OpPut(key, string(value))).Else(etcd.OpGet(key)).Commit())
		if !response.Succeeded {
			log.Fatalf("%s is not at revision %d", key, revision)
		}
		if node == 0 && time.Since(compacted) >= time.Minute {
			must(client.Compact(ctx, revision))
			compacted = time.Now()
		}
		revision = response.Header.Revision
		fmt.Println("updated")
	}
}

func main() {
	files := transport.TLSInfo{CertFile: "member.crt", KeyFile: "member.key", TrustedCAFile: "authority.crt"}
	client := must(etcd.New(etcd.Config{Endpoints: os.Args[1:2], TLS: must(files.ClientConfig())}))
	rate := must(strconv.ParseFloat(os.Args[2], 64))
	go func() {
		for range client.Watch(ctx, prefix, etcd.WithPrefix(), etcd.WithPrevKV()) {
		}
		log.Fatal("the watch has ended")
	}()
	var due [nodes]chan struct{}
	for node := range due {
		due[node] = make(chan struct{})
		go renew(client, node, due[node])
	}
	// The seed gives every store the same intervals.
	intervals := rand.New(rand.NewSource(1))
	for count, next := 0, time.Now(); ; count++ {
		next = next.Add(time.Duration(intervals.ExpFloat64() / rate * float64(time.Second)))
		time.Sleep(time.Until(next))
		due[count%nodes] <- struct{}{}
	}
}
